{{- $name := include "actorbroker.name" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
data:
  broker.hocon: | {{- include "actorbroker.settings" . | nindent 4 }}
  {{- $external := .Values.external }}
  {{- if $external.enabled }}
  {{- range until (int .Values.replicas) }}
  {{ $name }}-{{ . }}.hocon: |
    broker.kafka.listeners.external {
      advertised-host = {{ if $external.domain }}{{ printf "%s-%d.%s" $name . $external.domain | quote }}{{ else }}${HOST_IP}{{ end }}
      advertised-port = {{ if eq $external.type "NodePort" }}{{ add $external.firstNodePort . }}{{ else }}{{ $external.port }}{{ end }}
    }
    include "broker.hocon"
  {{- end }}
  {{- end }}
