{{/* The name of the brokers' StatefulSet, with which the names of all other objects begin. */}}
{{- define "lockstep.name" -}}
{{- .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* The Secret with the certificate; empty without TLS. */}}
{{- define "lockstep.tlsSecret" -}}
{{- if .Values.tls.certManager.issuer }}{{ include "lockstep.name" . }}-tls
{{- else }}{{ .Values.tls.secret | default "" }}{{ end }}
{{- end }}

{{/* The security protocol of all listeners. */}}
{{- define "lockstep.protocol" -}}
{{- if .Values.auth.usersSecret }}SASL_SSL
{{- else if include "lockstep.tlsSecret" . }}SSL
{{- else }}PLAINTEXT{{ end }}
{{- end }}

{{/* The name of the listener on port 9092. */}}
{{- define "lockstep.clientListener" -}}
{{- if include "lockstep.tlsSecret" . }}CLIENT{{ else }}PLAINTEXT{{ end }}
{{- end }}

{{/* The id depends on no state, so an upgrade, a reinstallation and "helm template" agree. */}}
{{- define "lockstep.clusterId" -}}
{{- $hash := printf "%s/%s" .Release.Namespace (include "lockstep.name" .) | sha256sum }}
{{- .Values.clusterId | default (printf "%sA" (trunc 21 $hash)) }}
{{- end }}

{{- define "lockstep.firstControllerId" -}}
{{- if .Values.controllers.separate }}1000{{ else }}0{{ end }}
{{- end }}

{{- define "lockstep.voters" -}}
{{- $name := include "lockstep.name" . }}
{{- if .Values.controllers.separate }}{{ $name = print $name "-controller" }}{{ end }}
{{- range $i := until (int .Values.controllers.count) }}
{{- if $i }},{{ end }}
{{- add $i (include "lockstep.firstControllerId" $) }}@{{ $name }}-{{ $i }}.{{ $name -}}
-nodes.$(POD_NAMESPACE).svc:9093
{{- end }}
{{- end }}

{{/* The arguments of a standby's followers. */}}
{{- define "lockstep.standbyArgs" -}}
{{- $name := include "lockstep.name" . }}
{{- $member := "%d@%s-%d.%[2]s-nodes.$(POD_NAMESPACE).svc:9094" }}
{{- $brokers := until (int .Values.brokers.count) }}
{{- $nodes := list }}
{{- range $brokers }}{{ $nodes = append $nodes (printf $member . $name .) }}{{ end }}
{{- if .Values.controllers.separate }}
{{- range until (int .Values.controllers.count) }}
{{- $id := add . (include "lockstep.firstControllerId" $) }}
{{- $nodes = append $nodes (printf $member $id (print $name "-controller") .) }}
{{- end }}
{{- end }}
{{- with .Values.standby -}}
--bootstrap-server {{ .bootstrapServers }} --nodes {{ join "," $nodes }}
{{- print " --brokers " (join "," $brokers) }}
{{- if .clientSecret }} --command-config /etc/lockstep/source/client.properties{{ end }}
{{- range .extraArgs }} {{ . }}{{ end }}
{{- end }}
{{- end }}

