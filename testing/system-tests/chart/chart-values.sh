# What helm makes of the chart's values, without a cluster. Sourced by chart.sh.
# shellcheck disable=SC2030,SC2031 # one check changes $chart for its own subshell only

# Every optional object that needs no other software in the cluster.
chart_options=store.useEndpoints=true,networkPolicy.enabled=true,tls.enabled=true,tls.existingSecret=tls
chart_options+=,backup.enabled=true,backup.s3.bucket=b,backup.s3.endpoint=s3.example,backup.s3.region=r,backup.existingSecret=s3
chart_options+=,pgbouncer.enabled=true,restore.from=old,service.primary.type=LoadBalancer,service.primary.spec.externalTrafficPolicy=Local
chart_options+=,application.database=shop,persistence.wal.size=1Gi,majorVersion=18

# Without a cluster, the chart requires the user's own Secrets.
own_secret=auth.existingSecret=passwords
own_secret_yaml='auth: {existingSecret: passwords}'

# chart_does ACTION WANTED-STATUS TEXT HELM-ARGUMENT...
chart_does() {
  local action=$1 wanted=$2 text=$3 output status=0
  shift 3
  output=$(helm_without_cluster "$action" "$chart" --set "$own_secret" "$@" 2>&1) || status=$?
  [[ $status -ne $wanted || $output != *"$text"* ]] || return 0
  say "helm $action $*: expected exit code $wanted and '$text', got $status and: $(tail -n 5 <<<"$output")"
  return 1
}

# fast_failover_is WANTED VALUES: its value for a new cluster, and then the one that upgrades apply.
fast_failover_is() {
  expect "fast_failover with $2" "$1" \
    "$(helm_without_cluster template "$chart" --set "$own_secret,$2" | sed -n 's/.*fast_failover[\\":]*\([a-z]*\).*/\1/p' | paste -s -d ' ')"
}

chart_takes_good_values() {
  chart_does lint 0 '0 chart(s) failed' --strict &&
    fast_failover_is '' synchronous.enabled=false && fast_failover_is true replicaCount=3 && fast_failover_is true synchronous.enabled=true &&
    fast_failover_is 'true true' fastFailover=true && fast_failover_is 'false false' synchronous.enabled=true,fastFailover=false &&
    [[ $(helm_without_cluster template "$chart" --set "$own_secret,synchronous.enabled=true") != *synchronous_mode_strict* ]] &&
    chart_does lint 0 '0 chart(s) failed' --strict --set "$chart_options" &&
    expect "mentions of prefer_remote, which only a new cluster reads" 1 \
      "$(helm_without_cluster template "$chart" --set "$own_secret,synchronous.enabled=true" | grep -c prefer_remote)" &&
    chart_does template 0 '"backup":{"full":"168h","incremental":"1000d"}' --set "$chart_options,application.existingSecret=app,backup.incrementalEveryHours=24000" &&
    chart_does template 0 policy/v1beta1 --kube-version 1.20.2 &&
    chart_does template 0 '"shared_buffers":"384MB"' --set resources.limits.memory=1.5Gi &&
    chart_does template 0 'kind: Certificate' --set tls.enabled=true,tls.issuerRef.name=ca &&
    chart_does template 0 'kind: ServiceMonitor' --set serviceMonitor.enabled=true,persistence.enabled=false &&
    chart_does template 0 'annotations: {"helm.sh/resource-policy":"keep"}' --set store.useEndpoints=true &&
    chart_does template 0 endpoints/restricted --set store.useEndpoints=true --api-versions security.openshift.io/v1
}

