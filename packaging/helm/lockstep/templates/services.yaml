{{- $name := include "lockstep.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $name }}
  labels: {app.kubernetes.io/name: {{ quote $name }}}
spec:
  selector: {app.kubernetes.io/name: {{ quote $name }}}
  ports:
    - {name: kafka, port: 9092}
    {{- if .Values.auth.usersSecret }}
    - {name: internal, port: 9091}
    {{- end }}
{{- $external := .Values.external }}
{{- if $external.host }}
{{- range $id := until (int .Values.brokers.count) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $id }}-external
  labels: {app.kubernetes.io/name: {{ quote $name }}}
  {{- with $external.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ quote $key }}: {{ $value | replace "{id}" (toString $id) | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $external.type }}
  # A terminating broker keeps its leaders until it is safe to stop.
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}}
  {{- with $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  ports:
    - name: external
      port: {{ $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort $id }}
      {{- end }}
{{- end }}
{{- end }}
