# What ./verify runs, and what each part of ./verify --long does. To be sourced after run-tests.sh.
# Two lanes at once may run clusters; more would miss their deadlines. The stores mostly wait, and the rest gives way.

# These parts run the tests that have their name as a JUnit tag. With "also-" before the name, the main tests run them too.
parts_with_classes=(modules faults agents patroni releases versions)
mapfile -t long_parts < <(awk '/^[a-z]/ { print $1 }' scripts/long-parts.txt)

# Whether other programs keep all processors busy, in each of five looks.
machine_is_busy() {
  local running
  for _ in 1 2 3 4 5; do
    running=$(awk '$1 == "procs_running" { print $2 }' /proc/stat 2>/dev/null) && [ "$running" -gt "$(nproc)" ] || return 1
    sleep 0.2
  done
}

# with_the_rest COMMAND...: with what the tests leave of the processors, unless nothing would ever be left.
with_the_rest() {
  [ -n "$busy" ] || renice -n 19 -p "$BASHPID" >/dev/null || true
  "$@"
}

# Clusters of tests need no disk, and lose leases while a busy one syncs. Their scripts must run from there.
work_in_memory() {
  local room options
  read -r room options < <(findmnt -bn -o AVAIL,OPTIONS /dev/shm 2>/dev/null) || return 0
  [[ $room -lt $((4 << 30)) || $options == *noexec* ]] || export MATRIARCH_WORK_DIR=${MATRIARCH_WORK_DIR:-/dev/shm}
}

# set_up SERVER...: builds, and fetches these beside those that most tests use.
set_up() {
  check_test_lists
  busy=
  ! machine_is_busy || busy=yes
  # Compilers run faster on large pages.
  export MAVEN_OPTS="-XX:+UseTransparentHugePages ${MAVEN_OPTS:-}"
  # Like a release's agents, ours do not compile what runs only at the start. With their whole heap, they collect less often.
  export MATRIARCH_JAVA_OPTS="-Xms48m -XX:CompileThresholdScaling=5 ${MATRIARCH_JAVA_OPTS:-}"
  export MATRIARCH_LOGS=$PWD/$logs/servers
  rm -rf "$MATRIARCH_LOGS"
  timed "build" build_with_tests &
  local building=$!
  timed "servers" need postgresql{,-newest,-upgraded} fault-tools etcd-3.5 consul kubernetes patroni-4.1 valkey "$@"
  wait "$building"
  work_in_memory
}

# A class with the tag "alone" needs the processors in time, so it runs when all other tests have ended.
lone_tests() {
  local source
  for source in $(tests_of_this_run | grep -xFf <(tagged_classes alone)); do
    run_tests "$(basename "$source" .java)" surefire:test@default-test <<<"$source"
  done
}

# Each other test class is of one of these five kinds.
tests_like() { tests_of_this_run | grep -vxFf <(tagged_classes alone) | grep -E "$@" || true; }
of_postgres='^(ha-postgres|agent/ha-operations|agent/ha-server|testing/ha-junit|examples)/.*Test.java$'
of_stores='^(integrations/)?dcs-'
postgres_tests() { tests_like "$of_postgres" | run_tests postgres surefire:test@default-test; }
store_tests() { tests_like "$of_stores" | run_tests stores surefire:test@default-test; }
library_tests() { tests_like -v "$of_stores|$of_postgres|$of_simulator|EndToEnd.java$" | run_tests libraries surefire:test@default-test; }
end_to_end_tests() { tests_like 'EndToEnd.java$' | run_tests end-to-end surefire:test@end-to-end; }
simulated_tests() { tests_like "$of_simulator" | simulator_tests "$(if [ -n "$long" ]; then say 400; else say 30; fi)"; }

# At twice the times, so that a busy machine neither keeps the peer lease away nor prolongs a blip beyond it.
fast_failover() { telling_faults_on etcd --fast-failover --scale 2 --ttl 30 --replication quorum --only "$1"; }

