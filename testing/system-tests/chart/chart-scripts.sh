# The image's scripts against stand-ins for Kubernetes, the agents and apt. Sourced by chart.sh.

# with_stand_ins CHECK...: runs each in a folder that describes a healthy cluster led by db-0.
with_stand_ins() {
  local check status=0
  for check; do
    (
      state=$(mktemp -d) && trap 'rm -rf "$state"' EXIT && mkdir "$state"/{bin,15,18} &&
        cp deploy/image/{add-packages,packages} deploy/image/bin/{roll-out,*.jq,site,move-wal,*.sh} "$state" &&
        sed -i "s|^account=.*|account=$state|; s|/usr/lib/postgresql|$state|; s|/tmp/site|$state/kept|" "$state"/{site,*.sh} || exit 1
      for name in curl pg_isready roll-out-java sleep apt-get apt-cache apt.postgresql.org.sh; do
        ln -s "$PWD/testing/system-tests/chart/stand-in" "$state/bin/$name"
      done
      cd "$state" && ln -s bin/roll-out-java . && touch token namespace calls returned && say '{"ttl": 20}' | tee stored >applied &&
        say db-0 >leader && say service-address >cluster-ip && pods_are 'new ready' 'new ready' 'new ready' &&
        say '{}' >upgrade && say '{"members": []}' >cluster &&
        export STATE=$state PATH=$state/bin:$PATH && "$check"
    ) || { say "failed: $check" && status=1; }
  done
  return "$status"
}

pods_are() { say "$1" >db-0 && say "$2" >db-1 && say "$3" >db-2; }

# job_does CONFIGURATION EXIT-CODE CALL...: exit code 143 means that the job was still waiting after ROUNDS rounds.
job_does() {
  local status=0
  : >calls && : >rounds
  DYNAMIC_CONFIGURATION=$1 ROUNDS=$(($2 == 143 ? 3 : 9)) REPLACE_PODS=${REPLACE_PODS:-true} POD_SELECTOR=a=b \
    PATRONI_RESTAPI_USERNAME=u PATRONI_RESTAPI_PASSWORD=p KUBERNETES_SERVICE_HOST=api KUBERNETES_SERVICE_PORT=443 \
    "$PWD/roll-out" db >log 2>&1 || status=$?
  expect "the job's exit code and calls" "${*:2}" "$(say "$status" | cat - calls | paste -s -d ' ')" || { cat log && return 1; }
}

job_said() { grep -qF -- "$1" log || { say "the job did not say '$1', but: $(cat log)" && return 1; }; }

job_follows_the_planner() {
  pods_are 'old ready' 'old ready' 'old ready' && REPLACE_PODS=false job_does '{"ttl": 30}' 0 'patch {"ttl":30}' &&
    job_does '{"ttl": 30}' 0 delete db-2 delete db-1 switchover at db-0 delete db-0
}

# The pods refuse every change that is not forced. An operator adds a drill.
job_schedules_backups_before_it_replaces_pods() {
  local wanted='{"ttl": 20, "backup": {"full": "1h"}}'
  pods_are 'new ready' 'new ready' 'old ready' && touch refusal && : >applied && say '{"refusals": ["backup: no bucket"]}' >review &&
    job_does "$wanted" 0 'patch {"backup":{"full":"1h"}}' delete db-2 && job_said 'no bucket' && rm refusal &&
    say '{"ttl": 20, "backup": {"full": "1h", "drill": "1h"}}' >stored && job_does '{"ttl": 20}' 0 'patch {"backup":null,"ttl":20}' &&
    say "$wanted" >stored && : >applied && job_does '{"ttl": 20}' 3 && job_said 'still has a schedule'
}

job_copies_the_ca_certificate() { CA_SECRET=db-ca job_does '{"ttl": 20}' 0 db-ca pem; }

job_leaves_a_restore_alone() {
  say '{"run": {"phase": "open"}}' >restore && pods_are 'old ready' 'old unready' 'old ready' &&
    job_does '{"ttl": 20}' 3 && job_said 'a restore has not ended'
}

job_ends_with_a_headless_service() {
  job_does '{"ttl": 20}' 0 && expect "the service" service-address:6432 "$(cat service)" &&
    say None >cluster-ip && job_does '{"ttl": 20}' 0 && expect "a headless service" db-0:5432 "$(cat service)"
}