{{/* The part of server.properties that the chart derives from its values. */}}
{{- define "lockstep.ownProperties" -}}
{{- $protocol := include "lockstep.protocol" . }}
{{- $client := include "lockstep.clientListener" . }}
{{- $listeners := list $client "CONTROLLER" }}
{{- if .Values.auth.usersSecret }}{{ $listeners = append $listeners "INTERNAL" }}{{ end }}
{{- if .Values.external.host }}{{ $listeners = append $listeners "EXTERNAL" }}{{ end -}}
listener.security.protocol.map={{ join (printf ":%s," $protocol) $listeners }}:{{ $protocol }}
{{- if include "lockstep.tlsSecret" . }}
ssl.keystore.type=PEM
ssl.keystore.location=/run/lockstep/keystore.pem
ssl.truststore.type=PEM
ssl.truststore.location=/etc/lockstep/tls/ca.crt
{{- end }}
{{- if .Values.tls.certManager.issuer }}
{{- /* The certificate loses the names of removed brokers. */}}
ssl.allow.san.changes=true
{{- end }}
{{- if .Values.auth.usersSecret }}
{{- /* Nodes use PLAIN, so that they need no user in the metadata log and no formatting. */}}
sasl.enabled.mechanisms=SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol=PLAIN
sasl.mechanism.controller.protocol=PLAIN
listener.name.controller.sasl.enabled.mechanisms=PLAIN
{{- if .Values.auth.acls }}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:node{{ range .Values.auth.superUsers }};User:{{ . }}{{ end }}
{{- end }}
{{- end }}
{{- with .Values.tieredStorage }}
{{- if .bucket }}
remote.log.storage.system.enable=true
remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.s3.S3Storage
rsm.config.storage.s3.bucket.name={{ .bucket }}
rsm.config.storage.s3.region={{ .region }}
{{- with .endpoint }}
rsm.config.storage.s3.endpoint.url={{ . }}
{{- end }}
{{- if .pathStyle }}
rsm.config.storage.s3.path.style.access.enabled=true
{{- end }}
{{- with .prefix }}
rsm.config.key.prefix={{ . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The replicas, as far as the chart knows more than a node. A node expects three brokers, or one if it
is the only voter. config overrides these keys.
*/}}
{{- define "lockstep.replication" -}}
{{- $brokers := int .Values.brokers.count }}
{{- if ge $brokers 3 -}}
{default.replication.factor: 3, min.insync.replicas: 2}
{{- else if or (eq $brokers 2) .Values.controllers.separate -}}
{offsets.topic.replication.factor: {{ $brokers }}}
{{- end }}
{{- end }}

{{- define "lockstep.properties" -}}
{{- include "lockstep.ownProperties" . }}
{{- $config := include "lockstep.replication" . | fromYaml }}
{{- range $key, $value := mergeOverwrite $config .Values.config }}
{{- if kindIs "string" $value }}
{{ $key }}={{ $value | replace "\\" "\\\\" | replace "\n" "\\n" }}
{{- else }}
{{ $key }}={{ toJson $value }}{{/* which writes 604800000, and not 6.048e+08 */}}
{{- end }}
{{- end }}
{{- end }}

{{/* The files of /usr/local/bin. */}}
{{- define "lockstep.scripts" -}}
{{- $scripts := list "start" "await-safe" "admin" }}
{{- if .Values.auth.usersSecret }}
{{- $scripts = concat $scripts (list "password" "set-users") }}
{{- end }}
{{- if .Values.standby.bootstrapServers }}{{ $scripts = append $scripts "standby" }}{{ end }}
{{- if .Values.maintenance }}{{ $scripts = append $scripts "restore" }}{{ end }}
{{- range $scripts }}
{{ ($.Files.Glob (print "bin/lockstep-" .)).AsConfig }}
{{- end }}
{{- end }}

{{/* What the pods of the nodes and of the Job have in common. */}}
{{- define "lockstep.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
securityContext: {{- include "lockstep.podSecurityContext" . | nindent 2 }}
{{- end }}

{{/* OpenShift assigns the ids of a pod, and rejects the chart's default of 1000. */}}
{{- define "lockstep.podSecurityContext" -}}
{{- $context := deepCopy (.Values.podSecurityContext | default dict) }}
{{- $isOpenShift := .Values.openShift }}
{{- if eq (toString $isOpenShift) "auto" }}
{{- $isOpenShift = .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
{{- end }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}
{{- if and $isOpenShift (eq (int (get $context .)) 1000) }}{{ $_ := unset $context . }}{{ end }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{- define "lockstep.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The variables of lockstep-admin. */}}
{{- define "lockstep.adminEnv" -}}
- name: POD_NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: ADMIN_SERVER
  value: {{ include "lockstep.name" . }}.$(POD_NAMESPACE).svc:
    {{- if .Values.auth.usersSecret }}9091{{ else }}9092{{ end }}
- {name: ADMIN_PROTOCOL, value: {{ include "lockstep.protocol" . }}}
{{- end }}