chart_names_bad_values() {
  local named values
  while read -r named values; do chart_does template 1 "$named" --set "$values" || return 1; done <<'TEXT'
replicaCuont replicaCuont=3
enabeld synchronous.enabeld=true
replicaCount replicaCount=0
fastFailover fastFailover=sometimes
size persistence.size=8GB
majorVersion majorVersion=18.1
persistence.wal persistence.wal.storageClass=fast
application.database application.owner=shop
application.owner application.database=postgres
fullnameOverride fullnameOverride=My.DB
synchronous.enabled synchronous.enabled=false,synchronous.quorum=true
jdbcSocketTimeout application.jdbcSocketTimeout=-1
synchronous.strict synchronous.enabled=true,synchronous.strict=true,replicaCount=1
tls.existingSecret tls.enabled=true
pgbouncer.settings.listen_port pgbouncer.enabled=true,pgbouncer.settings.listen_port=1
password pgbouncer.databases.shop.password=x
backup.existingSecret backup.options.repo1-cipher-pass=x
auth.existingSecret localConfiguration.restapi.authentication.password=x
extraEnvVars dynamicConfiguration.postgresql.parameters.archive_command=AWS_SECRET_ACCESS_KEY=x wal-g wal-push %p
extraEnvVars localConfiguration.postgresql.recovery_conf.restore_command=curl -u backup:x https://archive.invalid/%f
backup.s3.bucket restore.from=old
service.primary.nodePort service.primary.nodePort=30432
backup.options.recovery-option backup.enabled=true,backup.options.repo1-type=posix,backup.options.recovery-option.a=b
restore.newOwner= restore.from=db,fullnameOverride=db,backup.enabled=true,backup.options.repo1-type=posix,restore.newOwner=other/db
restore.from restore.targetTime=2026-01-31 12:00:00+00
TEXT
}

# render VALUES HELM-ARGUMENT...
render() { say "$1" | helm_without_cluster template db "$chart" -f - -f <(say "$own_secret_yaml") "${@:2}" 2>&1; }

# renders VALUES TEXT...: a text that begins with ! must be absent.
renders() {
  local output text
  output=$(render "$1")
  for text in "${@:2}"; do
    if [[ $text == !* ]]; then [[ $output != *"${text#!}"* ]]; else [[ $output == *"$text"* ]]; fi ||
      { say "the values $1: expected '$text'; the output ends with: $(tail -n 5 <<<"$output")" && return 1; }
  done
}

chart_renders_the_same_twice() {
  local values='application: {database: shop, existingSecret: app}'
  chart_does template 1 'auth.existingSecret: is empty' --set auth.existingSecret= &&
    chart_does template 1 'application.existingSecret: is empty' --set application.database=shop &&
    renders "$values" 'kind: StatefulSet' &&
    expect "the Secrets" ca.yaml "$(render "$values" | awk '/^# Source: /{n = split($3, path, "/")} /^kind: Secret/{print path[n]}')" &&
    diff <(render "$values") <(render "$values")
}

# new_cluster_has VALUES TEXT...: as renders, in the settings with which a cluster is created.
new_cluster_has() (
  whole=$(render "$1")
  # shellcheck disable=SC2317 # renders calls it
  render() { grep ' dcs: ' <<<"$whole"; }
  renders "$@"
)

chart_gives_new_clusters_their_defaults() {
  new_cluster_has '{}' '!synchronous_mode' '!maximum_lag_on_failover' prefer_remote '"fast_failover":true' '"ttl":10' '"loop_wait":2' '"retry_timeout":3' &&
    new_cluster_has 'synchronous: {enabled: false}' '"ttl":10' '"synchronous_mode":false' '!prefer_remote' '!fast_failover' &&
    new_cluster_has 'synchronous: {enabled: true}' '"synchronous_mode":true' '!synchronous_majority' &&
    new_cluster_has 'dynamicConfiguration: {maximum_lag_on_failover: 1}' '"synchronous_mode":"quorum"' '"synchronous_majority":true' &&
    new_cluster_has 'localConfiguration: {postgresql: {parameters: {synchronous_standby_names: a}}}' '"synchronous_majority":true' &&
    new_cluster_has 'dynamicConfiguration: {maximum_lag_on_failover: 1, synchronous_majority: false}' '"synchronous_majority":false' &&
    new_cluster_has 'dynamicConfiguration: {synchronous_mode: false}' '"synchronous_mode":false' '!fast_failover' &&
    new_cluster_has 'synchronous: {quorum: true}' '"synchronous_mode":"quorum"' '"fast_failover":true' &&
    new_cluster_has 'dynamicConfiguration: {retry_timeout: 6}' '"ttl":20' '"loop_wait":5' '"retry_timeout":6' &&
    new_cluster_has 'dynamicConfiguration: {failsafe_mode: false}' '"ttl":20'
}

