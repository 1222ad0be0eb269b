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
    - { name: ingest, port: 4318, targetPort: ingest, appProtocol: {{ include "actorbroker.httpProtocol" . }} }
    - { name: ingest-grpc, port: 4317, targetPort: ingest-grpc, appProtocol: {{ empty .Values.tls.secret | ternary "kubernetes.io/h2c" "https" }} }
{{- if $ingest.host }}
{{- if not (or $ingest.writeKeys .Values.auth.adminSecret) }}
{{- fail "ingest.host would let anyone send OTLP: set ingest.writeKeys or auth.adminSecret" }}
{{- end }}
{{- if not (.Values.ingress).proxies }}
{{- fail "ingress.proxies is empty, and ingest.host needs it: see values.yaml" }}
{{- end }}
{{- /* A beacon is never sent again, so the controller tries another node. */}}
{{- $nginx := dict "proxy-body-size" "64m" "proxy-next-upstream" "error timeout http_503 non_idempotent" "proxy-next-upstream-timeout" "5" }}
{{- include "actorbroker.route" (dict "root" . "key" "ingest" "service" (print $name "-ingest") "port" "ingest" "nginx" $nginx) }}
{{- end }}
{{- end }}
