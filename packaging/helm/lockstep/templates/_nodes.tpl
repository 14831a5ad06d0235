{{/*
The StatefulSet of the brokers or of the separate controllers, with its Service and its budget.
The selector, the Service's name and the volume claim of a StatefulSet are immutable.
From three brokers on, the pod template must not depend on brokers.count, or growing would restart
all pods. That of a standby does, and a standby cannot grow.
*/}}
{{- define "lockstep.nodes" -}}
{{- $values := .root.Values }}
{{- $isBroker := ne .roles "controller" }}
{{- $cluster := include "lockstep.name" .root }}
{{- $selector := printf "{app.kubernetes.io/name: %q}" .name -}}
# A name for each node. Nodes have to find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}-nodes
  labels:
    app.kubernetes.io/name: {{ quote .name }}
    app.kubernetes.io/instance: {{ quote $cluster }}
    app.kubernetes.io/component: lockstep-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $selector }}
  ports:
    {{- if $isBroker }}
    - {name: kafka, port: 9092}
    {{- end }}
    {{- if ne .roles "broker" }}
    - {name: controller, port: 9093}
    {{- end }}
    - {name: http, port: 9094}
{{- if $values.disruptionBudget }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote .name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $selector }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote .name }}
  labels: {{ $selector }}
  {{- with .pool.decommissioned }}
  annotations: {lockstep/decommissioned: {{ toStrings . | uniq | join "," | quote }}}
  {{- end }}
spec:
  serviceName: {{ .name }}-nodes
  replicas: {{ .pool.count }}
  # All at once: a node is ready when a majority of the controllers is up.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ $selector }}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: {{ quote .name }}
        {{- with $values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        {{- $files := include "lockstep.properties" .root }}
        {{- $files = print $files (include "lockstep.scripts" .root) }}
        checksum/config: {{ sha256sum $files | quote }}
        {{- if not $values.monitoring.serviceMonitor }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9094"
        {{- end }}
        {{- with $values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "lockstep.pod" .root | nindent 6 }}
      # A node waits until it is safe to stop, and then hands over its leaders.
      terminationGracePeriodSeconds: {{ add $values.safeRestartTimeoutSeconds 100 }}
      {{- with $values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- $placement := pick .pool "nodeSelector" "tolerations" }}
      {{- $_ := set $placement "affinity" (include "lockstep.affinity" . | fromYaml) }}
      {{- range $key, $value := $placement }}
      {{- with $value }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ $selector }}
        {{- if $values.racks.fromZones }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{ $selector }}
        {{- end }}
      containers:
        - name: lockstep
          {{- include "lockstep.container" .root | nindent 10 }}
          {{- if $values.maintenance }}
          command: [/bin/bash, -c, "trap 'exit 0' TERM; while true; do sleep 1; done"]
          {{- else }}
          command: [/usr/local/bin/lockstep-start]
          {{- end }}
          env:
            {{- include "lockstep.nodeEnv" . | nindent 12 }}
          ports:
            {{- if $isBroker }}
            - {name: kafka, containerPort: 9092}
            {{- end }}
            {{- if ne .roles "broker" }}
            - {name: controller, containerPort: 9093}
            {{- end }}
            - {name: http, containerPort: 9094}
            {{- if and $isBroker $values.auth.usersSecret }}
            - {name: internal, containerPort: 9091}
            {{- end }}
            {{- if and $isBroker $values.external.host }}
            - {name: external, containerPort: 9095}
            {{- end }}
          {{- /* In maintenance no pod becomes ready, so an upgrade to it stops only one node. */}}
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- if not $values.maintenance }}
          startupProbe:
            # Logs that were not closed are read again, which may take an hour.
            httpGet: {path: /startupz, port: http}
            periodSeconds: 5
            failureThreshold: 720
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            # A node that hangs never becomes safe to stop.
            terminationGracePeriodSeconds: 30
          lifecycle:
            preStop:
              exec:
                command:
                  - /usr/local/bin/lockstep-await-safe
                  - {{ int $values.safeRestartTimeoutSeconds | quote }}
          {{- end }}
          resources: {{- toYaml .pool.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: config, mountPath: /mnt/shared/config}
            - {name: scripts, mountPath: /usr/local/bin}
            {{- if include "lockstep.tlsSecret" .root }}
            - {name: tls, mountPath: /etc/lockstep/tls}
            - {name: keystore, mountPath: /run/lockstep}
            {{- end }}
            {{- if $values.auth.usersSecret }}
            - {name: users, mountPath: /etc/lockstep/users}
            {{- end }}
            {{- if $values.standby.clientSecret }}
            - {name: source, mountPath: /etc/lockstep/source}
            {{- end }}
            {{- with $values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: {name: {{ $cluster }}-config}
        - name: scripts
          configMap: {name: {{ $cluster }}-scripts, defaultMode: 365} # r-xr-xr-x
        {{- with include "lockstep.tlsSecret" .root }}
        - name: tls
          secret: {secretName: {{ quote . }}}
        - name: keystore
          emptyDir: {medium: Memory}
        {{- end }}
        {{- with $values.auth.usersSecret }}
        - name: users
          secret: {secretName: {{ quote . }}, items: [{key: node, path: node}]}
        {{- end }}
        {{- with $values.standby.clientSecret }}
        - name: source
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with $values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .pool.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .pool.storage.size }}
{{- end }}

{{/* The affinity of a pool. "helm upgrade --reuse-values" may leave onePodPerMachine unset. */}}
{{- define "lockstep.affinity" -}}
{{- $affinity := deepCopy (.pool.affinity | default dict) }}
{{- if ne (toString .root.Values.onePodPerMachine) "false" }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $apart := $affinity.podAntiAffinity | default dict }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname"
  "labelSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" .name)) }}
{{- $_ := set $apart $required (append (get $apart $required | default list) $term) }}
{{- $_ = set $affinity "podAntiAffinity" $apart }}
{{- end }}
{{- toYaml $affinity }}
{{- end }}

