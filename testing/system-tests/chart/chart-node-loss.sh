# The chart with its default replication settings on two nodes, of which the primary's node fails. An application pod on
# the other node writes with each connection string of the chart's Secret. Sourced by chart.sh; for the local Kubernetes only.
# shellcheck disable=SC2016

connection_strings=(libpq-uri jdbc-uri pgbouncer-uri uri)

pods_on_node() { of_pods '{.metadata.name} {.spec.nodeName}' | awk -v node="$1" '$2 == node { print $1 }'; }

on_first_node() { kubectl exec "$(pods_on_node node1 | head -n 1)" -- timeout 60 "$@"; }

# replication_settings_are WANTED: synchronous_mode, fast_failover and ttl, as the store has them.
replication_settings_are() {
  expect "synchronous_mode, fast_failover and ttl" "$1" \
    "$(primary=$trial_release-0 from_agent config '"\(.synchronous_mode) \(.fast_failover) \(.ttl)"')"
}

passwords() { kubectl get secret "$trial_release" "$trial_release-app" -o 'jsonpath={range .items[*]}{.data}{end}' | grep -Eo '"[a-z-]*password":"[^"]+"'; }

# The second node is cordoned afterwards, so that all clients run on the first one.
install_on_two_nodes() {
  local before
  install_release --set application.database=shop && replication_settings_are 'quorum true 10' && before=$(passwords) &&
    kubectl cordon node2 >/dev/null && start_writer && enable_pgbouncer &&
    replication_settings_are 'quorum true 10' && expect "the passwords after an upgrade" "$before" "$(passwords)" &&
    await 120 "$trial_pods healthy pods" is_healthy && await_rule '5 true 2'
}

# The local Kubernetes has no DNS, so hostAliases resolves the names in the Secret. /tmp/KEY lists the acknowledged commits.
start_application() {
  local key variables=''
  for key in "${connection_strings[@]}"; do
    variables+="{name: ${key//-/_}, valueFrom: {secretKeyRef: {name: $trial_release-app, key: $key}}}, "
  done
  "${JAVA_HOME:+$JAVA_HOME/bin/}javac" -d "$node_dir/writer" testing/system-tests/chart/JdbcWriter.java &&
    kubectl create configmap application --from-file="$node_dir/writer" >/dev/null &&
    kubectl create -f - >/dev/null <<YAML || return 1
apiVersion: v1
kind: Pod
metadata: {name: application}
spec:
  terminationGracePeriodSeconds: 1
  hostAliases:
    - {ip: "$(service_address "$trial_release")", hostnames: [$trial_release.$chart_namespace.svc]}
    - {ip: "$(service_address "$trial_release-pgbouncer")", hostnames: [$trial_release-pgbouncer.$chart_namespace.svc]}
  volumes: [{name: source, configMap: {name: application}}]
  containers:
    - name: application
      image: "$trial_image"
      volumeMounts: [{name: source, mountPath: /source}]
      env: [$variables]
      command:
        - bash
        - -c
        - |
          write() {
            while sleep 0.2; do psql -XAtq "\$1" <<<'INSERT INTO orders VALUES (gen_random_uuid()) RETURNING id \\watch 0.1'; done |
              while read -r id; do [ -z "\$id" ] || echo "\$EPOCHREALTIME \$id"; done
          }
          until psql -Xq "\$libpq_uri" -c 'CREATE TABLE IF NOT EXISTS orders (id uuid)'; do sleep 1; done
          write "\$libpq_uri" >/tmp/libpq-uri &
          write "\$pgbouncer_uri" >/tmp/pgbouncer-uri &
          write "\$uri" >/tmp/uri &
          URI=\$jdbc_uri java -Xmx96m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "/source:\$(echo /opt/matriarch/lib/postgresql-*.jar)" \\
            JdbcWriter >/tmp/jdbc-uri
YAML
  clients_write "${connection_strings[@]}"
}

