{{/* The appProtocol of an HTTP port, by which gateways and meshes choose how they connect. */}}
{{- define "actorbroker.httpProtocol" -}}
{{ empty .Values.tls.secret | ternary "http" "https" }}
{{- end }}

{{/*
Serves a Service's port under a host name: by an HTTPRoute if the values name gateways, and otherwise by an Ingress.
Takes root, key (of its section of the values), service, port (its name), and nginx (annotations that ingress-nginx needs).
*/}}
{{- define "actorbroker.route" -}}
{{- $values := get .root.Values .key }}
{{- $className := (.root.Values.ingress).className }}
{{- if $values.parentRefs }}
{{- include "actorbroker.httpRoute" (set . "values" $values) }}
{{- else if not $className }}
{{- fail (printf "%s.host needs a way in: name a Gateway in %s.parentRefs, or an ingress class in ingress.className" .key .key) }}
{{- else }}
{{- $annotations := dict }}
{{- if contains "nginx" $className }}
{{- range $key, $value := set .nginx "backend-protocol" (include "actorbroker.httpProtocol" .root | upper) }}
{{- $_ := set $annotations (print "nginx.ingress.kubernetes.io/" $key) $value }}
{{- end }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .service }}
  labels: {{- include "actorbroker.labels" .root | nindent 4 }}
  annotations: {{ mergeOverwrite $annotations ($values.annotations | default dict) | toJson }}
spec:
  ingressClassName: {{ quote $className }}
  tls:
    - hosts: [{{ quote $values.host }}]
      {{- with $values.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ quote $values.host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: { service: { name: {{ .service }}, port: { name: {{ .port }} } } }
{{- end }}
{{- end }}

{{- define "actorbroker.httpRoute" -}}
{{- if .values.tlsSecret }}
{{- fail (printf "%s.tlsSecret has no effect with %s.parentRefs: the Gateway's listener has the certificate" .key .key) }}
{{- end }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ .service }}
  labels: {{- include "actorbroker.labels" .root | nindent 4 }}
  annotations: {{ .values.annotations | default dict | toJson }}
spec:
  parentRefs: {{ toJson .values.parentRefs }}
  hostnames: [{{ quote .values.host }}]
  rules:
    - backendRefs: [{ name: {{ .service }}, port: {{ get (dict "http" 9644 "ingest" 4318) .port }} }]
      # A node ends a request after 30 s. Envoy's default is half of that.
      timeouts: { request: 60s }
{{- if .root.Values.tls.secret }}
{{- $authority := required "tls.caConfigMap is empty, and a Gateway needs it: see values.yaml" .root.Values.tls.caConfigMap }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: {{ .service }}
  labels: {{- include "actorbroker.labels" .root | nindent 4 }}
spec:
  targetRefs: [{ group: "", kind: Service, name: {{ .service }}, sectionName: {{ .port }} }]
  validation:
    hostname: {{ include "actorbroker.bootstrapHost" .root }}
    caCertificateRefs: [{ group: "", kind: ConfigMap, name: {{ quote $authority }} }]
{{- end }}
{{- end }}
