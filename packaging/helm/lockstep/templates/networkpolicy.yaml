{{- if (.Values.networkPolicy).enabled }}
{{- $name := include "lockstep.name" . }}
{{- $nodes := list $name }}
{{- if .Values.controllers.separate }}
{{- $nodes = append $nodes (print $name "-controller") }}
{{- end }}
{{- $own := $nodes }}
{{- if .Values.auth.usersSecret }}{{ $own = append $own (print $name "-users") }}{{ end -}}
# Kubernetes always admits the probes, which come from the pod's machine.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote $name }}
  labels: {app.kubernetes.io/name: {{ quote $name }}}
spec:
  podSelector:
    matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: {{ toJson $nodes }}}]
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - {key: app.kubernetes.io/name, operator: In, values: {{ toJson $own }}}
    {{- /* A rule with an empty "from" would admit anyone. */}}
    {{- with .Values.networkPolicy.clients }}
    - from: {{- toYaml . | nindent 8 }}
      ports: [{port: 9092}]
    {{- end }}
    {{- with .Values.networkPolicy.standbys }}
    - from: {{- toYaml . | nindent 8 }}
      ports: [{port: 9092}, {port: 9093}]
    {{- end }}
    {{- with .Values.networkPolicy.metrics }}
    - from: {{- toYaml . | nindent 8 }}
      ports: [{port: 9094}]
    {{- end }}
    {{- if .Values.external.host }}
    - ports: [{port: 9095}]
    {{- end }}
{{- end }}
