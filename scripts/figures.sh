# The timings of docs/measurements.md, from one run. To be sourced after lib.sh.

figures_folder=target/verify/figures
figure_seconds=900

# figures [PATTERN [OPTION...]]: writes target/verify/figures.md; with a pattern, only from the parts whose names match it.
# The options are for the two parts under load.
# It needs a built tree, etcd, Patroni, PgBouncer, HAProxy, pgBackRest, the fault tools, and two versions of PostgreSQL.
figures() {
  local wanted=${1:-.} started=$SECONDS load
  rm -rf "$figures_folder" && mkdir -p "$figures_folder"
  : >"$figures_folder/failed"
  read -r load _ </proc/loadavg
  # A part ends with the shell that started it.
  trap 'kill $(jobs -p) 2>/dev/null || true; exit 130' INT TERM
  short_figures "${@:2}" &
  wait
  # Patroni waits for a lease in each of these faults, so two of its clusters can share the machine.
  silent_figures patroni --patroni &
  { site_figures patroni --patroni && store_figures patroni --patroni; } &
  wait
  trap - INT TERM
  figures_page | tee "$figures_folder.md"
  say "written: $figures_folder.md"
  [ ! -s "$figures_folder/failed" ]
}

# short_figures OPTION...: one cluster at a time, because a second one would prolong these times.
short_figures() {
  local pages
  figure_seconds=1800 figure matriarch-load under_load "$figures_folder/matriarch-load" "$@"
  figure_seconds=1800 figure patroni-load under_load "$figures_folder/patroni-load" --patroni "$@"
  figure matriarch-clients clients "$figures_folder/clients.md"
  for pages in 25 250; do
    figure "matriarch-upgrade-$pages" bench_program UpgradeMain \
      "${MATRIARCH_UPGRADED_POSTGRES_BIN:-${MATRIARCH_POSTGRES_BIN:-}}" "${MATRIARCH_NEWEST_POSTGRES_BIN:-}" "$pages"
  done
  site_figures matriarch --fast-failover --repeat 2
  figure matriarch-sites-30ms site_lost 2+2+1 quorum --fast-failover --repeat 2 --round-trip 30
  figure matriarch-fast timed_faults --fast-failover --only primary-vanishes --repeat 5
  store_figures matriarch --fast-failover --repeat 3
  silent_figures matriarch
}

# silent_figures AGENT [OPTION]
silent_figures() { figure "$1-silent" timed_faults "${@:2}" --only primary-vanishes,standby-vanishes,disk-stalled; }

# store_figures AGENT OPTIONS...
store_figures() { figure "$1-etcd-nodes" timed_faults "${@:2}" --only store-leader-vanishes-too; }

# clients REPORT
clients() { system-tests/install/applications switchovers crash silence && cp target/verify/applications.md "$1"; }

# site_figures AGENT OPTIONS...
site_figures() {
  figure "$1-sites-2+2+1" site_lost 2+2+1 quorum "${@:2}"
  figure "$1-sites-1+1+1" site_lost 1+1+1 on "${@:2}"
  figure "$1-sites-2+2" site_lost 2+2 on "${@:2}"
}

bench_program() {
  "${java:-java}" -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
    -cp "system-tests/target/classes:system-tests/target/lib/*" "io.matriarch.system.bench.$1" "${@:2}"
}

timed_faults() { faults --dcs etcd --ttl 30 --replication on "$@"; }
site_lost() { timed_faults --only primary-site-lost --sites "$1" --replication "${@:2}"; }

# figure NAME COMMAND...: runs one part. Its log keeps the trials that ended before a failure or the deadline.
figure() {
  local log=$figures_folder/$1.log begun=$SECONDS status=0
  : >"$log"
  [[ $1 =~ $wanted ]] || return 0
  java=${java:-java} setpriv --pdeathsig TERM timeout "$figure_seconds" \
    bash -c '. scripts/lib.sh; . scripts/faults.sh; . scripts/figures.sh; "$@"' figures "${@:2}" >"$log" 2>&1 </dev/null || status=$?
  say "$1: $(minutes_seconds $((SECONDS - begun)))"
  # A fault that Patroni does not survive is a result.
  if [[ $1 == patroni-* && $status == 1 ]] && grep -q '^failed: ' "$log" && ! grep -q 'no outcome' "$log"; then status=0; fi
  ! grep -q '^skipped: ' "$log" || status=1
  case $status in
    0) ;;
    124) say "- \`$1\` ran out of time." ;;
    *) say "- \`$1\` failed: $({ grep -E '^(failed|skipped|bench): ' "$log" || tail -n 1 "$log"; } | sed 1q)" ;;
  esac >>"$figures_folder/failed"
}