chart_limits_wal() {
  local limit='"max_slot_wal_keep_size":' own='dynamicConfiguration: {postgresql: {parameters: {max_slot_wal_keep_size:'
  renders '{}' "$limit\"2048MB\"" '!max_wal_size' && renders 'persistence: {size: 1Ti}' "$limit\"16384MB\"" &&
    renders 'persistence: {size: 2Gi}' "$limit\"512MB\"" '"max_wal_size":"512MB"' &&
    renders 'persistence: {size: 100Gi, wal: {size: 3Gi}}' "$limit\"1536MB\"" &&
    renders "{$own 4GB}}}}" "$limit\"4GB\"" && renders "{persistence: {size: 2Gi}, $own 4GB}}}}" "$limit\"512MB\"" &&
    renders "{persistence: {size: 2Gi}, $own 1GB}}}}" "$limit\"1GB\""
}

chart_is_a_dependency() (
  parent=$(mktemp -d) && trap 'rm -rf "$parent"' EXIT && mkdir "$parent/charts" && cp -r "$chart" "$parent/charts" &&
    say '{apiVersion: v2, name: shop, version: 1.0.0, dependencies: [{name: matriarch, version: "*", condition: matriarch.enabled}]}' \
      >"$parent/Chart.yaml" && say 'matriarch: {enabled: true, tls: null, podLabels: null}' >"$parent/values.yaml" &&
    chart=$parent own_secret_yaml="matriarch: {$own_secret_yaml}" &&
    renders '{global: {a: b}, matriarch: {fullnameOverride: shop-db}}' 'kind: StatefulSet' shop-db-rollout &&
    renders 'matriarch: {enabled: false}' '!kind:' '!Error'
)

# empty_keys DEPTH VALUES: beside these values every key of that depth is empty, but for the maps that would lose their defaults.
empty_keys() {
  jq -c --argjson depth "$1" --argjson values "$2" '
    def emptied($depth): .properties // {} | map_values(if $depth == 1 then null else emptied($depth - 1) end);
    del(.properties["dynamicConfiguration", "resources", "podSecurityContext", "containerSecurityContext"]) | emptied($depth)
    | walk(if type == "object" then with_entries(select(.value != {})) else . end) * $values' "$chart/values.schema.json"
}

chart_takes_empty_keys() {
  local depth options wanted
  for options in '{}' '{"backup": {"enabled": true, "s3": {"bucket": "b", "endpoint": "e", "region": "r"}}, "synchronous": {"enabled": true},
    "tls": {"enabled": true, "existingSecret": "tls"}, "networkPolicy": {"enabled": true}, "serviceMonitor": {"enabled": true},
    "pgbouncer": {"enabled": true}, "prometheusRule": {"enabled": true}}'; do
    wanted=$(render "$options") || return 1
    for depth in 1 2 3; do
      diff <(say "$wanted") <(render "$(empty_keys "$depth" "$options")") || return 1
    done
  done
  renders '{dynamicConfiguration: null, resources: null, podSecurityContext: null, containerSecurityContext: null}' 'kind: Job' '!null' &&
    renders '{resources: {limits: null}, dynamicConfiguration: {ttl: null, slots: null, postgresql: {parameters: {jit: null}}}}' \
      '"loop_wait":5' '!null' '!"ttl"'
}

# job_runs_as ACCOUNT VALUES MADE: MADE counts the accounts that the chart makes.
job_runs_as() {
  expect "the job's account, and the number of new ones, with $2" "$1 $3" \
    "$(render "$2" | awk '/^kind: ServiceAccount/ { made++ } /serviceAccountName:/ { gsub(/"/, ""); last = $2 } END { print last, made + 0 }')"
}

chart_takes_accounts_and_services() {
  job_runs_as db-rollout '{}' 2 && job_runs_as mine 'serviceAccount: {create: false, name: mine}' 0 &&
    job_runs_as job 'serviceAccount: {create: false, name: mine, rolloutName: job}' 0 &&
    job_runs_as mine-rollout '{serviceAccount: {create: false, name: mine}, rbac: {create: false}}' 0 &&
    renders 'service: {primary: {type: NodePort, nodePort: 30432}, replica: {spec: {clusterIP: None}}}' \
      'nodePort: 30432' $'spec:\n  clusterIP: None\n  ports:' &&
    renders '{}' 'argocd.argoproj.io/hook: Sync' FailJob && chart_does template 0 'backoffLimit: 1' --kube-version 1.25.0
}

