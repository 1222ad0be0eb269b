{{- $name := include "actorbroker.name" . }}
{{- $labels := merge (include "actorbroker.labels" . | fromYaml) .Values.prometheus.labels | toJson }}
{{- if .Values.prometheus.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec:
  selector:
    matchLabels: {{- include "actorbroker.selector" . | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
      # The alerts expect one job per cluster, named actorbroker*. A pod's name outlasts its address.
      relabelings:
        - { targetLabel: job, replacement: actorbroker/{{ .Release.Namespace }}/{{ $name }} }
        - { targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
      {{- with .Values.tls.secret }}
      scheme: https
      tlsConfig:
        serverName: {{ include "actorbroker.bootstrapHost" $ }}
        ca: { secret: { name: {{ quote . }}, key: ca.crt } }
      {{- end }}
      {{- with .Values.prometheus.basicAuthSecret }}
      basicAuth:
        username: { name: {{ quote . }}, key: username }
        password: { name: {{ quote . }}, key: password }
      {{- end }}
{{- end }}
{{- if .Values.prometheus.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ $labels }}
spec: {{- .Files.Get "files/alerts.yml" | replace "docs/reference/runbook.md" .Values.prometheus.runbookUrl | nindent 2 }}
{{- end }}