commits_of() { kubectl exec application -- cat "/tmp/$1"; }

has_committed_since() { commits_of "$1" | awk -v since="$2" 'END { exit !($1 > since) }'; }

# clients_write KEY...: waits for a new commit with each of these connection strings.
clients_write() {
  local key since=$EPOCHREALTIME
  for key; do await 120 "a commit with $key" has_committed_since "$key" "$since" || return 1; done
}

# longest_pause KEY SINCE: in seconds.
longest_pause() { commits_of "$1" | longest_gap "$2"; }

longest_gap() { awk -v since="$1" '$1 > since && $1 - before > gap { gap = $1 - before } { before = $1 } END { printf "%.1f", gap }'; }

# application_sql VARIABLE SQL: on a new connection.
application_sql() { kubectl exec application -- bash -c 'timeout 20 psql -XAtq "${!0}" -c "$1"' "$@"; }

new_connections_write() { application_sql libpq_uri 'INSERT INTO orders VALUES (gen_random_uuid())'; }

no_order_is_lost() {
  local key
  for key in "${connection_strings[@]}"; do commits_of "$key"; done | cut -d ' ' -f 2 | sort >"$trial_dir/ordered" &&
    application_sql libpq_uri 'TABLE orders' | sort >"$trial_dir/orders" && [ -s "$trial_dir/ordered" ] &&
    expect "lost commits of the application" 0 "$(comm -23 "$trial_dir"/{ordered,orders} | wc -l)"
}

lead_from() { [ "$(primary_pod)" = "$1" ] || { on_first_node matriarchctl switchover --force --candidate "$1"; [ "$(primary_pod)" = "$1" ]; }; }

# Leaves the primary and one replica on the second node. With three of five pods on it, fast failover would have no majority.
move_primary_to_second_node() {
  local from to
  while [ "$(pods_on_node node2 | wc -l)" -ne 2 ]; do
    if [ "$(pods_on_node node2 | wc -l)" -gt 2 ]; then from=node2 to=node1; else from=node1 to=node2; fi
    kubectl cordon "$from" >/dev/null && kubectl uncordon "$to" >/dev/null &&
      kubectl delete pod "$(pods_on_node "$from" | grep -vx "$(primary_pod)" | head -n 1)" --timeout=5m >/dev/null &&
      await 300 "healthy pods" is_healthy || return 1
  done
  kubectl uncordon node1 node2 >/dev/null && await 120 "a switchover" lead_from "$(pods_on_node node2 | head -n 1)" &&
    await 120 "healthy pods" is_healthy && clients_write "${connection_strings[@]}"
}

# The outage lasts for three times the ttl.
freeze_api_server() {
  local since=$EPOCHREALTIME started
  started=$(trial_sql 'SELECT pg_postmaster_start_time()') && signal_program STOP "$node_pid" kube-apiserver && sleep 30 &&
    signal_program CONT "$node_pid" kube-apiserver && await 120 "healthy pods" is_healthy && clients_write libpq-uri &&
    expect "the primary and its start" "$primary $started" "$(primary_pod) $(trial_sql 'SELECT pg_postmaster_start_time()')" &&
    paused_less_than 8 libpq-uri "$since"
}

# paused_less_than SECONDS KEY SINCE: an overloaded machine gets twice the time.
paused_less_than() {
  local limit=$1 pause
  ! is_overloaded || limit=$((2 * limit))
  pause=$(longest_pause "$2" "$3") && say "        $2: no commit for $pause s" &&
    expect "a pause of less than $limit s with $2" 1 "$((${pause%.*} < limit))"
}

service_finding_is() { [ "$(primary=$(pods_on_node node1 | head -n 1) from_agent ha/check '[.findings[].id] | index("primary-outside-service") != null | tostring')" = "$1" ]; }

