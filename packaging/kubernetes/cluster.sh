# shellcheck shell=bash disable=SC2154
# The cluster of packaging/kubernetes/test: Kubernetes' own control plane, eight machines in three
# zones that exist only as objects, and ./kubelet. The working directory is $work.

start_network() {
	ip link set lo up
	ip link add pods type bridge
	ip link set pods address 02:00:00:00:00:01 # or it changes with the pods
	ip address add 10.8.0.1/24 dev pods
	ip link set pods up
	ip route add local 10.9.0.0/24 dev lo # the addresses of Services
	mkdir -p /run/netns
	mount -t tmpfs tmpfs /run/netns
	# The test is an outside client: it cannot resolve the names in the file "hosts".
	printf '127.0.0.1 localhost\n10.8.0.1 machines.example.com\n' >outside-hosts
	mount --bind outside-hosts /etc/hosts
	touch hosts faults
}

start_api_server() {
	local client=http://127.0.0.1:2379 peer=http://127.0.0.1:2380
	etcd --data-dir etcd --unsafe-no-fsync --listen-client-urls $client \
		--advertise-client-urls $client --listen-peer-urls $peer \
		--initial-advertise-peer-urls $peer --initial-cluster default=$peer >etcd.out 2>&1 &
	openssl genrsa -out accounts.key 2048 2>/dev/null
	echo 'secret,admin,admin,system:masters' >tokens
	kube-apiserver --etcd-servers $client --secure-port 6443 --bind-address 127.0.0.1 \
		--advertise-address 10.8.0.1 --cert-dir certs --token-auth-file tokens \
		--service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
		--service-account-issuer https://test --service-cluster-ip-range 10.9.0.0/24 \
		--feature-gates PodTopologyLabelsAdmission=true \
		--disable-admission-plugins ServiceAccount,TaintNodesByCondition >apiserver.out 2>&1 &
	export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/cache
	{
		kubectl config set-cluster test --server https://127.0.0.1:6443 --insecure-skip-tls-verify
		kubectl config set-credentials admin --token secret
		kubectl config set-context test --cluster test --user admin
		kubectl config use-context test
	} >/dev/null
	await 90 kubectl get --raw /readyz
	await 30 kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
}

start_controllers() {
	local controllers=statefulset,disruption,job,endpointslice,garbagecollector
	kube-controller-manager --kubeconfig kubeconfig --controllers $controllers \
		--leader-elect=false --secure-port 0 >controllers.out 2>&1 &
	# No controller provisions volumes here, so the scheduler must not wait for them.
	cat >scheduler.yaml <<END
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
clientConnection: {kubeconfig: kubeconfig}
leaderElection: {leaderElect: false}
profiles: [{plugins: {multiPoint: {disabled: [{name: VolumeBinding}, {name: VolumeZone}]}}}]
END
	kube-scheduler --config scheduler.yaml --secure-port 0 >scheduler.out 2>&1 &
}

start_machines() {
	local machine
	for machine in a1 a2 a3 a4 b1 b2 c1 c2; do
		kubectl create -f - >/dev/null <<END
apiVersion: v1
kind: Node
metadata:
  name: $machine
  labels: {kubernetes.io/hostname: $machine, topology.kubernetes.io/zone: zone-${machine:0:1}}
status: {allocatable: {cpu: 8, memory: 32Gi, pods: 20}, capacity: {cpu: 8, memory: 32Gi, pods: 20}}
END
	done
	kubectl create -f - >/dev/null <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: example.com/memory
allowVolumeExpansion: true
END
	mkdir oci root pods
	tar -C oci -xf "$OUT/lockstep-image.tar"
	tar -C root -xpzf "oci/$(jq -r '.[0].Layers[0]' oci/manifest.json)"
	"$here/kubelet" "$work" >kubelet.log 2>&1 &
}

s3() { # PATH [curl's flags]
	curl -sf -m 20 --aws-sigv4 aws:amz:us-east-1:s3 --user broker-key-id:broker-secret-key \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "http://10.8.0.1:8333/$1" "${@:2}"
}

start_s3() {
	mkdir -p s3/data
	echo '{"identities": [{"name": "broker", "actions": ["Admin", "Read", "Write", "List"],
		"credentials": [{"accessKey": "broker-key-id", "secretKey": "broker-secret-key"}]}]}' \
		>s3/users
	# SeaweedFS leaves sockets in /tmp.
	bwrap --dev-bind / / --tmpfs /tmp --bind "$work" "$work" --chdir "$work/s3" --clearenv \
		--setenv HOME "$work/s3" "$S3_SERVER" server -dir=data -ip=10.8.0.1 -ip.bind=10.8.0.1 \
		-master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=64 -volume.max=200 \
		-volume.minFreeSpace=100MiB -filer.localSocket=filer.sock -s3 -s3.config=users \
		-s3.port.iceberg=0 -s3.localSocket=s3.sock >s3.out 2>&1 &
}
