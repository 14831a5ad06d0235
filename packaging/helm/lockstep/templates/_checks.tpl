{{/* Each template here lists the problems that it finds. config.yaml fails with them. */}}

{{- define "lockstep.checks" -}}
{{- include "lockstep.checkImage" . }}
{{- include "lockstep.checkCounts" . }}
{{- include "lockstep.checkConfig" . }}
{{- include "lockstep.checkAccess" . }}
{{- include "lockstep.checkFeatures" . }}
{{- include "lockstep.checkStandby" . }}
{{- include "lockstep.checkUpgrade" . }}
{{- include "lockstep.checkRenaming" . }}
{{- end }}

{{- define "lockstep.checkImage" -}}
{{- if not .Values.image.repository }}
- image.repository is required, because no public registry has Lockstep's image. Build it with
  "make image", push it with the tag {{ .Chart.AppVersion }}, and set a value such as
  registry.example.com/lockstep/kafka.
{{- else if and (not .Values.image.tag) (regexMatch "[:@][^/]*$" .Values.image.repository) }}
- image.repository is {{ .Values.image.repository }}. Move its tag to image.tag.
{{- end }}
{{- end }}

{{- define "lockstep.checkCounts" -}}
{{- $brokers := int .Values.brokers.count }}
{{- $controllers := int .Values.controllers.count }}
{{- if and (not .Values.controllers.separate) (lt $brokers $controllers) }}
- brokers.count is {{ $brokers }}, but the first {{ $controllers }} brokers are the controllers
  (controllers.count).
{{- end }}
{{- range .Values.brokers.decommissioned }}
{{- if lt (int .) $brokers }}
- brokers.decommissioned lists {{ . }}, but with brokers.count={{ $brokers }} that broker runs.
{{- end }}
{{- end }}
{{- $factors := dict
  "default.replication.factor" "min.insync.replicas"
  "offsets.topic.replication.factor" "min.insync.replicas"
  "transaction.state.log.replication.factor" "transaction.state.log.min.isr"
  "share.coordinator.state.topic.replication.factor" "share.coordinator.state.topic.min.isr" }}
{{- range $factorKey, $isrKey := $factors }}
{{- $factor := get $.Values.config $factorKey | default (min $brokers 3) | int }}
{{- $isr := get $.Values.config $isrKey | default 2 | int }}
{{- if gt $factor $brokers }}
- config: {{ $factorKey }} is {{ $factor }}, but brokers.count is only {{ $brokers }}.
{{- else if and (gt $brokers 2) (gt $factor 1) (ge $isr $factor) }}
- config: {{ $isrKey }} is {{ $isr }}, and must be 1 or below {{ $factorKey }} ({{ $factor }}),
  or each restart of a broker stops writes.
{{- end }}
{{- end }}
{{- end }}

{{- define "lockstep.checkConfig" -}}
{{- $own := list "node.id" "broker.id" "process.roles" "listeners" "advertised.listeners"
  "controller.listener.names" "controller.quorum.voters" "controller.quorum.bootstrap.servers"
  "inter.broker.listener.name" "security.inter.broker.protocol" "http.listeners" "log.dir"
  "log.dirs" "metadata.log.dir" "listener.name.internal.sasl.enabled.mechanisms" }}
{{- if .Values.racks.fromZones }}{{ $own = append $own "broker.rack" }}{{ end }}
{{- range splitList "\n" (include "lockstep.ownProperties" .) }}
{{- $own = append $own (first (splitList "=" .)) }}
{{- end }}
{{- $secret := `(password|secret|(secret|access|store)\.key|session\.token|jaas\.config)$` }}
{{- range $key, $value := .Values.config }}
{{- if not (regexMatch `^[a-z][a-z0-9_-]*(\.[a-z0-9_-]+)*$` $key) }}
- config: {{ quote $key }} is not a key of server.properties, such as num.partitions.
{{- else if has $key $own }}
- config: the chart sets {{ $key }} from its other values; remove it.
{{- else if and (regexMatch $secret $key) (not (regexMatch `^\$\{[^}]+\}$` (toString $value))) }}
- config: {{ $key }} is a secret, and would be in a ConfigMap. Set the variable
  KAFKA_{{ $key | replace "." "_" | replace "-" "_" | upper }} from a Secret in extraEnv.
{{- else if and (kindIs "float64" $value) (gt (float64 $value) 9e15) }}
- config: put quotes around the value of {{ $key }}, because Helm rounds such a large number.
{{- end }}
{{- end }}
{{- end }}

{{- define "lockstep.checkAccess" -}}
{{- if and .Values.tls.secret .Values.tls.certManager.issuer }}
- Set only one of tls.secret and tls.certManager.issuer.
{{- end }}
{{- if and .Values.auth.usersSecret (not (include "lockstep.tlsSecret" .)) }}
- auth.usersSecret needs tls.secret or tls.certManager.issuer, or the nodes would send their
  password unencrypted.
{{- end }}
{{- with .Values.external }}
{{- if and .host (not $.Values.auth.usersSecret) (not .allowUnauthenticated) }}
- external.host opens the cluster to any client. Set auth.usersSecret, or
  external.allowUnauthenticated=true.
{{- end }}
{{- if and .host (ne .type "NodePort") (not (contains "{id}" .host)) }}
- external.host is {{ .host }} for all brokers. Put {id} into it, or set external.type=NodePort.
{{- end }}
{{- if and .sourceRanges (ne .type "LoadBalancer") }}
- external.sourceRanges restricts only load balancers, but external.type is {{ .type }}.
{{- end }}
{{- if and (not .host) (or .annotations .sourceRanges (ne .type "LoadBalancer")) }}
- The values in external have no effect without external.host.
{{- end }}
{{- end }}
{{- end }}