# silence PART FAULT: the median time without writes, with the worst and the number of trials if there are several.
silence() {
  local log=$figures_folder/$1.log over=
  ! grep -q "^failed: $2, .*writes did not go on" "$log" || over='over '
  sed -n "s/^  $2, seed [0-9]*: no write for \([0-9.]*\) s.*/\1/p" "$log" | sort -n | LC_ALL=C awk -v over="$over" '
    { time[NR] = $1 }
    END {
      worst = over ? "over 60 s" : sprintf("%.1f s", time[NR])
      if (NR < 2) print NR ? worst : "not measured"
      else printf "%.1f s (worst of %d: %s)\n", (time[int((NR + 1) / 2)] + time[int(NR / 2) + 1]) / 2, NR, worst
    }'
}

# harm AGENT: the sums of all its trials of faults.
harm() {
  sed -n 's/^  .*two wrote for .* (\([0-9]*\) writes); lost \([0-9]*\) .*/\1 \2/p' "$figures_folder/${1,}"-*.log |
    awk -v agent="$1" '{ two += $1 > 0; lost += $2 } END { printf "| %s | %d | %d | %d |\n", agent, NR, lost, two }'
}

# loaded AGENT NAME FORMAT: a figure under load. In the format, MEDIAN, WORST, SUM and COUNT stand for those of its values.
loaded() {
  sed -n "s/^figure $2 //p" "$figures_folder/$1-load.log" | LC_ALL=C sort -n | LC_ALL=C awk -v text="$3" '
    { value[NR] = $1; sum += $1 }
    function shown(number) { return sprintf(number >= 100 ? "%.0f" : number >= 10 ? "%.1f" : "%.2f", number) }
    END {
      sub(/MEDIAN/, shown((value[int((NR + 1) / 2)] + value[int(NR / 2) + 1]) / 2), text)
      sub(/WORST/, shown(value[NR]), text); sub(/SUM/, sum + 0, text); sub(/COUNT/, NR, text)
      print NR ? text : "not measured"
    }'
}

# size NAME: an option of the runs under load.
size() { logged "^figure $1 [0-9]*" | sed 's/.* //'; }

# outage NAME: the cells of a fault under load.
outage() {
  local agent
  for agent in matriarch patroni; do
    printf '%s | %s | ' "$(loaded $agent "$1" 'MEDIAN s (worst of COUNT: WORST s)')" "$(loaded $agent "$1-further" 'MEDIAN s (WORST s)')"
  done
  printf '%s / %s' "$(loaded matriarch "$1-lost" SUM)" "$(loaded patroni "$1-lost" SUM)"
}

# idle NAME: the cells of a process.
idle() {
  local agent
  for agent in matriarch patroni; do
    printf ' %s | %s |' "$(loaded $agent "$1-memory" 'MEDIAN MiB')" "$(loaded $agent "$1-core" 'MEDIAN %')"
  done
}

