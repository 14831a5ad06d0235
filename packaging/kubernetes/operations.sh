# shellcheck shell=bash disable=SC2034,SC2086,SC2154
# The cases of packaging/kubernetes/test for other ways to install the chart, and for the procedures
# of docs/kubernetes.md.

test_released() {
	name=aged hosts=hosts
	step "the objects have the names, selectors and claims of the released chart"
	local old=released/packaging values before
	mkdir released
	git -C "$repository" archive $released_chart packaging monitoring | tar -x -C released
	for values in $old/kubernetes/testdata/{secured,separate}.yaml /dev/null; do
		identities $old/helm/lockstep $values >identities.old
		grep -q '"StatefulSet","aged",{' identities.old
		identities "$chart" $values | diff identities.old -
	done

	step "an upgrade from the released chart replaces only the pods, under load"
	issue tls aged.default.svc '*.aged-nodes.default.svc'
	secret users --from-literal node=node-password --from-literal admin=admin-password
	helm install aged $old/helm/lockstep --set tls.secret=tls,auth.usersSecret=users >/dev/null
	rolled_out
	admin kafka-topics.sh --create --topic events --partitions 9
	as_user aged.default.svc:9092 admin admin-password
	start_load
	before=$(lasting_objects)
	fails_with "image.repository is required" upgrade
	upgrade --set $repository_value >>helm.log 2>&1
	rolled_out
	[ "$(lasting_objects)" = "$before" ]
	[ "$(kubectl get pods -o yaml | grep -c -- '^ *image: registry.example.com/')" = 3 ]
	verify_load
}
# identities CHART VALUES prints the fields that an upgrade must not change.
identities() {
	helm template aged "$1" --kube-version 1.35.0 --values "$2" --set $repository_value |
		kubectl create --dry-run=client -o json -f - | jq -c 'select(.kind != "NetworkPolicy") |
			[.kind, .metadata.name,
			(.spec | .selector, .serviceName, .podManagementPolicy, .volumeClaimTemplates,
				(.template.spec.containers[0].env[]? | select(.name == "CLUSTER_ID")))]'
}
lasting_objects() {
	kubectl get statefulsets,services,configmaps,pdb,pvc \
		-o custom-columns=:kind,:metadata.name,:metadata.uid
}

test_rendered() {
	name=gitops hosts=hosts flags=(-b gitops:9092)
	step "the admission policy rejects a lower count from helm template and from kubectl scale"
	apply_rendered brokers.count=5
	rolled_out
	await 30 admin kafka-topics.sh --create --if-not-exists --topic events --partitions 9
	start_load
	local scale=(kubectl scale statefulset gitops --replicas)
	await 30 fails_with "falls from 5 to 4" "${scale[@]}" 4 --dry-run=server
	fails_with "falls from 5 to 0" "${scale[@]}" 0
	fails_with "falls from 5 to 3" apply_rendered brokers.count=3
	fails_with "falls from 5 to 3" apply_rendered 'brokers.count=3,brokers.decommissioned={4,4,5}'
	[ "$(kubectl get statefulset gitops -o jsonpath='{.spec.replicas}')" = 5 ]

	step "the policy admits the removal of decommissioned brokers, and a higher count"
	admin decommission 3 4 --execute >/dev/null
	apply_rendered 'brokers.count=3,brokers.decommissioned={3,4}'
	kubectl wait --for=delete --timeout=90s pod/gitops-3 pod/gitops-4
	apply_rendered brokers.count=4
	rolled_out
	verify_load
	kubectl delete -f rendered.yaml >/dev/null
}
apply_rendered() { # VALUES
	helm template gitops "$chart" --set "$repository_value,brokers.admissionPolicy=true,$1" \
		>rendered.yaml
	kubectl apply -f rendered.yaml >/dev/null
}

test_dependency() {
	name=shop-kafka hosts=hosts flags=(-b shop-kafka:9092)
	step "an application's chart installs the broker for development, and keeps its own Service"
	{ echo lockstep: && sed 's/^/  /' "$chart/values-development.yaml"; } >development.yaml
	helm install shop "$(shop_chart)" --values development.yaml >/dev/null
	rolled_out
	await 30 prints "shop." endpoints shop
	await 30 prints "shop-kafka-0." endpoints shop-kafka
	await 30 prints "1 brokers" client -L
	seq 1000 | client -P -t events -X transactional.id=shop
	client -G shop -o beginning -e -q events | cmp - <(seq 1000)

	step "a backup is copied out of the pod, and restored on new volumes with a separate controller"
	local id pod data=/var/lib/kafka/data
	id=$(admin backup --out $data/backup --json | jq -r .cluster)
	in_pod shop-kafka-0 tar -C $data -c backup >backup.tar # as kubectl cp does
	helm upgrade shop "$(shop_chart)" --set lockstep.enabled=false >/dev/null
	kubectl wait --for=delete --timeout=60s pod/shop-kafka-0
	helm uninstall shop >/dev/null
	name=copy flags=(-b copy:9092)
	helm install copy "$chart" --values "$chart/values-development.yaml" \
		--set $repository_value,controllers.separate=true,maintenance=true >/dev/null
	for pod in copy-0 copy-controller-0; do
		await 60 in_pod $pod true
		in_pod $pod tar -C $data -x <backup.tar
		in_pod $pod lockstep-restore $data/backup >/dev/null
	done
	kubectl delete statefulset copy copy-controller --cascade=foreground >/dev/null
	upgrade --set "maintenance=false,clusterId=$id" >>helm.log 2>&1
	rolled_out
	await 60 eval 'client -C -t events -o beginning -e -q | cmp - <(seq 1000)'
}
shop_chart() {
	if [ ! -d shop ]; then
		cp -r "$here/testdata/shop" .
		helm package "$chart" --destination shop/charts >/dev/null
	fi
	echo ./shop
}
endpoints() { # SERVICE
	kubectl get endpointslices -l "kubernetes.io/service-name=$1" -o json |
		jq -er '[.items[].endpoints[].targetRef.name] | select(length == 1) | .[0] + "."'
}