{{/* The variables of a node. bin/lockstep-start completes them. */}}
{{- define "lockstep.nodeEnv" -}}
{{- $values := .root.Values }}
{{- $isBroker := ne .roles "controller" }}
{{- $client := include "lockstep.clientListener" .root }}
{{- $listeners := list }}
{{- if $isBroker }}
{{- $listeners = list (print $client "://:9092") }}
{{- if $values.auth.usersSecret }}{{ $listeners = append $listeners "INTERNAL://:9091" }}{{ end }}
{{- end }}
{{- $controller := ternary (list) (list "CONTROLLER://:9093") (eq .roles "broker") }}
{{- $host := printf "//$(POD_NAME).%s-nodes.$(POD_NAMESPACE).svc" .name }}
{{- $advertised := concat $listeners $controller | join "," | replace "//" $host }}
{{- if and $isBroker $values.external.host }}
{{- $listeners = append $listeners "EXTERNAL://:9095" }}
{{- end -}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
{{ include "lockstep.adminEnv" .root }}
- name: KAFKA_NODE_ID
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
- {name: CLUSTER_ID, value: {{ include "lockstep.clusterId" .root | quote }}}
- {name: KAFKA_PROCESS_ROLES, value: {{ quote .roles }}}
- {name: KAFKA_LISTENERS, value: {{ concat $listeners $controller | join "," | quote }}}
- {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
- name: KAFKA_ADVERTISED_LISTENERS
  value: {{ quote $advertised }}
- name: KAFKA_CONTROLLER_QUORUM_VOTERS
  value: {{ include "lockstep.voters" .root | quote }}
- {name: KAFKA_HTTP_LISTENERS, value: "0.0.0.0:9094"}
- {name: KAFKA_LOG_DIRS, value: /var/lib/kafka/data/logs}
{{- if $isBroker }}
- {name: CONTROLLERS, value: {{ int $values.controllers.count | quote }}}
{{- if $values.auth.usersSecret }}
- {name: KAFKA_INTER_BROKER_LISTENER_NAME, value: INTERNAL}
- {name: KAFKA_LISTENER_NAME_INTERNAL_SASL_ENABLED_MECHANISMS, value: PLAIN}
{{- end }}
{{- if $values.racks.fromZones }}
- name: KAFKA_BROKER_RACK
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
{{- end }}
{{- with $values.external }}
{{- if .host }}
- {name: EXTERNAL_HOST, value: {{ quote .host }}}
{{- if eq .type "NodePort" }}
- {name: FIRST_NODE_PORT, value: {{ quote .firstNodePort }}}
{{- else }}
- {name: EXTERNAL_PORT, value: {{ quote .port }}}
{{- end }}
{{- end }}
{{- end }}
{{- with $secret := $values.tieredStorage.credentialsSecret }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
- name: {{ . }}
  valueFrom: {secretKeyRef: {name: {{ quote $secret }}, key: {{ . }}}}
{{- end }}
{{- end }}
{{- else }}
- {name: FIRST_CONTROLLER_ID, value: {{ include "lockstep.firstControllerId" .root | quote }}}
{{- end }}
{{- if $values.standby.bootstrapServers }}
- name: STANDBY_ARGS
  value: {{ include "lockstep.standbyArgs" .root | quote }}
{{- end }}
{{- with $values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}
