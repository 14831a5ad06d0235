{{- with include "lockstep.checks" . }}{{ fail (print "the values are not valid:" .) }}{{ end -}}
{{- $name := include "lockstep.name" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-config
  labels: {app.kubernetes.io/name: {{ quote $name }}}
data:
  server.properties: |
    {{- include "lockstep.properties" . | nindent 4 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-scripts
  labels: {app.kubernetes.io/name: {{ quote $name }}}
data:
  {{- include "lockstep.scripts" . | trim | nindent 2 }}
