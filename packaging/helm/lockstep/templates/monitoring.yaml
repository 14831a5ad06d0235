{{- $name := include "lockstep.name" . }}
{{- with .Values.monitoring }}
{{- $labels := merge (dict) (.labels | default dict) (dict "app.kubernetes.io/name" $name) }}
{{- if .serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ quote $name }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ quote $name }}
      app.kubernetes.io/component: lockstep-nodes
  endpoints:
    - port: http
      relabelings:
        # The rules expect one job for all nodes, with "lockstep" in its name.
        - action: replace
          targetLabel: job
          replacement: lockstep/{{ $.Release.Namespace }}/{{ $name }}
        # A pod's name outlasts its address.
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_name]
          targetLabel: instance
{{- end }}
{{- if .rules }}
{{- range $path, $_ := $.Files.Glob "monitoring/*.yml" }}
{{- with ($.Files.Get $path | fromYaml).groups }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}-{{ base $path | trimSuffix ".yml" | replace "_" "-" }}
  labels: {{- toYaml $labels | nindent 4 }}
spec:
  groups: {{- toYaml . | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
{{- if .dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels: {{- toYaml .dashboardLabels | nindent 4 }}
data:
  lockstep.json: {{ $.Files.Get "monitoring/dashboard.json" | quote }}
{{- end }}
{{- end }}
