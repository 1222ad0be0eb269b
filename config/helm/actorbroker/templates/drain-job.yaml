{{- $name := include "actorbroker.name" . -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-drain
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  activeDeadlineSeconds: {{ int .Values.drainTimeoutSeconds }}
  template:
    metadata:
      labels: {{- include "actorbroker.labels" . | nindent 8 }}
    spec:
      {{- include "actorbroker.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: drain
          {{- include "actorbroker.container" . | nindent 10 }}
          command: [/bin/sh, -c, {{ .Files.Get "files/drain.sh" | quote }}, drain.sh]
          args: [{{ quote $name }}, {{ include "actorbroker.domain" . | quote }}, {{ quote .Values.replicas }}]
          resources: {{ include "actorbroker.toolResources" . }}
          env: {{- include "actorbroker.env" . | nindent 12 }}
          volumeMounts: {{- include "actorbroker.mounts" . | nindent 12 }}