main_tests() {
  set_up pgbackrest
  lane "the simulator" with_the_rest simulated_tests
  lane "lints" with_the_rest lints changed_sources "$released"
  lane "stores" store_tests
  lane "libraries and clusters" libraries_and_clusters
  lane "failovers and PostgreSQL" failovers_and_postgres
  wait
  lone_tests
  note_test_results
  note about "$(server_versions)"
}

libraries_and_clusters() {
  ensure_released "$logs/released.log"
  check_released_programs
  library_tests
  end_to_end_tests
}

# Asynchronous, with a quorum, and strict with the leash. SynchronousBesidePatroniEndToEnd has the fourth mode.
failovers_and_postgres() {
  timed "quickstart" listing_classes check_quickstart 4.1
  timed "fast failover" listing_classes fast_failover primary-isolated
  write_class_archives
  timed "the leash" telling_faults_on zookeeper --replication strict --only agent-frozen
  postgres_tests
}

main_tests_only() {
  main_tests
  local part
  for part in "${parts_with_classes[@]}"; do
    note left "the tests with the tag $part, in $(tagged_classes "$part" | wc -l) classes: ./verify --long $part"
  done
  each "note left" <<TEXT
more faults on each store, and larger searches: ./verify --long faults
the released version, the published jars, the packages, and the lints on unchanged files: ./verify --long releases
the chart: ./verify --long chart chart-operations
each major version of PostgreSQL: ./verify --long versions
a year's operations: ./verify --long year
the applications' page, and what clients notice: ./verify --long applications
the guide with etcd, and an adopted server: ./verify --long install
an upgrade from the released package: ./verify --long upgrade
the install guide and the built-in store's life: ./verify --long own-store
TEXT
}

