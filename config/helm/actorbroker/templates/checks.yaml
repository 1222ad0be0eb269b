{{- $name := include "actorbroker.name" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,47}$" $name) }}
{{- fail (printf "the name %s becomes a host name: use a release name of up to 48 letters, digits and dashes, a letter first" $name) }}
{{- end }}
{{- with .Values }}
{{- if and .external.enabled (not .external.allowUnsecured) (not (and .tls.secret .auth.adminSecret)) }}
{{- fail "external.enabled would expose an unsecured cluster: set tls.secret and auth.adminSecret, or external.allowUnsecured" }}
{{- end }}
{{- if not (or .allowUnsecured .auth.adminSecret) }}
{{- fail "every pod could read, write and delete all topics: set auth.adminSecret, or allowUnsecured=true" }}
{{- end }}
{{- if not (or .allowUnsecured .tls.secret .networkPolicy) }}
{{- fail "every pod could join the cluster through its Akka port: set tls.secret or networkPolicy, or allowUnsecured=true" }}
{{- end }}
{{- if and .external.enabled (not .external.domain) (or .tls.secret (eq .external.type "LoadBalancer")) }}
{{- fail "external.domain is empty: load balancers and TLS need a DNS name for each node" }}
{{- end }}
{{- if and .external.enabled (eq .external.type "NodePort") (gt (add .external.firstNodePort .replicas) 65536) }}
{{- fail "external.firstNodePort is too high: each node takes the next port, and the last port is 65535" }}
{{- end }}
{{- if and (or .auth.usersSecret .auth.acls .prometheus.basicAuthSecret) (not .auth.adminSecret) }}
{{- fail "users and ACLs have no effect without authentication: set auth.adminSecret" }}
{{- end }}
{{- if and .prometheus.serviceMonitor .auth.adminSecret (not .prometheus.basicAuthSecret) }}
{{- fail "the metrics of a secured cluster need a user: set prometheus.basicAuthSecret" }}
{{- end }}
{{- end }}
