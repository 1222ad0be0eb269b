{{/* The settings of all nodes. From three replicas on they do not depend on the number, so scaling restarts no pod. */}}
{{- define "actorbroker.settings" -}}
{{- $protocol := include "actorbroker.protocol" . -}}
broker {
  discovery { domain = {{ include "actorbroker.domain" . | quote }}, seed-count = {{ min 3 .Values.replicas }} }
  data-dir = "/var/lib/actorbroker/data"
  rack = ${?RACK}
  kafka { port = 9092, protocol = {{ $protocol }} }
  http.port = 9644
}
akka.remote.dot-netty.tcp.port = 2551
# The bind addresses, in the IP family of the pod.
include "/run/actorbroker/network.hocon"
actorbroker.client.security.protocol = {{ $protocol }}
{{- if ge (int .Values.replicas) 3 }}
# Otherwise a topic that is created before the third pod has joined would get one replica.
broker.topics.default-replication-factor = 3
{{- end }}
{{- if .Values.external.enabled }}
broker.kafka.listeners.external { port = 9094, protocol = {{ $protocol }} }
{{- end }}
{{- if .Values.tls.secret }}
broker.security {
  certificate = "/etc/actorbroker/tls/tls.crt"
  certificate-key = "/etc/actorbroker/tls/tls.key"
  authorities = "/etc/actorbroker/tls/ca.crt"
  nodes = {{ .Values.tls.commonName | default (include "actorbroker.name" .) | quote }}
}
broker.http.tls = on
akka.remote.dot-netty.tcp.enable-ssl = on
actorbroker.client.security.authorities = ${broker.security.authorities}
{{- end }}
{{- if .Values.auth.adminSecret }}
broker.security { authorization = on, audit = on }
actorbroker.client.security.user = admin
include "/run/actorbroker/admin.hocon"
{{- end }}
{{- if (.Values.ingress).enabled }}
broker.http {
  public-url = "https://{{ .Values.ingress.host }}"
  proxies = {{ join ", " .Values.ingress.proxies | quote }}
  session-secret = ${SESSION_SECRET}
}
{{- end }}
{{- if (.Values.ingest).enabled }}
broker.ingest {
  host = ${broker.http.host}
  port = 4318
  grpc-port = 4317
  tls = {{ empty .Values.tls.secret | ternary "off" "on" }}
  write-keys = {{ .Values.ingest.writeKeys | default dict | toJson }}
}
{{- if .Values.ingest.host }}
broker.http.proxies = {{ join ", " (.Values.ingress).proxies | quote }}
{{- end }}
{{- end }}
{{- if .Values.bucket.url }}
broker.object-store {
  {{- range $key, $value := pick .Values.bucket "url" "endpoint" "region" }}
  {{- if $value }}
  {{ $key }} = {{ quote $value }}
  {{- end }}
  {{- end }}
  access-key = ${?BUCKET_ACCESS_KEY}
  secret-key = ${?BUCKET_SECRET_KEY}
  connection-string = ${?BUCKET_CONNECTION_STRING}
}
{{- end }}
{{ .Values.config }}
{{- end }}
