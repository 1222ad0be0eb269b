{{- /* An upgrade with --reuse-values lacks the defaults that its previous chart did not have. */}}
{{- if (.Values.ingress).enabled }}
{{- $name := include "actorbroker.name" . }}
{{- $ingress := .Values.ingress }}
{{- if not .Values.auth.adminSecret }}
{{- fail "ingress.enabled would expose an unsecured cluster: set auth.adminSecret" }}
{{- end }}
{{- range list "host" "proxies" "sessionSecret" }}
{{- if not (get $ingress .) }}
{{- fail (printf "ingress.%s is empty, and ingress.enabled needs it: see values.yaml" .) }}
{{- end }}
{{- end }}
{{- /* The size of requests and of cookies with many groups, and searches that stream. */}}
{{- $nginx := dict "proxy-body-size" "2m" "proxy-buffer-size" "32k" "proxy-busy-buffers-size" "64k" "proxy-buffering" "off" }}
{{- include "actorbroker.route" (dict "root" . "key" "ingress" "service" $name "port" "http" "nginx" $nginx) }}
{{- end }}