# long_tests [PART...]: one after the other, each with logs of its own, and also after a failure.
long_tests() {
  local part
  for part; do printf '%s\n' "${long_parts[@]}" | grep -xF -e "$part" >/dev/null || bad_option "there is no part '$part': write one of ${long_parts[*]}"; done
  if [ $# -eq 0 ]; then
    lane "the main tests" main_tests
    wait
    set -- "${long_parts[@]}"
  fi
  for part; do
    lane "the part $part" long_part "$part"
    wait
  done
}

long_part() {
  long=$1 logs=$logs/long/$1
  rm -rf "$logs" && mkdir -p "$logs"
  remove_old_reports
  # If the part breaks off, its lanes still end before the next part, and their results count.
  (
    trap wait EXIT
    "part_${1//-/_}"
    wait
    lone_tests
  ) &
  wait $! || fail "the part $1 broke off with $?; see $logs"
  note_test_results
}

# The tests with the part's tag.
tagged_tests() {
  lane "the simulator" with_the_rest simulated_tests
  lane "stores" store_tests
  lane "libraries" library_tests
  postgres_tests
  end_to_end_tests
}

part_modules() {
  set_up etcd-3.4 promtool pgbouncer pgbackrest{,-2.55,-newest}
  tagged_tests
}

part_faults() {
  set_up
  tagged_tests
  telling_faults_on zookeeper
  MATRIARCH_POSTGRES_BIN=${MATRIARCH_NEWEST_POSTGRES_BIN:-${MATRIARCH_POSTGRES_BIN:-}} telling_faults_on etcd --replication quorum
  telling_faults_on consul --replication on
  telling_faults_on kubernetes --replication strict
  fast_failover blip-1s
  # The version f63307b loses commits here: the replica that is not promoted goes on confirming them.
  telling_faults_on etcd --leash off --ttl 6 --replication quorum --only agent-frozen
  random_faults 120
}

part_agents() {
  set_up patroni-3.0 haproxy promtool prometheus pgbouncer pgbackrest{,-2.55,-newest} minio chromium
  train_class_archives
  tagged_tests
  timed "strangers" try_strangers
}

part_patroni() {
  set_up patroni-3.0 etcd-3.4 haproxy
  train_class_archives
  tagged_tests
  check_quickstart 3.0
}

part_releases() {
  set_up
  lane "the published jars" with_the_rest consumer_outside_of_the_build
  lane "lints" with_the_rest lints all_sources
  check_workflows
  ensure_released "$logs/released.log"
  check_released_programs
  tagged_tests
  timed "packages" check_packages
  wait
  service_through_failovers
  timed "jobs on each Spring Boot" jobs_on_each_spring_boot
}

jobs_on_each_spring_boot() {
  local what="jobs with the documented properties on each Spring Boot, and a rolling deployment from $released"
  if [ -z "${MATRIARCH_POSTGRES_BIN:-}" ]; then
    skip "$what" "$postgres_missing"
  elif [ -z "$MATRIARCH_RELEASED" ]; then
    note skipped "$what: not in this clone"
  else
    step "$what" quietly "$logs/jobs-versions.log" "Running jobs on each Spring Boot" testing/system-tests/jobs/versions "$MATRIARCH_RELEASED" || true
  fi
}

# The trials below have nothing beside them, because they bound the time without writes.
part_chart() {
  ensure_built "$logs/build.log"
  need tcpdump
  check_chart
  try_chart trial_of_faults
  try_chart trial_of_node_loss
  two_versions=yes try_chart trial_of_major_upgrade
}

part_chart_operations() {
  ensure_built "$logs/build.log"
  try_chart trial_of_backups
  try_chart trial_of_operations
  try_chart trial_of_scaling
  try_chart trial_of_changes
  proxy_period=1ms try_chart trial_of_hand_overs
}

# has_machines WHAT: notes that it is skipped if this machine cannot boot others.
has_machines() {
  local lack
  need fault-tools
  lack=$(why_no_machines)
  [ -n "$lack" ] || return 0
  note skipped "$1: not on this kind of machine: the trial needs $lack"
  return 1
}

try_strangers() {
  local what="strangers change nothing and read no secret: init, a file, PostgresMember and PostgresNode"
  need fault-tools tcpdump etcd-3.5
  if can_have_places && type -P tcpdump >/dev/null && etcd_program >/dev/null && [ -n "${MATRIARCH_POSTGRES_BIN:-}" ]; then
    MATRIARCH_ETCD=$(etcd_program) step "$what; see $logs/strangers.log" \
      quietly "$logs/strangers.log" "Trying four set-ups as a stranger" testing/system-tests/strangers/trial || true
  else
    note skipped "$what: not on this kind of machine: the trial needs root, namespaces, tcpdump and etcd"
  fi
}

part_own_store() {
  has_machines "the built-in store's life" || return 0
  timed "the built-in store" try_own_store
}

part_applications() {
  has_machines "the applications' page" || return 0
  timed "the applications' page" try_applications
}

part_install() {
  has_machines "the guide with etcd and an adopted server" || return 0
  timed "the guide with etcd" try_install
  timed "an adopted server" try_own_store adopt
}

part_upgrade() {
  local what="an upgrade from the package of the previous release" folder
  has_machines "$what" || return 0
  in_this_clone "$released" || { note skipped "$what: not in this clone" && return 0; }
  ready_for_applications
  ensure_released "$logs/released.log"
  folder=$(released_folder "$released")
  [ -e "$folder/matriarch.deb" ] || quietly "$logs/released-package.log" "Building the package of $released, once" \
    build_released_package "$released" "$folder" || die "the released version has no package; see $logs/released-package.log"
  RELEASED=$folder step "$what; see $logs/upgrade.log" quietly "$logs/upgrade.log" "Upgrading the package" testing/system-tests/install/upgrade || true
}

part_year() {
  has_machines "a year" || return 0
  if losetup --find >/dev/null; then timed "a year" try_year 500; else note skipped "a year: not on this kind of machine: the trial needs loop devices"; fi
}
