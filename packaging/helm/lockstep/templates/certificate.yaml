{{- if .Values.tls.certManager.issuer }}
{{- $name := include "lockstep.name" . }}
{{- $domain := print .Release.Namespace ".svc" }}
{{- $hosts := list $name (print $name "." .Release.Namespace) (print $name "." $domain)
  (print $name "." $domain ".cluster.local") (printf "*.%s-nodes.%s" $name $domain) }}
{{- if .Values.controllers.separate }}
{{- $hosts = append $hosts (printf "*.%s-controller-nodes.%s" $name $domain) }}
{{- end }}
{{- $addresses := list }}
{{- with $pattern := .Values.external.host }}
{{- range until (int $.Values.brokers.count) }}
{{- $host := replace "{id}" (toString .) $pattern }}
{{- if regexMatch "^[0-9.]+$" $host }}{{ $addresses = append $addresses $host }}
{{- else }}{{ $hosts = append $hosts $host }}{{ end }}
{{- end }}
{{- end -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ quote $name }}
  labels: {app.kubernetes.io/name: {{ quote $name }}}
spec:
  secretName: {{ include "lockstep.tlsSecret" . }}
  commonName: {{ quote $name }}
  dnsNames: {{- uniq $hosts | toYaml | nindent 4 }}
  {{- with $addresses }}
  ipAddresses: {{- uniq . | toYaml | nindent 4 }}
  {{- end }}
  # Nodes warn from 30 days before the expiry, which is also cert-manager's default for a renewal.
  duration: 2160h
  renewBefore: 960h
  privateKey: {algorithm: ECDSA, encoding: PKCS8, rotationPolicy: Always}
  usages: [digital signature, server auth, client auth]
  {{- with .Values.tls.certManager }}
  issuerRef: {name: {{ quote .issuer }}, kind: {{ .kind }}, group: {{ .group }}}
  {{- end }}
{{- end }}