test_openshift() {
	name=lockstep hosts=hosts
	step "OpenShift's policy rejects the pods with openShift=false, and admits the default ones"
	kubectl create -f "$here/testdata/openshift.yaml" >/dev/null
	await 30 fails_with "rejects fixed ids" create_pod --set openShift=false
	for claim in claims/data-lockstep-*; do rm -rf "${claim:?}/logs"; done # of the case "manifest"
	issue tls lockstep.default.svc '*.lockstep-nodes.default.svc'
	secret users --from-literal node=node-password --from-literal shop=shop-password
	kubectl create -f - >/dev/null <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backup}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
END
	ln -s "$repository/packaging" . # the manual's commands run in the repository's root
	cat >values.yaml <<END
image: {repository: registry.example.com/lockstep/kafka}
tls: {secret: tls}
auth: {usersSecret: users}
safeRestartTimeoutSeconds: 10
$(manual_block "Take a backup" 1)
END
	helm install lockstep "$chart" -f values.yaml >/dev/null
	rolled_out
	prints "uid=1000680000 gid=0" in_pod lockstep-0 id
	admin kafka-topics.sh --create --topic events --partitions 9
	admin kafka-acls.sh --add --allow-principal User:shop --producer --consumer --topic events \
		--group shop >/dev/null
	as_user lockstep.default.svc:9092 shop shop-password
	await 30 prints "partition 8" client -L -t events
	start_load
	enlarge_volumes
	verify_load
	restore_backup
	kubectl delete -f "$here/testdata/openshift.yaml" >/dev/null
}
create_pod() { # FLAGS...
	helm template trial "$chart" --set $repository_value -s templates/nodes.yaml "$@" |
		kubectl create --dry-run=client -o json -f - | jq 'select(.kind == "StatefulSet") |
			{apiVersion: "v1", kind: "Pod", metadata: {name: "trial"}, spec: .spec.template.spec} |
			del(.spec.containers[0].volumeMounts)' | kubectl create --dry-run=server -f -
}

enlarge_volumes() {
	step "the manual's steps enlarge the volumes under load, and restart no pod"
	local before pod
	before=$(uids)
	fails_with "updates to statefulset spec" upgrade --set brokers.storage.size=20Gi
	follow_manual "Enlarge the volumes" 1
	echo 'brokers: {storage: {size: 20Gi}}' >>values.yaml
	follow_manual "Enlarge the volumes" 2
	rolled_out
	[ "$(uids)" = "$before" ]
	for pod in lockstep-{0,1,2}; do prints " 20.0G " in_pod $pod df -h /var/lib/kafka/data; done
	prints 20Gi kubectl get statefulset lockstep -o jsonpath='{.spec.volumeClaimTemplates}'
}

restore_backup() {
	step "the manual's steps restore a backup, with its records, offsets and ACLs"
	client -G shop -X auto.offset.reset=earliest -e -q events >/dev/null
	has_committed_all
	local id
	id=$(admin kafka-cluster.sh cluster-id)
	follow_manual "Take a backup" 2
	client -P -t events -X acks=all <<<"not in the backup"
	echo 'maintenance: true' >>values.yaml
	follow_manual "Restore a backup" 1
	sed -i '/^the preStop hook of .* failed$/d' faults # the last nodes are never safe to stop
	fails_with "is not empty" in_pod lockstep-0 lockstep-restore /backup/monday
	follow_manual "Restore a backup" 2
	sed -i "s/^maintenance: true/clusterId: ${id##* }/" values.yaml
	follow_manual "Restore a backup" 3
	rolled_out
	await 60 has_all_records
	await 60 has_committed_all
}
has_committed_all() {
	admin kafka-consumer-groups.sh --describe --group shop 2>/dev/null |
		awk '$2 == "events" { sum += $4 } END { print sum }' | cmp - sent
}

# manual_block HEADING NUMBER prints a code block of a section of docs/kubernetes.md.
manual_block() {
	awk -v heading="## $1" -v number="$2" '
		/^#+ / && !isCode { isSection = $0 == heading }
		/^ *```/ { isCode = !isCode; blocks += isCode && isSection; indent = index($0, "`"); next }
		isSection && isCode && blocks == number { print substr($0, indent); found = 1 }
		END { exit !found }' "$repository/docs/kubernetes.md"
}
# follow_manual HEADING NUMBER runs such a block. The API server cannot reach ./kubelet for an exec.
follow_manual() (
	# shellcheck disable=SC2317
	kubectl() {
		if [ "$1" = exec ]; then in_pod "$2" "${@:4}"; else command kubectl "$@"; fi
	}
	commands=$(manual_block "$@")
	eval "$commands" >>manual.log 2>&1
)
