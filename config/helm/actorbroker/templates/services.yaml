{{- $name := include "actorbroker.name" . -}}
# The bootstrap address of clients inside Kubernetes.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
spec:
  selector: {{- include "actorbroker.selector" . | nindent 4 }}
  # Without a session secret, a console session belongs to one node.
  sessionAffinity: ClientIP
  ports:
    - { name: kafka, port: 9092, targetPort: kafka, appProtocol: tcp }
    - { name: http, port: 9644, targetPort: http, appProtocol: {{ include "actorbroker.httpProtocol" . }} }
---
# The nodes' DNS names, which they need in order to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "actorbroker.selector" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "actorbroker.selector" . | nindent 4 }}
  ports:
    - { name: kafka, port: 9092, targetPort: kafka, appProtocol: tcp }
    - { name: http, port: 9644, targetPort: http, appProtocol: {{ include "actorbroker.httpProtocol" . }} }
    - { name: akka, port: 2551, targetPort: akka, appProtocol: tcp }
---
# The pods that are ready and not being deleted. Without any, the preStop hook knows that the whole cluster is being stopped.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes-ready
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector: {{- include "actorbroker.selector" . | nindent 4 }}
  ports:
    - { name: kafka, port: 9092, targetPort: kafka, appProtocol: tcp }
{{- $external := .Values.external }}
{{- if $external.enabled }}
{{- range until (int .Values.replicas) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ . }}-external
  labels: {{- include "actorbroker.labels" $ | nindent 4 }}
  {{- $annotations := deepCopy $external.annotations }}
  {{- if $external.domain }}
  {{- $_ := set $annotations "external-dns.alpha.kubernetes.io/hostname" (printf "%s-%d.%s" $name . $external.domain) }}
  {{- end }}
  annotations: {{ toJson $annotations }}
spec:
  type: {{ $external.type }}
  # A node leads partitions slightly before its probe passes, and while it stops.
  publishNotReadyAddresses: true
  {{- if eq $external.type "LoadBalancer" }}
  # Keeps the client's address, for ACLs and the audit log.
  externalTrafficPolicy: Local
  loadBalancerSourceRanges: {{ toJson $external.loadBalancerSourceRanges }}
  {{- end }}
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ . }}
  ports:
    - name: external
      port: {{ $external.port }}
      targetPort: external
      appProtocol: tcp
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.firstNodePort . }}
      {{- end }}
{{- end }}
{{- end }}