job_removes_only_its_own_keys() {
  say '{"ttl": 20, "slots": {"reports": {"type": "physical"}}, "standby_cluster": {"host": "a"}, "gone": {"a": 1},
    "postgresql": {"parameters": {"work_mem": "1MB"}}, "loop_wait": null}' >applied &&
    say '{"ttl": 20, "slots": {"reports": {"type": "physical", "note": 1}, "cdc": {"type": "physical"}}, "standby_cluster": {"host": "a"},
      "postgresql": {"parameters": {"work_mem": "1MB", "jit": false}}, "loop_wait": 2}' >stored &&
    job_does '{"ttl": 20, "loop_wait": null}' 0 \
      'patch {"postgresql":{"parameters":{"work_mem":null}},"slots":{"reports":null},"standby_cluster":null,"ttl":20}' &&
    say '{"synchronous_mode": true}' >applied && say '{"synchronous_mode": true, "synchronous_cross_site": "prefer_remote"}' >stored &&
    job_does '{}' 0 'patch {"fast_failover":null,"synchronous_cross_site":null,"synchronous_mode":null}'
}

# The values are those of a chart that leaves the replication mode and the timing to the job.
job_gives_defaults_only_to_new_clusters() {
  local long='"loop_wait":5,"retry_timeout":7,"ttl":20' short='"loop_wait":2,"retry_timeout":3,"ttl":10' on='"synchronous_mode":true'
  local -x NEW_CLUSTER_DEFAULTS="{$short,$on}"
  : >review && : >applied && say "{$short,$on}" >stored && job_does "{$long}" 0 && job_does "{$long}" 0 &&
    NEW_CLUSTER_DEFAULTS="{$short}" job_does "{$long}" 0 \
      'patch {"fast_failover":null,"loop_wait":2,"retry_timeout":3,"synchronous_mode":null,"ttl":10}' && job_does "{$long}" 0 || return 1
  # Releases of an older chart, and the same clusters after an uninstall.
  for settings in "{$long}" "{$long,$on}"; do
    say "$settings" | tee stored >applied && job_does "{$long}" 0 && job_does "{$long}" 0 && : >applied && job_does "{$long}" 0 || return 1
  done
  # synchronous.quorum has become false.
  say "{$long,\"synchronous_mode\":\"quorum\"}" | tee stored >applied &&
    job_does "{$long}" 0 'patch {"loop_wait":5,"retry_timeout":7,"synchronous_mode":true,"ttl":20}' || return 1
  # An operator has enabled the mode, so synchronous.enabled=false leaves it alone.
  say "{$long}" >applied && say "{$long,$on}" >stored && job_does "{$long}" 0 &&
    SYNCHRONOUS=false NEW_CLUSTER_DEFAULTS="{$short}" job_does "{$long}" 0 && job_said 'the cluster stays synchronous'
}

# under_the_rule MEMBERS: stores the configuration of a cluster whose leader has enabled strict mode.
under_the_rule() {
  say '{"synchronous_mode": "quorum", "synchronous_majority": true, "synchronous_mode_strict": true,
    "majority": {"applied": {"synchronous_mode_strict": true}, "members": {'"$1"'}}}' >stored
}

job_leaves_the_majority_rule_to_the_leader() {
  local three='"db-0": true, "db-1": true, "db-2": true' strict='"synchronous_mode":"quorum","synchronous_mode_strict":true'
  local -x NEW_CLUSTER_DEFAULTS='{"synchronous_mode": true}'
  : >review && : >applied && under_the_rule "$three" && job_does '{}' 0 && job_does '{}' 0 &&
    NEW_CLUSTER_DEFAULTS='{}' job_does '{}' 0 \
      'patch {"fast_failover":null,"majority":null,"synchronous_majority":null,"synchronous_mode":null,"synchronous_mode_strict":null}' || return 1
  # An operator has adopted the rule in a release that was created without it.
  say '{"synchronous_mode": true}' >applied && under_the_rule "$three" && job_does '{}' 0 &&
    NEW_CLUSTER_DEFAULTS='{}' job_does "{$strict}" 0 'patch {"majority":{"applied":{"synchronous_mode_strict":null}},'"$strict}"
}

