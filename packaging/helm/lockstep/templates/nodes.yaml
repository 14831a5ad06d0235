{{- $roles := ternary "broker" "broker,controller" (eq .Values.controllers.separate true) }}
{{- $name := include "lockstep.name" . }}
{{- $brokers := dict "root" . "name" $name "roles" $roles "pool" .Values.brokers }}
{{- include "lockstep.nodes" $brokers }}
{{- if .Values.controllers.separate }}
---
{{ include "lockstep.nodes" (dict "root" . "name" (print $name "-controller") "roles" "controller"
  "pool" .Values.controllers) }}
{{- end }}
