# Values for taking over a cluster with Spilo's usual layout; compare each with your StatefulSet.
#
# 1. Take a backup. Make sure that no operator manages the cluster any longer.
# 2. Give the image the cluster's major version, locales and extensions. Spilo preloads libraries and names scripts,
#    certificates and a log folder that this image lacks: remove those settings first. Another C library may sort text
#    differently, and text indexes then need REINDEX.
# 3. Put labels, paths and users into a copy of this file, and the present passwords into its Secret. The chart's
#    dynamicConfiguration will be applied over the cluster's.
# 4. Name the release as the cluster and its StatefulSet are named (Helm 3.17 or newer):
#
#      kubectl delete statefulset old --cascade=orphan
#      helm install old deploy/helm/matriarch --take-ownership --timeout 30m -f from-spilo.yaml --set replicaCount=3
store:
  useEndpoints: true
  labels: {application: spilo}
  scopeLabel: cluster-name
  roleLabel: spilo-role
  primaryLabelValue: master
persistence:
  name: pgdata
  mountPath: /home/postgres/pgdata
  dataDirectory: pgroot/data
auth:
  existingSecret: passwords # made by you from the cluster's present passwords
  replicationUser: standby
podSecurityContext: {runAsUser: 101, runAsGroup: 103, fsGroup: 103}
localConfiguration:
  postgresql: # md5 takes passwords of both kinds
    pg_hba: [local all all trust, local replication all trust, host all all all md5, host replication all all md5]
