{{- if (.Values.ingest).enabled }}
{{- $name := include "actorbroker.name" . }}
{{- $ingest := .Values.ingest }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-ingest
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
spec:
  selector: {{- include "actorbroker.selector" . | nindent 4 }}
  ports:
    - { name: ingest, port: 4318, targetPort: ingest }
    - { name: ingest-grpc, port: 4317, targetPort: ingest-grpc }
{{- if $ingest.host }}
{{- if not (or $ingest.writeKeys .Values.auth.adminSecret) }}
{{- fail "ingest.host would let anyone send OTLP: set ingest.writeKeys or auth.adminSecret" }}
{{- end }}
{{- if not (.Values.ingress).proxies }}
{{- fail "ingress.proxies is empty, and ingest.host needs it: see values.yaml" }}
{{- end }}
{{- /* For ingress-nginx. A beacon is never sent again, so the controller tries another node. */}}
{{- $nginx := dict "proxy-body-size" "64m" "proxy-next-upstream" "error timeout http_503 non_idempotent" "proxy-next-upstream-timeout" "5" }}
{{- $_ := set $nginx "backend-protocol" (empty .Values.tls.secret | ternary "HTTP" "HTTPS") }}
{{- $annotations := dict }}
{{- range $key, $value := $nginx }}
{{- $_ := set $annotations (print "nginx.ingress.kubernetes.io/" $key) $value }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}-ingest
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
  annotations: {{ mergeOverwrite $annotations ($ingest.annotations | default dict) | toJson }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ quote $ingest.host }}]
      {{- with $ingest.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $ingest.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ $name }}-ingest, port: { name: ingest } } }
{{- end }}
{{- end }}