# logged PATTERN: the first text that matches it in any log.
logged() { cat "$figures_folder"/*.log | { grep -o "$1" || say unknown; } | sed -n 1p; }

# both PART FAULT: Matriarch's cell and Patroni's.
both() { say "$(silence "matriarch-$1" "$2") | $(silence "patroni-$1" "$2")"; }

figures_page() {
  touch "$figures_folder/clients.md"
  cat <<TEXT
\`./verify --figures\` made these tables on $(date -u +%F) at commit $(git describe --always --dirty --exclude '*' 2>/dev/null || say unknown), in $(minutes_seconds $((SECONDS - started))) minutes.
The machine: $(logged '^[0-9]* cores, .*PostgreSQL [0-9.]*'). Its load average was $load at the start.
The runs used $(logged 'Patroni [0-9][0-9.]*'), $(logged 'etcd [0-9][0-9.]*') and the default \`ttl\` of 30.
Each cluster had the machine to itself, except that Patroni's silent faults and lost sites ran two at a time.
A cell with several trials gives their median, and the worst in parentheses. "Over 60 s" means that writes went on only when the fault was ended.

## Beside Patroni

Matriarch runs as \`init\` and \`join\` set it up, with the built-in store, TLS, synchronous replication and fast failover.
Patroni has a server of etcd on each node, synchronous and failsafe mode, and TLS for PostgreSQL.
Both have $(size data-mb) MB of tables on a disk, pgbench at 50 transactions a second, $(size connections) idle connections, and pgBackRest, whose calls each take 300 ms longer.
Each fault comes $(size wal-mb) MB of WAL after a checkpoint, unless its row names another amount. The nodes share a page cache, so a crash recovery reads nothing from the disk.
A client tries each node every 20 ms. The cells give its longest time without writes, and the sum of its further gaps over 0.25 s.

| Fault | Matriarch | Further gaps | Patroni | Further gaps | Commits lost |
| --- | --- | --- | --- | --- | --- |
| Switchover | $(outage switchover) |
| The postmaster is killed | $(outage crash) |
| The same with $(size large-wal-mb) MB of WAL | $(outage large-crash) |
| The primary's machine falls silent | $(outage machine) |
| The same while it leads the store, just after a switchover | $(outage store-leader) |

Trials of the fourth row in which the silent machine led the store: Matriarch $(loaded matriarch machine-led 'SUM of COUNT'), Patroni $(loaded patroni machine-led 'SUM of COUNT').

The same clusters were idle for $(size idle-seconds) s before the load began. The agent is that of the build, which is larger than the packaged one.

| Idle process | Matriarch: resident memory | Share of a core | Patroni: resident memory | Share of a core |
| --- | --- | --- | --- | --- |
| The leader's agent |$(idle leader)
| A replica's agent |$(idle replica)
| A server of the store |$(idle store)

## Silent faults

Three nodes in \`synchronous_mode: on\`, each with a server of etcd, without fast failover. Each fault was tried once, just after
a renewal of the lease, which is the worst moment. Cells are the time without writes.

| Fault | Matriarch | Patroni |
| --- | --- | --- |
| The primary's machine vanishes | $(both silent primary-vanishes) |
| The synchronous standby's machine vanishes | $(both silent standby-vanishes) |
| The primary's disk stalls | $(both silent disk-stalled) |

## Fast failover

The same cluster with \`fast_failover\`, which Patroni lacks. The primary's machine vanishes, and cells are the time without writes.

| Lost with the primary | Matriarch | Patroni |
| --- | --- | --- |
| a follower of etcd | $(silence matriarch-fast primary-vanishes) | $(silence patroni-silent primary-vanishes) |
| etcd's leader | $(both etcd-nodes store-leader-vanishes-too) |

## Sites

The primary's site vanishes with its server of etcd, a follower. No site is larger, and \`synchronous_node_count\` is 1. Matriarch has
\`prefer_remote\` and fast failover. Patroni, tried once, has neither: in mode \`on\`, chance decides whether its standby is lost too.

| Members | Mode | Matriarch | Patroni |
| --- | --- | --- | --- |
| 1+1+1 | \`on\` | $(both sites-1+1+1 primary-site-lost) |
| 2+2, and etcd in a third place | \`on\` | $(both sites-2+2 primary-site-lost) |
| 2+2+1 | \`quorum\` | $(both sites-2+2+1 primary-site-lost) |
| 2+2+1, round trip of 30 ms | \`quorum\` | $(silence matriarch-sites-30ms primary-site-lost) | not measured |

| The last three tables, on etcd | Trials | Commits lost | Trials with two writers |
| --- | --- | --- | --- |
$(harm Matriarch)
$(harm Patroni)

## What clients notice

All clients write at once to the cluster of [the installation guide](install.md), with the settings of [their page](applications.md).

$(grep -s '' "$figures_folder/clients.md" || say 'Not measured.')

## Major upgrade

Three nodes in \`synchronous_mode: on\` with 500 tables, under one writer, on $(stat -f -c %T "${MATRIARCH_WORK_DIR:-/tmp}"). The tables of the second row are ten times as large.
Each size was tried once.

| PostgreSQL | Data | Time without writes | Whole command | Commits lost |
| --- | --- | --- | --- | --- |
$(grep -h '^| ' "$figures_folder"/matriarch-upgrade-{25,250}.log || say '| not measured | | | | |')
TEXT
  [ ! -s "$figures_folder/failed" ] || printf '\n## Incomplete parts\n\n%s\n' "$(cat "$figures_folder/failed")"
}
