# Number of nodes. Change it with `helm upgrade`, which drains the nodes that it removes; `kubectl scale` does not.
replicas: 3

image:
  # Required: where you pushed the image that .ci/release builds.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # [{ name: SECRET }]
  pullSecrets: []

# One volume per node. Kubernetes does not allow changing these after the installation.
storage:
  size: 20Gi
  # Empty: the default storage class.
  className: ""

resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 2Gi }

# The pod label that becomes broker.rack. Kubernetes 1.35 and later copy the zone from the machine to the pod. Empty: no racks.
rackLabel: topology.kubernetes.io/zone

tls:
  # A secret with tls.crt, tls.key and ca.crt. Enables TLS on all ports.
  secret: ""
  # Common name of that certificate; only this name may join the cluster. Empty: the release name.
  commonName: ""
  # Required with parentRefs: a ConfigMap with that ca.crt, by which the Gateway verifies the nodes.
  caConfigMap: ""

# Permits a cluster in which every pod may read, write and delete all topics. Otherwise auth.adminSecret is required.
allowUnsecured: false

auth:
  # A secret whose key `password` is that of the super user `admin`. Enables SCRAM, ACLs and the audit log.
  adminSecret: ""
  # A secret with one key per user, whose value is the password. Applied by each install and upgrade; nothing is ever removed.
  usersSecret: ""
  # Arguments of `actorbroker acls`, applied likewise: [[allow, shop, writer, --topic, "orders*"]]
  acls: []

# A second listener for clients outside Kubernetes, with one Service per node.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # Node N advertises RELEASE-N.DOMAIN. Optional for NodePort without TLS, which then advertises the machine's address.
  domain: ""
  # The port of each load balancer.
  port: 9094
  # With NodePort, node N uses this port plus N.
  firstNodePort: 31090
  annotations: {}
  loadBalancerSourceRanges: []
  # Permits this listener without TLS or authentication.
  allowUnsecured: false

# The object store for tiered storage and tables.
bucket:
  # s3://bucket/prefix or az://container/prefix. Empty: none.
  url: ""
  endpoint: ""
  region: ""
  # A secret with access-key and secret-key, or with connection-string.
  secret: ""

# Objects for the Prometheus Operator.
prometheus:
  serviceMonitor: false
  # The alerts cover all ActorBroker clusters that a Prometheus scrapes, so enable them in one release.
  rules: false
  # Where your team reads the runbook. Each alert's runbook_url is this address with an anchor.
  runbookUrl: docs/reference/runbook.md
  # Labels by which your Prometheus selects both.
  labels: {}
  # Required with auth: a secret with `username` and `password`. The chart creates that user, with Describe on the cluster.
  basicAuthSecret: ""

# Admits only the nodes to the Akka port, which grants full access.
networkPolicy: true

# An upgrade that removes nodes fails, and removes none, if draining takes longer. Raise helm's --timeout to match.
drainTimeoutSeconds: 3600

# An upgrade is refused while the first pod of its rollout cannot be spared. True skips that check.
skipUpgradeCheck: false

# How long a deleted pod keeps serving while its stop would take a majority. It then stops anyway. 0: it never waits.
stopWaitSeconds: 3600

# Follows that wait. Covers the transfer of leaderships and the final flush, which may take a minute each.
terminationGracePeriodSeconds: 150

# Further node settings in HOCON, which override the chart's.
config: ""

clusterDomain: cluster.local
serviceAccountAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Serves the console, the HTTP API, the schema registry and the Iceberg catalog by an HTTPRoute or an Ingress. Needs auth.adminSecret.
ingress:
  enabled: false
  # Required: the host name that clients use, with HTTPS.
  host: ""
  # Required: the IP ranges of the Gateway's or controller's pods. Any client in them can claim another client's address.
  proxies: []
  # Required: a secret whose key `secret` has at least 32 random characters, with which the nodes share console sessions.
  sessionSecret: ""
  # For an HTTPRoute: the HTTPS listeners of Gateways, as in [{ name: public, namespace: gateways, sectionName: https }]
  parentRefs: []
  # For an Ingress instead: its class. One with nginx in its name gets the annotations that ingress-nginx needs.
  className: ""
  # For an Ingress: a secret with the host's certificate. Empty: the controller's own.
  tlsSecret: ""
  annotations: {}

# The ports for tracking events and OTLP, 4318 (HTTP) and 4317 (gRPC), on the Service RELEASE-ingest. With tls.secret, they use TLS.
ingest:
  enabled: false
  # The settings of each key, as in broker.ingest.write-keys: { shop-web: { topic: clicks, origins: ["https://shop.example"] } }
  writeKeys: {}
  # A host name under which port 4318 is served to the internet. It takes proxies and className from `ingress`. Empty: none.
  host: ""
  # For an HTTPRoute, as in `ingress`.
  parentRefs: []
  # For an Ingress: a secret with that host's certificate. Empty: the controller's own.
  tlsSecret: ""
  annotations: {}
