{{- $name := include "actorbroker.name" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccountAnnotations }}
---
# A partition with three replicas tolerates one absent node, however large the cluster is.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "actorbroker.selector" . | nindent 6 }}
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "actorbroker.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 9092 }, { port: 9094 }, { port: 9644 }{{ if (.Values.ingest).enabled }}, { port: 4318 }, { port: 4317 }{{ end }}]
    - from:
        - podSelector:
            matchLabels: {{- include "actorbroker.selector" . | nindent 14 }}
{{- end }}
