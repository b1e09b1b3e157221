# docs/kubernetes.md describes how to install and operate the chart.
#
# A key that you set to null gets the default shown here. The exceptions are the maps that the chart passes on to
# Kubernetes or to the agent, such as resources and dynamicConfiguration: null removes their defaults.

# The chart itself ignores this key. A parent chart can use it as the condition of its dependency.
enabled: true
# The number of pods, including the primary.
replicaCount: 5
# The name of the cluster and of the primary's service. The default is the release name, also when the chart is a dependency.
fullnameOverride: ""

# The image that you have built from deploy/image.
image:
  registry: ""
  repository: matriarch
  tag: "" # The default is the chart's appVersion.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
# The major version of PostgreSQL, such as 18. If it is higher than the version that the cluster runs, helm upgrade
# starts a major upgrade, which needs an image with both versions.
# By default, a new cluster uses the newest version in the image, and an existing cluster keeps its version.
majorVersion: null

auth:
  # A Secret with the keys superuser-password, replication-password and restapi-password. Without it, the chart generates
  # the passwords. Argo CD and helm template require it, because they cannot read generated passwords back.
  existingSecret: ""
  superuser: postgres
  replicationUser: replicator
  restapiUser: operator

# Creates a database, a role that owns it, and the Secret NAME-app with connection strings.
# The chart never drops the database or the role.
application:
  database: ""
  owner: "" # The default is the name of the database.
  # A Secret with the key password. If it is set, the chart does not create NAME-app.
  existingSecret: ""
  # The socketTimeout in the Secret's jdbc-uri, in seconds. It frees a JDBC client from a dead node, but it also ends any
  # statement that returns nothing for that long. 0 disables it.
  # By default, a new Secret gets 30, and an existing Secret keeps the timeout that it has, if any.
  jdbcSocketTimeout: null

synchronous:
  # auto: a new cluster gets the majority rule, and an existing cluster keeps its mode. Under that rule, a commit waits
  #   for a majority of three or more pods. A new cluster with quorum or strict gets that mode instead of the rule.
  # true: commits wait for a standby while one is available, so a failover loses no commit that a standby has confirmed.
  # false: replication is asynchronous, and a failover can lose the last commits.
  enabled: auto
  # A commit waits for any nodeCount of the standbys, instead of specific ones. Implies synchronous replication.
  quorum: false
  # Commits keep waiting when no standby is available. Implies synchronous replication.
  strict: false
  # The number of standbys that must confirm a commit. A number above 1 replaces the one that the majority rule derives.
  nodeCount: 1

# Fast failover replaces the primary of a dead node within a few seconds, instead of after the ttl.
# true or false: every upgrade applies the value.
# auto: enabled in a cluster that is created with synchronous replication, until an upgrade makes the cluster asynchronous.
fastFailover: auto

# The cluster-wide settings of docs/configuration.md. Every upgrade applies them to the running cluster.
#
# ttl, loop_wait, retry_timeout: A new cluster gets 10, 2 and 3 seconds. A cluster that has 20, 5 and 7 keeps those.
#   If you set one of the three keys, or disable failsafe_mode, the defaults are 20, 5 and 7.
# postgresql.parameters.shared_buffers: The default is a quarter of resources.limits.memory.
# postgresql.parameters.max_slot_wal_keep_size: Limits the WAL that is kept for a lost replica. The default is a quarter
#   of persistence.size, or half of persistence.wal.size, and at most 16GB. If that is below 1GB, it is max_wal_size too.
#   A cluster that has 4GB keeps that limit, unless the volume is 4Gi or smaller.
# postgresql.pg_hba: Replaces the rules of the image. The chart adds rules for local connections and for replication if
#   yours have none. With tls.enabled, the chart ignores your rules if one of them admits a remote client without TLS.
dynamicConfiguration:
  failsafe_mode: true # The primary keeps running during an outage of the Kubernetes API server.
  postgresql:
    use_pg_rewind: true
    parameters:
      password_encryption: scram-sha-256
# Settings that are merged into the configuration file of every agent, such as log. A change replaces the pods.
localConfiguration: {}

# How the agents keep the cluster's state in Kubernetes. These values cannot be changed for a running cluster.
store:
  useEndpoints: false # Use Endpoints objects instead of ConfigMaps.
  labels: {} # The default is application: matriarch.
  scopeLabel: cluster-name
  roleLabel: role
  primaryLabelValue: primary

persistence:
  enabled: true
  size: 8Gi
  storageClass: ""
  name: data
  mountPath: /var/lib/postgresql
  dataDirectory: data # Relative to mountPath.
  # A size, such as 8Gi, gives the WAL a separate volume. An upgrade cannot add or remove this volume.
  wal: {size: "", storageClass: ""}

