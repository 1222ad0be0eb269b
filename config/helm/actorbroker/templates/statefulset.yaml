{{- $name := include "actorbroker.name" . }}
{{- $scheme := empty .Values.tls.secret | ternary "HTTP" "HTTPS" }}
{{- /* An upgrade with --reuse-values lacks the defaults that its previous chart did not have. */}}
{{- $stopWait := hasKey .Values "stopWaitSeconds" | ternary .Values.stopWaitSeconds 3600 | int }}
{{- $grace := int .Values.terminationGracePeriodSeconds -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "actorbroker.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # No node is ready without a quorum, so pods cannot wait for each other.
  podManagementPolicy: Parallel
  # Time for clients to return to a restarted node. Readiness and the preStop hook protect the replicas.
  minReadySeconds: 15
  selector:
    matchLabels: {{- include "actorbroker.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "actorbroker.selector" . | fromYaml) .Values.podLabels | toJson }}
      annotations:
        {{- $advertised := pick .Values.external "type" "domain" "port" "firstNodePort" | toJson }}
        checksum/settings: {{ print (include "actorbroker.settings" .) $advertised | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "actorbroker.pod" . | nindent 6 }}
        - { name: config, configMap: { name: {{ $name }} } }
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: {{ add $stopWait $grace }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      affinity: {{ toJson .Values.affinity }}
      topologySpreadConstraints:
        {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "actorbroker.selector" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: node
          {{- include "actorbroker.container" . | nindent 10 }}
          args: [--config, "/etc/actorbroker/config/{{ .Values.external.enabled | ternary "$(POD_NAME)" "broker" }}.hocon"]
          # The connectors' directories are relative to it.
          workingDir: /var/lib/actorbroker
          resources: {{ toJson .Values.resources }}
          env:
            {{- include "actorbroker.env" . | nindent 12 }}
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: HOST_IP, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
            {{- /* A variable, because pods of the previous release would refuse the setting in the ConfigMap that they share. */}}
            {{- with list (empty .Values.auth.adminSecret | ternary "kafka" "") (empty .Values.tls.secret | ternary "akka" "") | compact }}
            - { name: ACTORBROKER_UNSECURED_PORTS, value: {{ join "," . | quote }} }
            {{- end }}
            {{- with .Values.rackLabel }}
            - { name: RACK, valueFrom: { fieldRef: { fieldPath: "metadata.labels['{{ . }}']" } } }
            {{- end }}
            {{- if .Values.bucket.secret }}
            {{- range list "access-key" "secret-key" "connection-string" }}
            - name: BUCKET_{{ upper . | replace "-" "_" }}
              valueFrom: { secretKeyRef: { name: {{ quote $.Values.bucket.secret }}, key: {{ . }}, optional: true } }
            {{- end }}
            {{- end }}
            {{- if (.Values.ingress).enabled }}
            - { name: SESSION_SECRET, valueFrom: { secretKeyRef: { name: {{ quote .Values.ingress.sessionSecret }}, key: secret } } }
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - { name: kafka, containerPort: 9092 }
            - { name: http, containerPort: 9644 }
            - { name: akka, containerPort: 2551 }
            {{- if .Values.external.enabled }}
            - { name: external, containerPort: 9094 }
            {{- end }}
            {{- if (.Values.ingest).enabled }}
            - { name: ingest, containerPort: 4318 }
            - { name: ingest-grpc, containerPort: 4317 }
            {{- end }}
          {{- if $stopWait }}
          # A rollout ignores the disruption budget, and deletes the highest pod even while another is down.
          lifecycle:
            preStop:
              httpGet: { path: "/health/pre-stop?wait={{ $stopWait }}", port: http, scheme: {{ $scheme }} }
          {{- end }}
          startupProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 60
            terminationGracePeriodSeconds: {{ max 1 $grace }}
          # Also passes during log recovery and without a quorum, where a restart would not help.
          livenessProbe:
            httpGet: { path: /health/live, port: http, scheme: {{ $scheme }} }
            timeoutSeconds: 5
            failureThreshold: 6
            # A node that hangs does not answer the preStop hook either.
            terminationGracePeriodSeconds: {{ max 1 $grace }}
          readinessProbe:
            httpGet: { path: /health/ready, port: http, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            {{- include "actorbroker.mounts" . | nindent 12 }}
            - { name: config, mountPath: /etc/actorbroker/config, readOnly: true }
            - { name: data, mountPath: /var/lib/actorbroker }
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ quote .Values.storage.size }} } }