select_role() { kubectl patch service "$trial_release" -p "{\"spec\": {\"selector\": {\"role\": \"$1\"}}}" >/dev/null; }

check_reports_an_empty_service() {
  service_finding_is false && select_role none && await 60 "the finding" service_finding_is true &&
    select_role primary && await 60 "the end of the finding" service_finding_is false
}

is_not_ready() { [ "$(kubectl get pod "$1" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}')" = False ]; }

# The containers keep running. The replicas' service shows when kube-proxy has been told that the node's pods are not ready.
stop_kubelet() {
  signal_program STOP "$second_node_pid" kubelet && await 180 "Kubernetes to notice the node" is_not_ready "$primary" &&
    await 30 "the replicas' service" replicas_service_avoids_second_node && sleep 3 &&
    new_connections_write && expect "the primary" "$primary" "$(primary_pod)" && service_finding_is false
}

leads_on_first_node() { pods_on_node node1 | grep -qx "$(primary_pod)"; }

# Kubernetes does the same five minutes after the node has become not ready.
evict_without_kubelet() {
  kubectl delete pod "$primary" --wait=false >/dev/null && await 90 "a switchover" leads_on_first_node &&
    await 30 "a new connection" new_connections_write
}

# The first node is cordoned, because real storage would not attach the volume to it while the second node still has it.
force_deletion_without_kubelet() {
  local other
  other=$(pods_on_node node2 | grep -vx "$primary") && await 120 "a switchover" lead_from "$other" &&
    await 30 "a new connection" new_connections_write && kubectl cordon node1 >/dev/null &&
    kubectl delete pod "$other" --force >/dev/null 2>&1 && await 90 "a failover" leads_on_first_node &&
    await 30 "a new connection" new_connections_write
}

lose_kubelet() {
  local status=0
  stop_kubelet && evict_without_kubelet && force_deletion_without_kubelet || status=1
  signal_program CONT "$second_node_pid" kubelet && return "$status"
}

# api_server_rules add|del ADDRESS: drops the packets between a pod and the API server. The pod still reaches other pods.
api_server_rules() {
  in_node ip -batch - <<IP
rule $1 pref 10 from $2 to 10.240.0.1 blackhole
rule $1 pref 10 from 10.240.0.1 to $2 blackhole
IP
}

# Neither the kubelet nor the pod learns of the deletion, so the replicas must end failsafe mode.
delete_unreachable_primary() {
  local address status=0
  address=$(of_pods '{.status.podIP}' role=primary) && signal_program STOP "$second_node_pid" kubelet && api_server_rules add "$address" &&
    kubectl cordon node1 >/dev/null && kubectl delete pod "$primary" --force >/dev/null 2>&1 &&
    await 90 "a failover" leads_on_first_node && await 30 "a new connection" new_connections_write || status=1
  api_server_rules del "$address" && signal_program CONT "$second_node_pid" kubelet && return "$status"
}

replicas_service_avoids_second_node() {
  local nodes
  nodes=$(kubectl get endpointslices -l "kubernetes.io/service-name=$trial_release-replicas" \
    -o 'jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].nodeName}') && [[ $nodes == *node1* && $nodes != *node2* ]]
}

# The pause with libpq-uri must be shorter than any failover that waits for the ttl. The client with uri keeps hanging, as
# docs/kubernetes.md says, so only a new connection is tried with that string. The repair is the one on that page.
lose_power() {
  local since began dead limit=10
  mapfile -t dead < <(pods_on_node node2)
  await 180 "fast failover" all_replicas_vote && since=$EPOCHREALTIME began=$SECONDS && cut_power_of_second_node || return 1
  ! is_overloaded || limit=20
  await "$limit" "the replicas' service to drop the dead pods" replicas_service_avoids_second_node &&
    say "        the replicas' service: without the dead pods after $((SECONDS - began)) s" &&
    clients_write libpq-uri pgbouncer-uri jdbc-uri && replicas_answer && application_sql uri 'TABLE orders LIMIT 0' && print_rows "$since" &&
    paused_less_than 8 libpq-uri "$since" && paused_less_than 30 pgbouncer-uri "$since" && paused_less_than 75 jdbc-uri "$since" &&
    kubectl cordon node2 >/dev/null && kubectl delete pod "${dead[@]}" --force >/dev/null 2>&1
}

