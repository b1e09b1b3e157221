# The longer trial of the chart: the procedures of docs/kubernetes.md. Sourced by chart.sh; for the local Kubernetes only.

scale_to() { trial_pods=$1 && upgrade_release --set "replicaCount=$1"; }

switch_over_to() {
  kubectl exec "$1" -- matriarchctl switchover --force --candidate "$1"
  [ "$(primary_pod)" = "$1" ]
}

has_no_pods() { [ -z "$(of_pods '{.metadata.name}')" ]; }

uninstall_release() { helm uninstall "$trial_release" >/dev/null && await 300 "the end of the pods" has_no_pods; }

reinstall() { uninstall_release && install_release "$@"; }

drain_primary() {
  kubectl drain node1 --pod-selector role=primary --delete-emptydir-data --timeout=5m >/dev/null &&
    kubectl uncordon node1 >/dev/null && await 60 "another primary" another_primary "$primary"
}

# MinIO runs on the node and ends with it. It shows the API server's certificate, which every pod can verify.
start_s3() {
  local password
  ensure_neighbour "$trial_dir/minio.log" MinIO usable_minio fetch_minio
  usable_minio || { say "no MinIO in $cache/minio/bin: install micromamba, with which it is fetched"; return 1; }
  password=$(openssl rand -hex 16) &&
    install -D "$node_dir/api.crt" "$node_dir/s3/public.crt" && cp "$node_dir/api.key" "$node_dir/s3/private.key" &&
    in_node mkdir -p /var/lib/s3/backups || return 1
  HOME=$node_dir MINIO_ROOT_USER=trial MINIO_ROOT_PASSWORD=$password MINIO_UPDATE=off MINIO_BROWSER=off \
    in_node "$cache/minio/bin/minio" server --certs-dir "$node_dir/s3" --address 10.240.0.1:443 /var/lib/s3 >>"$trial_dir/minio.log" 2>&1 &
  cat >"$trial_dir/repository.yaml" <<'YAML'
backup:
  s3: {bucket: backups, endpoint: 10.240.0.1, region: local}
  existingSecret: s3
  options: {repo1-s3-uri-style: path, repo1-storage-ca-file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
YAML
  printf '[global]\nrepo1-s3-key=trial\nrepo1-s3-key-secret=%s\n' "$password" |
    kubectl create secret generic s3 --from-file=secret.conf=/dev/stdin >/dev/null &&
    await 60 "MinIO; see $trial_dir/minio.log" grep API: "$trial_dir/minio.log"
}

has_backup() { kubectl exec "$trial_release-0" -- pgbackrest "--stanza=$trial_release" info | grep 'full backup'; }

# issue_certificate NAME: into the Secret tls.
issue_certificate() {
  openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=$1" -keyout "$node_dir/tls.key" -out "$node_dir/tls.crt" 2>/dev/null &&
    kubectl create secret tls tls --key "$node_dir/tls.key" --cert "$node_dir/tls.crt" --dry-run=client -o yaml | kubectl apply -f - >/dev/null
}

switch_on_tls_and_backup() {
  issue_certificate db && start_s3 &&
    upgrade_release -f "$trial_dir/repository.yaml" --set backup.enabled=true,tls.enabled=true,tls.existingSecret=tls &&
    expect TLS t "$(trial_sql 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()')" && await 300 "a backup" has_backup
}

# Patroni 4.1 with Spilo's labels, paths and users, on Endpoints. It runs on this machine's Python, whose libexpat the image lacks.
start_patroni() {
  local python expat folder mounts='' volumes='' number=0
  python=$(realpath /usr/bin/python3)
  expat=$(ldd "$python" | awk '/libexpat/ { print $3 }')
  for folder in /usr/bin/python3 /usr/lib/python3 "/usr/lib/${python##*/}" ${expat:+"$expat"} "$cache/patroni-4.1" "$patroni_libraries"; do
    number=$((number + 1))
    mounts+="{name: host$number, mountPath: '$folder', readOnly: true}, " volumes+="{name: host$number, hostPath: {path: '$folder'}}, "
  done
  kubectl create secret generic old --from-literal={superuser,replication,restapi}-password=trial >/dev/null &&
    kubectl create serviceaccount patroni >/dev/null &&
    kubectl create role patroni --verb=get,list,watch,create,patch --resource=pods,endpoints,services >/dev/null &&
    kubectl create rolebinding patroni --role=patroni "--serviceaccount=$chart_namespace:patroni" >/dev/null &&
    kubectl create -f - >/dev/null <<YAML || return 1
apiVersion: v1
kind: Service
metadata: {name: old}
spec: {ports: [{name: postgresql, port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: old}
spec:
  replicas: 3
  serviceName: old
  selector: {matchLabels: {application: spilo, cluster-name: old}}
  volumeClaimTemplates: [{metadata: {name: pgdata}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
  template:
    metadata: {labels: {application: spilo, cluster-name: old}}
    spec:
      serviceAccountName: patroni
      securityContext: {runAsUser: 101, runAsGroup: 103, fsGroup: 103}
      volumes: [$volumes]
      containers:
        - name: postgres
          image: $trial_image
          args: ["$cache/patroni-4.1/bin/patroni"]
          volumeMounts: [$mounts {name: pgdata, mountPath: /home/postgres/pgdata}]
          env:
            - {name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - name: PATRONI_CONFIGURATION
              value: |
                scope: old
                name: \$(NAME)
                kubernetes: {namespace: $chart_namespace, labels: {application: spilo}, use_endpoints: true, pod_ip: \$(IP),
                  ports: [{name: postgresql, port: 5432}], role_label: spilo-role, leader_label_value: master, tmp_role_label: role}
                restapi: {listen: "0.0.0.0:8008", connect_address: "\$(IP):8008"}
                bootstrap: {dcs: {synchronous_mode: true, loop_wait: 2}}
                postgresql:
                  listen: 0.0.0.0:5432
                  connect_address: \$(IP):5432
                  data_dir: /home/postgres/pgdata/pgroot/data
                  basebackup: {checkpoint: fast}
                  parameters: {unix_socket_directories: /tmp}
                  pg_hba: [host all all all md5, host replication all all md5]
                  authentication: {superuser: {username: postgres, password: trial}, replication: {username: standby, password: trial}}
YAML
  start_writer && await 240 "Patroni's cluster" is_healthy
}

move_in() {
  kubectl delete statefulset old --cascade=orphan >/dev/null &&
    install_release --take-ownership -f deploy/helm/from-spilo.yaml \
      --set auth.existingSecret=old,podSecurityContext.runAsUser=101,localConfiguration.kubernetes.tmp_role_label=role &&
    was_replaced_last "$primary" && expect "the pod with Spilo's label" "$(primary_pod)" "$(of_pods '{.metadata.name}' spilo-role=master)"
}

trial_of_moving_in() {
  trial_release=old trial_pods=3
  ensure_neighbour "$trial_dir/patroni.log" "Patroni 4.1" "usable_patroni 4.1" "fetch_patroni forky 4.1" &&
    trial_step "Patroni makes a cluster" start_patroni && under_writes "the chart takes Patroni's cluster over" move_in
}

trial_of_operations() {
  trial_pods=3 trial_values+=,synchronous.quorum=true
  trial_step "helm install with a quorum" install_and_write &&
    under_writes "scaling to 7" scale_to 7 &&
    under_writes "a switchover to the newest pod" await 120 "a switchover" switch_over_to "$trial_release-6" && writes_hardly_stopped 15 &&
    under_writes "scaling to 3 removes the primary" scale_to 3 && writes_hardly_stopped &&
    under_writes "an upgrade right after that" upgrade_image && writes_hardly_stopped 5 &&
    under_writes "the primary is drained from its node" drain_primary &&
    trial_of_pgbouncer &&
    under_writes "uninstall, and install again" reinstall --set "service.primary.spec.clusterIP=$(service_address "$trial_release")" &&
    under_writes "an upgrade switches TLS and backup to S3 on" switch_on_tls_and_backup &&
    uninstall_release && kubectl delete pod writer >/dev/null &&
    trial_of_moving_in
}

rule_is() {
  expect "members that count, strict mode and confirmations" "$1" "$(primary=$trial_release-0 from_agent config \
    '"\([.majority.members[]? | select(.)] | length) \(.synchronous_mode_strict) \(.synchronous_node_count)"')"
}

# await_rule WANTED: the number of members that count, synchronous_mode_strict and synchronous_node_count.
await_rule() { await 60 "the majority rule" rule_is "$1" || rule_is "$1"; }

# No job runs after this, so the pods themselves must tell the leader.
scale_by_hand() { trial_pods=$1 && kubectl scale statefulset "$trial_release" "--replicas=$1" >/dev/null; }

# The strict mode of five pods would leave the job no replica that it may replace.
scale_down_and_replace_pods() {
  await 120 "a switchover" switch_over_to "$trial_release-4" && trial_pods=2 &&
    upgrade_release --set replicaCount=2 --set-string podAnnotations.scaled=yes && await_rule '0 null null'
}

stop_and_start_all_pods() { scale_by_hand 0 && await 300 "the end of the pods" has_no_pods && scale_by_hand 3; }

trial_of_scaling() {
  trial_pods=3 trial_values=$trial_common_values
  trial_step "helm install with the default mode" install_and_write && trial_step "three pods count" await_rule '3 true null' &&
    under_writes "scaling to 5" scale_to 5 && trial_step "five pods count" await_rule '5 true 2' &&
    under_writes "scaling to 2 removes the primary, with new pods" scale_down_and_replace_pods &&
    under_writes "scaling to 3" scale_to 3 && trial_step "three pods count again" await_rule '3 true null' &&
    under_writes "scaling to 0 and back" stop_and_start_all_pods && trial_step "three pods still count" rule_is '3 true null' &&
    trial_synchronous='' under_writes "kubectl scales to 1" scale_by_hand 1 && writes_hardly_stopped 15 &&
    trial_step "a single pod commits alone" rule_is '0 null null'
}

# Stores the dynamic configuration that chart 0.2.0 stored by default.
install_former_defaults() {
  install_and_write --set application.database=shop,synchronous.enabled=false \
    --set dynamicConfiguration.ttl=20,dynamicConfiguration.loop_wait=5,dynamicConfiguration.retry_timeout=7 \
    --set dynamicConfiguration.postgresql.parameters.max_slot_wal_keep_size=4GB &&
    ctl edit-config --force -q -s synchronous_mode=null && await 30 "no mode" replication_settings_are 'null null 20'
}

# Without --reuse-values, so that the defaults of today's chart apply.
upgrade_from_former_defaults() {
  local before
  before=$(passwords && application_secret jdbc-uri) &&
    helm_quietly upgrade "$trial_release" "$trial_dir"/matriarch-*.tgz --timeout 10m --set "$trial_values,application.database=shop" \
      --set-string "image.repository=${trial_image%:*},image.tag=${trial_image##*:}" &&
    replication_settings_are 'null null 20' &&
    expect max_slot_wal_keep_size 4GB "$(trial_sql 'SHOW max_slot_wal_keep_size')" &&
    expect "the passwords and the JDBC URL" "$before" "$(passwords && application_secret jdbc-uri)"
}

start_asynchronous_cluster() {
  trial_values=$trial_common_values trial_synchronous=f
  trial_step "a cluster is installed with the defaults of chart 0.2.0" install_former_defaults &&
    under_writes "an upgrade keeps its mode and its passwords" upgrade_from_former_defaults &&
    under_writes "asynchronous: an upgrade replaces all pods" upgrade_image
}

trial_of_hand_overs() {
  start_asynchronous_cluster &&
    under_writes "asynchronous: the primary's pod is deleted" delete_primary && writes_hardly_stopped &&
    under_writes "asynchronous: the primary is drained" drain_primary
}