{{- define "lockstep.checkFeatures" -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,39}$" (include "lockstep.name" .)) }}
- The name {{ include "lockstep.name" . }}, from fullnameOverride or the release, must begin with a
  letter, and have at most 40 lower-case letters, digits and dashes.
{{- end }}
{{- if hasKey (.Values.podLabels | default dict) "app.kubernetes.io/name" }}
- podLabels: the chart selects pods by app.kubernetes.io/name; remove it.
{{- end }}
{{- $version := .Capabilities.KubeVersion.Version }}
{{- if and .Values.racks.fromZones (semverCompare "<1.34.0-0" $version) }}
- racks.fromZones needs Kubernetes 1.35, or 1.34 with the feature PodTopologyLabelsAdmission,
  to give a pod its zone, but this is {{ $version }}.
{{- end }}
{{- with .Values.tieredStorage }}
{{- if and .bucket (not .region) }}
- tieredStorage.bucket needs tieredStorage.region.
{{- else if and (not .bucket) (or .region .endpoint .prefix .credentialsSecret) }}
- The values in tieredStorage have no effect without tieredStorage.bucket.
{{- end }}
{{- end }}
{{- if and .Values.brokers.admissionPolicy (semverCompare "<1.30.0-0" $version) }}
- brokers.admissionPolicy needs Kubernetes 1.30, but this is {{ $version }}.
{{- end }}
{{- if and .Values.monitoring.rules (not .Values.monitoring.serviceMonitor) }}
- monitoring.rules needs monitoring.serviceMonitor, or the alerts have no data.
{{- end }}
{{- end }}

{{- define "lockstep.checkStandby" -}}
{{- with .Values.standby }}
{{- if and (not .bootstrapServers) (or .clientSecret .extraArgs) }}
- The values in standby have no effect without standby.bootstrapServers.
{{- end }}
{{- if and .bootstrapServers $.Values.clusterId }}
- A standby gets its cluster id from its promotion. Set only one of clusterId and
  standby.bootstrapServers.
{{- end }}
{{- end }}
{{- end }}

{{/* Compares the values with the running cluster, which "helm template" cannot see. */}}
{{- define "lockstep.checkUpgrade" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "lockstep.name" .) }}
{{- $env := dict "ADMIN_PROTOCOL" "PLAINTEXT" }}
{{- range (first .spec.template.spec.containers).env }}
{{- $_ := set $env .name (.value | default "") }}
{{- end }}
{{- $wasStandby := hasKey $env "STANDBY_ARGS" }}
{{- if $.Values.standby.bootstrapServers }}
{{- if not $wasStandby }}
- A running cluster cannot become a standby, which needs empty volumes. Install a new release.
{{- else if ne (int $.Values.brokers.count) (int .spec.replicas) }}
- brokers.count of a standby cannot change from {{ .spec.replicas }}. Promote it and remove the
  values in standby first.
{{- end }}
{{- else if $wasStandby }}
{{- /* A node with an empty volume takes CLUSTER_ID, and would not match the promoted nodes. */}}
{{- if not $.Values.clusterId }}
- This release is a standby. Promote all its nodes, and set clusterId to the id that
  "lockstep-standby promote" prints.
{{- end }}
{{- else if ne (get $env "CLUSTER_ID") (include "lockstep.clusterId" $) }}
- The cluster id cannot change. Set clusterId={{ get $env "CLUSTER_ID" }}.
{{- end }}
{{- if ne (get $env "KAFKA_CONTROLLER_QUORUM_VOTERS") (include "lockstep.voters" $) }}
- controllers.count and controllers.separate cannot change. The voters are
  {{ get $env "KAFKA_CONTROLLER_QUORUM_VOTERS" }}.
{{- end }}
{{- if ne $env.ADMIN_PROTOCOL (include "lockstep.protocol" $) }}
- tls and auth would change the protocol from {{ $env.ADMIN_PROTOCOL }} to
  {{ include "lockstep.protocol" $ }}, so a restarted node could not reach the others. If you
  intend that, uninstall the release, wait until its pods are deleted, and install it again.
  The volumes stay.
{{- end }}
{{- $emptied := $.Values.brokers.decommissioned | default list | toStrings }}
{{- range untilStep (int $.Values.brokers.count) (int .spec.replicas) 1 }}
{{- if not (has (toString .) $emptied) }}
- brokers.count removes broker {{ . }}. Run "lockstep-admin decommission {{ . }} --execute" in a
  pod, and then list the id in brokers.decommissioned.
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A dependency with an alias may be a second cluster, next to one with the release's name. */}}
{{- define "lockstep.checkRenaming" -}}
{{- $name := include "lockstep.name" . }}
{{- if and .Release.IsUpgrade (eq .Chart.Name "lockstep") (ne $name .Release.Name) }}
{{- $old := lookup "v1" "Service" .Release.Namespace (print .Release.Name "-nodes") }}
{{- $component := dig "metadata" "labels" "app.kubernetes.io/component" "" $old }}
{{- $new := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and (eq $component "lockstep-nodes") (not $new) }}
- fullnameOverride would replace the cluster {{ .Release.Name }} with an empty one. Remove it.
{{- end }}
{{- end }}
{{- end }}