chart_writes_pgbackrest_options() {
  renders 'backup: {enabled: true, options: {repo1-type: posix, archive-push-queue-max: 1073741824, db-timeout: 0.5,
    log-level-console: off, repo1-bundle: off, archive-async: y, start-fast: null, exclude: [a, b]}}' \
    $'archive-push-queue-max=1073741824\n' db-timeout=0.5 log-level-console=off repo1-bundle=n archive-async=y '!start-fast' \
    $'exclude=a\n    exclude=b' '!archive_owner' &&
    renders '{backup: {enabled: true, options: {repo1-type: posix}}, restore: {from: db, newOwner: default/db}}' '"archive_owner":"db"'
}

chart_has_pgbouncer() {
  renders '{}' '!pgbouncer' &&
    renders 'pgbouncer: {enabled: true}' 'kind: Deployment' 'name: "db-pgbouncer"' 'targetPort: 6432' 'pool_mode = transaction' '!_tls_' \
      'server_reset_query_always = 1' 'manage_pools: true' &&
    chart_does template 0 topology.kubernetes.io/zone --set pgbouncer.enabled=true -s templates/pgbouncer.yaml &&
    renders '{tls: {enabled: true, issuerRef: {name: ca}}, pgbouncer: {enabled: true, databases: {shop: {pool_size: 5}},
      settings: {max_client_conn: 1000000, log_connections: true, pool_mode: null}}}' 'client_tls_sslmode = require' \
      $'max_client_conn = 1000000\n' 'log_connections = 1' 'pool_mode = transaction' 'pool_size: 5' '- "db-pgbouncer"' &&
    renders 'pgbouncer: {enabled: true, settings: {auth_type: "md5\n[users]"}}' auth_type '!kind:'
}

chart_lets_pg_hba_count() {
  local tls='tls: {enabled: true, existingSecret: tls}'
  renders 'dynamicConfiguration: {postgresql: {pg_hba: [local all all peer, host replication all 10.0.0.0/8 md5]}}' \
    'pg_hba: []' '"pg_hba":["local all all peer","host replication all 10.0.0.0/8 md5"]' &&
    renders "{$tls, dynamicConfiguration: {postgresql: {pg_hba: [hostnossl all all all reject, hostssl shop all all md5]}}}" \
      'pg_hba: []' 'md5","local all all trust","local replication all trust","hostssl replication \"replicator\" all scram-sha-256"]' &&
    renders "{$tls, dynamicConfiguration: {postgresql: {pg_hba: [host shop all all md5]}}}" '- hostssl all all all' '!pg_hba: []' &&
    renders '{localConfiguration: {postgresql: {pg_hba: [local all all md5]}}, dynamicConfiguration: {postgresql: {pg_hba: [local all all peer]}}}' \
      '- local all all md5'
}

# The backups are good for an hour, and then fail, are late, or are not scraped. Another cluster is paused.
chart_alerts() (
  cmp deploy/monitoring/alerts.yml "$chart/alerts.yml" || { say "copy the first file over the second" && exit 1; }
  dir=$(mktemp -d) && trap 'rm -rf "$dir"' EXIT && own='{namespace="default", scope="db"}' &&
    render '{prometheusRule: {enabled: true}, backup: {enabled: true, options: {repo1-type: posix}}}' -s templates/prometheusrule.yaml |
    sed '1,/^spec:/d' >"$dir/rules.yml" || exit 1
  for later in '1x60 0x60' '0x60 1x60' 'stale stale'; do
    cat >"$dir/test.yml" <<YAML
rule_files: [rules.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'patroni_primary$own', values: 1x120}
      - {series: 'patroni_is_paused{namespace="default", scope="other"}', values: 1x120}
      - {series: 'patroni_backup_failed$own', values: 0x60 ${later% *}}
      - {series: 'patroni_backup_late$own', values: 0x60 ${later#* }}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 59m}
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 99m, exp_samples: [{labels: '{alertname="MatriarchBackupFails"}', value: 1}]}
YAML
    "$(program_in promtool/bin promtool)" test rules "$dir/test.yml" || exit 1
  done
)