job_removes_members_after_a_scale_down() {
  say '{}' >applied && under_the_rule '"db-0": true, "db-1": true, "db-2": false, "db-3": true, "db-4": false, "db-10": true, "other-5": true' &&
    job_does '{}' 0 'patch {"majority":{"members":{"db-10":false,"db-2":null,"db-3":false}}}' && job_does '{}' 0
}

job_keeps_the_former_wal_limit() {
  local former='{"postgresql":{"parameters":{"max_slot_wal_keep_size":"4GB"}}}'
  local derived=${former/4GB/2048MB}
  say "$former" | tee stored >applied && NEW_CLUSTER_DEFAULTS=$derived job_does "$derived" 0 &&
    NEW_CLUSTER_DEFAULTS=$derived job_does "$derived" 0 && job_does "$derived" 0 "patch $derived"
}

job_names_a_store_without_data() {
  : >leader && pods_are 'new empty' 'new empty' 'new unready' && job_does '{"ttl": 20}' 143 && say 'new empty' >db-2 &&
    REMOVE_STORE='kubectl delete these' job_does '{"ttl": 20}' 3 && job_said 'kubectl delete these'
}

job_corrects_a_parameter_without_the_broken_pod() {
  say '{"ttl": 20, "postgresql": {"parameters": {"huge_pages": "on"}}}' | tee stored >applied &&
    pods_are 'new misconfigured' 'old unready misconfigured' 'new ready' && say db-2 >leader &&
    job_does '{"ttl": 20}' 0 delete db-1 'patch {"postgresql":null,"ttl":20}' &&
    pods_are 'new misconfigured' 'new misconfigured' 'new misconfigured' && : >leader && job_does '{"ttl": 30}' 143 'patch {"ttl":30}'
}

job_replaces_broken_pods_first() {
  pods_are 'old ready' 'old unready' 'new lost' && job_does '{"ttl": 20}' 143 delete db-1 &&
    pods_are 'old unready' 'new ready' 'new ready' && job_does '{"ttl": 20}' 0 switchover at db-0 delete db-0 &&
    pods_are 'new ready' 'new ready' 'new crashing' && job_does '{"ttl": 20}' 0 delete db-2
}

job_leaves_an_election_alone() {
  pods_are 'old electing' 'old electing' 'old unready' && : >leader && job_does '{"ttl": 20}' 143 delete db-2
}

job_stops_at_a_crashing_agent() {
  pods_are 'old ready' 'old ready' 'old ready crashing' && job_does '{"ttl": 20}' 3 delete db-2 && job_said 'kubectl logs db-2'
}

job_keeps_strict_mode_for_ready_pods() {
  local strict='"synchronous_mode":true,"synchronous_mode_strict":true,"ttl":30'
  pods_are 'new ready' 'new misconfigured' 'new misconfigured' && job_does "{$strict}" 0 'patch {"ttl":30}' "patch {$strict}"
}

job_fails_at_a_refusal() {
  pods_are 'new ready' 'new ready' 'old ready' && say 'tll: did you mean ttl?' >refusal &&
    job_does '{"tll": 30}' 3 && job_said 'tll: did you mean ttl?' && expect "the record" '{"ttl": 20}' "$(cat applied)" &&
    CHECK_CONFIGURATION=false job_does '{"tll": 30}' 0 'patch {"tll":30,"ttl":null}' delete db-2
}

job_tells_what_the_pods_ignore() {
  say '{"refusals": ["jti: did you mean jit?"], "notes": ["ssl: has no effect"]}' >review &&
    job_does '{"ttl": 20}' 0 && job_said 'ssl: has no effect' &&
    : >applied && job_does '{"ttl": 20}' 3 && job_said 'jti: did you mean jit?' &&
    rm review && : >applied && say '{"tll": 20}' >stored && job_does '{"tll": 20}' 3 && job_said 'dynamicConfiguration: tll'
}

job_outlives_a_new_password() {
  touch new-password && pods_are 'old ready' 'old ready' 'old ready' && REPLACE_PODS=false job_does '{"ttl": 30}' 3 &&
    job_does '{"ttl": 30}' 0 delete db-2 'patch {"ttl":30}' delete db-1 switchover at db-1 delete db-0
}