# print_rows SINCE: the pause with each connection string, for ./verify --figures interfaces. A client without a commit
# later than 10 s after the fault still hangs. The present time then counts as its next commit, which gives a lower bound.
print_rows() {
  local key peer pause input
  peer=$(longest_pause libpq-uri "$1") || return 1
  for key in pgbouncer-uri jdbc-uri uri; do
    input="$trial_pods pods"
    pause=$(longest_pause "$key" "$1") || return 1
    if ! has_committed_since "$key" "$((${1%.*} + 10))"; then
      input+="; the client still hung after this time"
      pause=$({ commits_of "$key" && say "$EPOCHREALTIME"; } | longest_gap "$1") || return 1
    fi
    printf 'row\t%s\t%s\ts\t%s\t%s\t%s\n' "The chart's \`$key\`, when a node loses power" "$input" "$pause" '`libpq-uri`' "$peer"
  done
}

# install_names_the_store HELM-ARGUMENT...: sets removal to the command that the failed install prints.
install_names_the_store() {
  ! install_release "$@" >/dev/null && removal=$(grep -Eo -m 1 'delete configmap -l [^ "]+' "$trial_dir/helm.log") && return
  cat "$trial_dir/helm.log"
  return 1
}

# Helm refuses the first install, which has no claims. The job refuses the second one, whose volumes are empty directories.
reinstall_without_volumes() {
  local removal
  trial_pods=2
  kubectl delete pod writer application >/dev/null && uninstall_release && kubectl delete pvc --all >/dev/null &&
    install_names_the_store --wait && install_names_the_store --set persistence.enabled=false &&
    kubectl get configmap "$trial_release-config" >/dev/null && uninstall_release || return 1
  # shellcheck disable=SC2086 # the command has several words
  kubectl $removal >/dev/null && install_release --set synchronous.enabled=false && replication_settings_are 'false null 10'
}

# Only the loss of power, for its timings.
trial_of_power_loss() {
  trial_values=$trial_common_values
  trial_step "a second node joins" add_second_node "$trial_dir" "$trial_image" &&
    trial_step "the default install" install_on_two_nodes &&
    trial_step "an application writes with each connection string of its Secret" start_application &&
    trial_step "the primary moves to the second node" move_primary_to_second_node &&
    under_writes "the primary's node loses power" lose_power &&
    trial_step "no commit of the application is lost" no_order_is_lost
}

trial_of_node_loss() {
  trial_values=$trial_common_values
  trial_step "a second node joins" add_second_node "$trial_dir" "$trial_image" &&
    trial_step "the default install has the majority rule and fast failover, and an upgrade keeps that" install_on_two_nodes &&
    trial_step "an application writes with each connection string of its Secret" start_application &&
    trial_step "check reports a primary that its service does not reach" check_reports_an_empty_service &&
    trial_step "the primary moves to the second node" move_primary_to_second_node &&
    under_writes "the API server is frozen for 30 s" freeze_api_server &&
    under_writes "the primary's kubelet stops; pods are deleted" lose_kubelet &&
    trial_step "the primary moves to the second node again" move_primary_to_second_node &&
    under_writes "the primary's pod is deleted, and is not told" delete_unreachable_primary &&
    trial_step "the primary moves to the second node a third time" move_primary_to_second_node &&
    under_writes "the primary's node loses power" lose_power &&
    trial_step "no commit of the application is lost" no_order_is_lost &&
    trial_step "an install without the volumes fails, and names the objects to delete" reinstall_without_volumes
}