service:
  primary: &service
    type: ClusterIP
    port: 5432
    nodePort: 0 # With 0, Kubernetes chooses the port.
    annotations: {}
    spec: {} # Further fields of the Service, such as clusterIP, loadBalancerSourceRanges or ipFamilyPolicy.
  replica: *service
  pgbouncer: *service

# Runs PgBouncer in transaction mode behind the service NAME-pgbouncer. During a switchover, its clients wait and see no error.
# Every role with a SCRAM password can log in, because PgBouncer looks the password up as the superuser. The rules of pg_hba
# see the address of the PgBouncer pod, not the address of the client.
# A new image, a change of the values below, or a node drain replaces a PgBouncer pod, and its clients must reconnect.
# PgBouncer resets the session after each transaction, so connect pg_dump and migration tools to the service NAME instead.
# PgBouncer before 1.22, as in Debian 12, keeps no prepared statements in this mode. Set prepareThreshold=0 in JDBC clients.
pgbouncer:
  enabled: false
  # Each pod opens up to 20 server connections for each pair of role and database, as long as the server has free ones.
  replicaCount: 2
  settings: {} # Settings of pgbouncer.ini, such as default_pool_size: 40.
  databases: {} # Settings for each database, such as shop: {pool_size: 30}. By default, all databases are served.
  podAnnotations: {} # After a change of the superuser's password, change an annotation to replace the pods.
  resources: {}
  followerResources: {} # For the container that points PgBouncer at the primary. Allow it 192Mi of memory.

# Your own certificate for PostgreSQL and PgBouncer. When it is enabled, both refuse remote connections without TLS.
# Otherwise PostgreSQL offers TLS with certificates of the cluster's own CA, which is in the Secret NAME-ca.
tls:
  enabled: false
  existingSecret: "" # A Secret with the keys tls.crt and tls.key.
  issuerRef: {} # Alternatively, the name and kind of a cert-manager issuer.
  extraDnsNames: []

# Backups and WAL archiving with pgBackRest. It runs in the PostgreSQL container, and shares that container's resources.
backup:
  enabled: false
  s3: {bucket: "", endpoint: "", region: ""}
  # A Secret whose key secret.conf has three lines: [global], repo1-s3-key=... and repo1-s3-key-secret=...
  existingSecret: ""
  fullEveryHours: 168
  incrementalEveryHours: 24
  drillEveryHours: 0 # The interval of restore tests, which need room for a second copy of the data. 0 disables them.
  keepFull: 2 # The number of full backups to keep.
  options: {} # Further pgBackRest options, such as repo1-s3-uri-style: path. A list repeats the option for each item.
# Creates a new cluster from the repository that the section backup describes.
restore:
  from: "" # The name of the cluster that was backed up.
  targetTime: "" # For point-in-time recovery, such as 2026-01-31 12:00:00+00. The default is the end of the archive.
  newOwner: "" # Set it to NAMESPACE/NAME of this cluster if the cluster replaces the original and continues its backups.

# The job that runs after every install, upgrade and rollback.
rollout:
  check: true # With false, the job stores dynamicConfiguration even if the members reject it.
  replacePods: true # With false, you delete outdated pods yourself.
  deadlineSeconds: 3600
  podAnnotations: {}
  resources: {} # A memory limit below 192Mi is raised to 192Mi.
terminationGracePeriodSeconds: 300
readinessMaxLag: 16MB # A replica with more lag is removed from the replicas' service.

pdb: {create: true}
rbac: {create: true}
serviceAccount:
  create: true
  name: ""
  # The service account of the job. The default is NAME-rollout. If serviceAccount.create is false and rbac.create is true,
  # the job uses the same account as the pods.
  rolloutName: ""
  annotations: {}
serviceMonitor: {enabled: false, interval: 30s, labels: {}}
prometheusRule: {enabled: false, labels: {}} # Alerts on the metrics that serviceMonitor collects.
networkPolicy:
  enabled: false
  clients: [] # The peers that may connect to PostgreSQL. The default is all.
  operators: [] # The peers that may reach the REST API and the metrics, in addition to the cluster's own pods.

resources:
  requests: {cpu: 100m, memory: 1Gi}
  limits: {memory: 1Gi}
podSecurityContext: # On OpenShift, the chart omits runAsUser, runAsGroup and fsGroup.
  runAsNonRoot: true
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
containerSecurityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}

affinity: {} # By default, the scheduler prefers a different node for each pod.
topologySpreadConstraints: [] # By default, the scheduler prefers to spread the pods evenly over the zones.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
extraEnvVars: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []
