# The chart's values and their defaults. docs/kubernetes.md has the procedures.

image:
  # Required, such as registry.example.com/lockstep/kafka. No public registry has the image.
  repository: ""
  tag: "" # empty: the chart's version
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

# The NAME of the objects below. Empty: the release's name. Set it if this chart is a dependency,
# because the application's Service and pods may have that name, too. Do not change it later:
# another name is another cluster, with empty volumes.
fullnameOverride: ""

# The value "enabled" is free for the condition of a chart that depends on this one. It has no
# default, which would override that chart's tags.

# Empty: derived from the namespace and NAME. It cannot change later.
clusterId: ""

# The pods NAME-0, NAME-1 and so on. The ordinal of a pod is its node id.
brokers:
  # A lower count deletes the pods with the highest ids, even if they have replicas. Their volumes
  # stay. "helm upgrade" rejects that unless decommissioned lists them. Argo CD, "helm template",
  # "helm rollback" and "kubectl scale" DO NOT, unless admissionPolicy is true.
  count: 3
  # The ids that "lockstep-admin decommission" has emptied. Nothing verifies that they are empty.
  decommissioned: []
  # Makes the API server reject such a count, whichever tool sends it. Needs Kubernetes 1.30, and
  # the permission to create a ValidatingAdmissionPolicy and its binding, which have no namespace.
  admissionPolicy: false
  storage:
    size: 10Gi # an upgrade alone cannot change it: see "Enlarge the volumes"
    className: "" # empty: the default storage class
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  nodeSelector: {}
  tolerations: []
  affinity: {}

# Neither count nor separate can change later.
controllers:
  count: 3
  # false: the first brokers are also the controllers, and the values below have no effect.
  # true: the pods NAME-controller-0 and so on are, with node ids from 1000.
  separate: false
  storage:
    size: 5Gi
    className: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  nodeSelector: {}
  tolerations: []
  affinity: {}

# Keys of server.properties for all nodes. They go into a ConfigMap, so pass secrets in extraEnv.
# Topics get as many replicas as there are brokers, at most three, and a write needs two of them.
config: {}

# Each broker needs a machine of its own, and so does each separate controller. With false they may
# share one, whose disk can then have all replicas of a record.
onePodPerMachine: true

racks:
  # Spreads the pods evenly over the zones, and makes each broker's zone its broker.rack.
  # Needs Kubernetes 1.35, or 1.34 with the feature gate PodTopologyLabelsAdmission.
  fromZones: false

# The longest time that a stopping pod waits for /healthz/restart-safe.
safeRestartTimeoutSeconds: 200

# Lets evictions take one broker and one separate controller at a time.
disruptionBudget: true

# The pods mount their volumes, but run no node and are not ready. "lockstep-restore" needs that.
maintenance: false

# Limits the connections to the nodes. The nodes still reach each other, anyone reaches the external
# listener, and outgoing connections are not limited. Each list is the "from" of a NetworkPolicy,
# except that an empty list admits nothing.
networkPolicy:
  enabled: true
  clients: [{podSelector: {}}] # port 9092; the default is all pods of this namespace
  metrics: [{podSelector: {}}] # port 9094, which names topics and groups without authentication
  standbys: [] # of this cluster: port 9092, and 9093 for --credentials

# TLS on all listeners. Set one of secret and certManager.issuer.
tls:
  # A Secret with tls.key, tls.crt and ca.crt. The certificate needs these names:
  #   NAME.NAMESPACE.svc
  #   *.NAME-nodes.NAMESPACE.svc
  #   *.NAME-controller-nodes.NAMESPACE.svc, with separate controllers
  #   external.host of each broker
  secret: ""
  certManager:
    issuer: "" # it must provide ca.crt, as a CA issuer does
    kind: Issuer
    group: cert-manager.io

# SCRAM-SHA-512 for clients. Needs TLS.
auth:
  # A Secret with user names as keys and passwords as values. The key "node" is required: nodes
  # authenticate to each other with it. A password has no blank, comma, quote or backslash.
  usersSecret: ""
  acls: true # false: every user may do everything
  superUsers: [admin]

# A listener for clients outside Kubernetes, with the Service NAME-ID-external for each broker.
external:
  # The name under which clients reach a broker, such as "kafka-{id}.example.com". Empty: none.
  host: ""
  # With NodePort, a broker has the port firstNodePort plus its id, and host needs no {id}.
  type: LoadBalancer
  port: 9095
  firstNodePort: 30092
  annotations: {} # of the Services; {id} is replaced in the values
  sourceRanges: [] # CIDRs that a load balancer admits; empty: all
  allowUnauthenticated: false

# An S3 bucket for topics with remote.storage.enable=true.
tieredStorage:
  bucket: "" # empty: none
  region: ""
  endpoint: "" # empty: AWS
  pathStyle: false
  prefix: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Empty: the pod's role.
  credentialsSecret: ""

# Makes a new release a standby of another cluster. It serves no clients until it is promoted.
standby:
  bootstrapServers: "" # brokers of the source, as HOST:PORT,... Empty: no standby
  # A Secret whose key client.properties has the TLS and SASL settings for the source. All its keys
  # are files in /etc/lockstep/source.
  clientSecret: ""
  extraArgs: [] # of "lockstepd standby follow", such as --skip-remote

monitoring:
  serviceMonitor: false # needs the Prometheus operator
  rules: false # the alerts and recording rules; needs serviceMonitor
  labels: {} # by which Prometheus selects both
  dashboard: false # a ConfigMap for Grafana's sidecar
  dashboardLabels: {grafana_dashboard: "1"}

# For all nodes.
serviceAccountName: ""
priorityClassName: ""
podAnnotations: {}
podLabels: {}
# true leaves out the ids of podSecurityContext that are 1000, so that OpenShift assigns them.
# auto: true if the cluster has the API security.openshift.io/v1, which "helm template" cannot see.
openShift: auto
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
