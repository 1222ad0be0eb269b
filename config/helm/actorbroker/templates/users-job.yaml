{{- if or .Values.auth.usersSecret .Values.auth.acls .Values.prometheus.basicAuthSecret }}
{{- $secrets := dict "users" .Values.auth.usersSecret "prometheus" .Values.prometheus.basicAuthSecret }}
{{- $script := .Files.Get "files/users.sh" }}
{{- range .Values.auth.acls }}
{{- $script = print $script "\nactorbroker acls" }}
{{- /* Quoted for the shell, and escaped for Kubernetes, which expands $(NAME). */}}
{{- range . }}{{ $script = print $script " '" (replace "'" "'\\''" . | replace "$" "$$") "'" }}{{ end }}
{{- end -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "actorbroker.name" . }}-users
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 4
  activeDeadlineSeconds: 900
  template:
    metadata:
      labels: {{- include "actorbroker.labels" . | nindent 8 }}
    spec:
      {{- include "actorbroker.pod" . | nindent 6 }}
        {{- range $volume, $secret := $secrets }}
        {{- if $secret }}
        - { name: {{ $volume }}, secret: { secretName: {{ quote $secret }} } }
        {{- end }}
        {{- end }}
      restartPolicy: Never
      containers:
        - name: users
          {{- include "actorbroker.container" . | nindent 10 }}
          command: [/bin/sh, -c, {{ quote $script }}]
          resources: {{ include "actorbroker.toolResources" . }}
          env: {{- include "actorbroker.env" . | nindent 12 }}
          volumeMounts:
            {{- include "actorbroker.mounts" . | nindent 12 }}
            {{- range $volume, $secret := $secrets }}
            {{- if $secret }}
            - { name: {{ $volume }}, mountPath: /etc/actorbroker/{{ $volume }}, readOnly: true }
            {{- end }}
            {{- end }}
{{- end }}
