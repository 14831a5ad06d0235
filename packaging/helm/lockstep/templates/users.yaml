{{- /* Without a node that serves clients, this Job would wait until its deadline. */ -}}
{{- $serves := not (or .Values.standby.bootstrapServers .Values.maintenance) }}
{{- if and .Values.auth.usersSecret $serves -}}
{{- $name := include "lockstep.name" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-users
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  activeDeadlineSeconds: 3600
  # Another attempt cannot correct a password.
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: {operator: In, values: [2]}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: {{ $name }}-users
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "lockstep.pod" . | nindent 6 }}
      restartPolicy: Never
      {{- range $key, $value := pick .Values.brokers "nodeSelector" "tolerations" }}
      {{- with $value }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      containers:
        - name: users
          {{- include "lockstep.container" . | nindent 10 }}
          command: [/usr/local/bin/lockstep-set-users]
          env:
            {{- include "lockstep.adminEnv" . | nindent 12 }}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: scripts, mountPath: /usr/local/bin}
            - {name: tls, mountPath: /etc/lockstep/tls}
            - {name: users, mountPath: /etc/lockstep/users}
      volumes:
        - name: scripts
          configMap: {name: {{ $name }}-scripts, defaultMode: 365} # r-xr-xr-x
        - name: tls
          secret:
            secretName: {{ include "lockstep.tlsSecret" . | quote }}
            items: [{key: ca.crt, path: ca.crt}]
        - name: users
          secret: {secretName: {{ quote .Values.auth.usersSecret }}}
{{- end }}