job_upgrades_by_a_value() {
  local same='{"ttl": 20}'
  say '{"rehearsal": {"id": 7, "state": "refused", "refusals": ["no room"]}}' >outcome &&
    MAJOR_VERSION=19 job_does "$same" 3 && job_said 'lacks PostgreSQL 19' &&
    MAJOR_VERSION=18 job_does "$same" 3 upgrade && job_said 'no room' &&
    say '{"run": {"id": 7, "phase": "open", "analyzed": true, "spare": "db-2"}}' >outcome && say 'old ready' >db-1 &&
    MAJOR_VERSION=18 job_does "$same" 0 delete db-1 upgrade && say 'old unready' >db-2 && job_does "$same" 0 &&
    MAJOR_VERSION=15 job_does "$same" 3 && job_said --back && say 'old ready' >db-1 && job_does "$same" 3 && job_said --finish &&
    rmdir 18 && job_does "$same" 3 && job_said 'lacks PostgreSQL 18' &&
    say '{"run": {"id": 7, "phase": "linking"}}' >upgrade && job_does "$same" 143
}

job_mends_sites_once() {
  say '{"members": [{"name": "db-1", "site": "a/n1"}, {"name": "db-2", "site": "a/n2"}]}' >cluster && job_does '{"ttl": 20}' 0 &&
    sed -i 's|a/n2|b|' cluster && job_does '{"ttl": 20}' 0 delete db-1 &&
    sed -i 's|"b"|"a"|' cluster && job_does '{"ttl": 20}' 0 delete db-1
}

# site_is WANTED OWN-ZONE OTHER-ZONE
site_is() {
  rm -f kept && printf '{"items": [{"endpoints": [{"zone": %s, "targetRef": {"uid": "own"}}, {"zone": %s}]}]}' "$2" "$3" >slices &&
    expect "the site" "$1" "$(PODS_SERVICE=db POD_SELECTOR=a=b POD_UID=own POD_NODE=n1 PATRONI_POSTGRESQL_DATA_DIR=data \
      KUBERNETES_SERVICE_HOST=api KUBERNETES_SERVICE_PORT=443 ./site)"
}

site_is_the_node_in_one_zone() { site_is n1 null null && site_is a/n1 '"a"' '"a"' && site_is a '"a"' '"b"' && site_is a '"a"' '"a"'; }

# The second call finds a move that was cut off before the link.
wal_moves_to_its_volume() {
  mkdir -p data/pg_wal wal && say kept >data/pg_wal/1 && ./move-wal data "$PWD/wal" &&
    rm data/pg_wal && mkdir data/pg_wal.copied && ./move-wal data "$PWD/wal" && ./move-wal data "$PWD/wal" &&
    expect "the data, and their WAL" 'pg_wal kept' "$(ls data) $(cat data/pg_wal/1)"
}

# image_installs MAJOR WANTED: the repository that is added, and the server's package.
image_installs() {
  : >calls && ./add-packages "$1" &&
    expect "the packages for '$1'" "$2" "$(grep -Eo 'apt\.postgresql\.org|postgresql(-[0-9]+)? ' calls | xargs)"
}

image_takes_a_major_version() {
  image_installs '' postgresql && image_installs 15 postgresql-15 && image_installs 18 'apt.postgresql.org postgresql-18' &&
    image_installs '15 18' 'apt.postgresql.org postgresql-15 postgresql-18' &&
    ! ./add-packages 18.1 2>log && grep -q "POSTGRES: '18.1'" log
}

image_scripts_work() {
  with_stand_ins job_follows_the_planner job_ends_with_a_headless_service job_removes_only_its_own_keys \
    job_corrects_a_parameter_without_the_broken_pod job_replaces_broken_pods_first job_leaves_an_election_alone \
    job_stops_at_a_crashing_agent job_keeps_strict_mode_for_ready_pods job_fails_at_a_refusal job_tells_what_the_pods_ignore \
    job_outlives_a_new_password job_upgrades_by_a_value job_mends_sites_once site_is_the_node_in_one_zone \
    wal_moves_to_its_volume image_takes_a_major_version job_schedules_backups_before_it_replaces_pods job_leaves_a_restore_alone \
    job_gives_defaults_only_to_new_clusters job_keeps_the_former_wal_limit job_copies_the_ca_certificate job_names_a_store_without_data \
    job_leaves_the_majority_rule_to_the_leader job_removes_members_after_a_scale_down
}
