# The timings of docs/measurements.md, from one run. To be sourced after messages.sh.

. scripts/suites/false-alarms.sh

figures_folder=target/verify/figures
figure_seconds=900

# figures [PATTERN [OPTION...]]: writes target/verify/figures.md; with a pattern, only from the parts whose names match it.
# The options are for the two parts under load, for the two parts named outage, or for the two named alarms.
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
  # These clusters are idle most of the time, so they can share the machine.
  outage_figures three "${@:2}" &
  outage_figures witness "${@:2}" &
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
  figure_seconds=2400 figure patroni-load under_load "$figures_folder/patroni-load" --patroni "$@"
  figure matriarch-alarms matriarch_alarms "$figures_folder/matriarch-alarms" "$@"
  figure patroni-alarms alarms_on patroni "$figures_folder/patroni-alarms" "$@"
  figure matriarch-clients clients "$figures_folder/clients.md"
  for pages in 25 250; do
    figure "matriarch-upgrade-$pages" bench_program UpgradeMain \
      "${MATRIARCH_UPGRADED_POSTGRES_BIN:-${MATRIARCH_POSTGRES_BIN:-}}" "${MATRIARCH_NEWEST_POSTGRES_BIN:-}" "$pages"
  done
}

# outage_figures LAYOUT OPTION...
outage_figures() {
  figure_seconds=3600 figure "outage-$1" installed OutageMain "$figures_folder/outage-$1" --layout "$@"
}

# clients REPORT
clients() { testing/system-tests/install/applications switchovers crash silence && cp target/verify/applications.md "$1"; }

bench_program() {
  "${java:-java}" -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
    -cp "testing/system-tests/target/classes:testing/system-tests/target/lib/*" "io.matriarch.system.bench.$1" "${@:2}"
}

# figure NAME COMMAND...: runs one part. Its log keeps the trials that ended before a failure or the deadline.
figure() {
  local log=$figures_folder/$1.log begun=$SECONDS status=0
  : >"$log"
  [[ $1 =~ $wanted ]] || return 0
  java=${java:-java} setpriv --pdeathsig TERM timeout "$figure_seconds" \
    bash -c '. scripts/lib/messages.sh; . scripts/suites/faults.sh; . scripts/suites/figures.sh; "$@"' figures "${@:2}" >"$log" 2>&1 </dev/null || status=$?
  say "$1: $(minutes_seconds $((SECONDS - begun)))"
  ! grep -q '^skipped: ' "$log" || status=1
  case $status in
    0) ;;
    124) say "- \`$1\` ran out of time." ;;
    *) say "- \`$1\` failed: $({ grep -E '^(failed|skipped|bench): ' "$log" || tail -n 1 "$log"; } | sed 1q)" ;;
  esac >>"$figures_folder/failed"
}

# outage_rows: a row for each disturbance. A cell has the seconds with three databases, and then those with a witness.
outage_rows() {
  LC_ALL=C awk '
    function shown(key) { return key in worst ? sprintf("%.1f", worst[key]) : "-" }
    $1 == "row" && !($2 in title) { name = $2; order[++rows] = name; sub(/^row [^ ]* /, ""); title[name] = $0 }
    $1 == "figure" { key = layout " " $2; if ($3 + 0 > worst[key] + 0) worst[key] = $3 }
    END {
      columns = split("alone primary postmaster standby link", column)
      for (r = 1; r <= rows; r++) {
        printf "| %s |", title[order[r]]
        for (c = 1; c <= columns; c++) printf " %s / %s |", shown("three " order[r] "/" column[c]), shown("witness " order[r] "/" column[c])
        print ""
      }
    }' layout=three "$figures_folder/outage-three.log" layout=witness "$figures_folder/outage-witness.log"
}

# outage_sum NAME: of both layouts.
outage_sum() { cat "$figures_folder"/outage-*.log | LC_ALL=C awk -v name="$1" '$1 == "figure" && $2 == name { sum += $3; n++ } END { print n ? sum : "an unknown number" }'; }

# loaded AGENT NAME FORMAT: a figure under load. In the format, MEDIAN, WORST, SUM and COUNT stand for those of its values.
# EXACT is the median without rounding.
loaded() {
  sed -n "s/^figure $2 //p" "$figures_folder/$1-load.log" | LC_ALL=C sort -n | LC_ALL=C awk -v text="$3" '
    { value[NR] = $1; sum += $1 }
    function shown(number) { return sprintf(number >= 100 ? "%.0f" : number >= 10 ? "%.1f" : "%.2f", number) }
    END {
      median = (value[int((NR + 1) / 2)] + value[int(NR / 2) + 1]) / 2
      sub(/MEDIAN/, shown(median), text)
      sub(/WORST/, shown(value[NR]), text); sub(/SUM/, sum + 0, text); sub(/COUNT/, NR, text); sub(/EXACT/, median, text)
      print NR ? text : "not measured"
    }'
}

# size NAME: an option of the runs under load.
size() { logged "^figure $1 [0-9]*" | sed 's/.* //'; }

# gaps AGENT NAME: the two cells of a fault under load.
gaps() { printf '%s | %s' "$(loaded "$1" "$2" 'MEDIAN s (worst of COUNT: WORST s)')" "$(loaded "$1" "$2-further" 'MEDIAN s (WORST s)')"; }

# outage NAME [PATRONI'S-NAME]: the cells of a fault for both products.
outage() {
  printf '%s | %s | %s / %s' "$(gaps matriarch "$1")" "$(gaps patroni "${2:-$1}")" \
    "$(loaded matriarch "$1-lost" SUM)" "$(loaded patroni "${2:-$1}-lost" SUM)"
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

figures_page() {
  cat <<TEXT
\`./verify --figures\` measured these tables on $(date -u +%F) at commit $(git describe --always --dirty --exclude '*' 2>/dev/null || say unknown), in $(minutes_seconds $((SECONDS - started))) minutes.
The machine has $(logged '^[0-9]* cores, .*PostgreSQL [0-9.]*'). Its load average was $load at the start.${MATRIARCH_JAVA_OPTS:+ The agents ran with the additional JVM options \`$MATRIARCH_JAVA_OPTS\`.}
If a cell is based on several trials, it gives their median, and the worst trial in parentheses.

TEXT
  [[ $wanted == *alarms ]] || figures_tables
  [[ ! matriarch-alarms =~ $wanted && ! patroni-alarms =~ $wanted ]] || alarms_section
  [ ! -s "$figures_folder/failed" ] || printf '\n## Failures\n\n%s\n' "$(cat "$figures_folder/failed")"
}

figures_tables() {
  touch "$figures_folder/clients.md"
  cat <<TEXT
## A disturbance and then a fault

The two clusters of this table ran at the same time.
Each cell gives the longest time without writes in seconds: **first with three database nodes, then with two database nodes and a witness**. A dash means that the case was not measured.

| Disturbance | The disturbance alone (worst trial) | Then the primary's machine dies | Then its postmaster is killed | Then the standby's machine dies | Then the link between the two fails |
| --- | --- | --- | --- | --- | --- |
$(outage_rows)

Of $(outage_sum commits) acknowledged commits, $(outage_sum lost) were lost.

## Beside Patroni

\`./verify --figures load\` measured the tables of this section in one run, on $(date -u +%F). Only one cluster ran at a time. These were the conditions:

- Matriarch was set up by \`init\` and \`join\`, with the built-in store, TLS, the majority rule and \`fast_failover\`.
- $(logged 'Patroni [0-9][0-9.]*') had an $(logged 'etcd [0-9][0-9.]*') server on each node, synchronous mode, failsafe mode, and TLS for PostgreSQL.
- Each product ran with its own default timing: \`ttl\` was $(loaded matriarch ttl EXACT) for Matriarch and $(loaded patroni ttl EXACT) for Patroni, whose minimum is 20.
- Both had $(size data-mb) MB of tables on a disk, pgbench at 50 transactions per second, and $(size connections) idle connections. Both archived with pgBackRest, and each of its calls was delayed by 300 ms.
- Each fault came when at least $(size wal-mb) MB of WAL had been written since the last checkpoint, unless the row names another amount. The nodes shared a page cache, so crash recovery read nothing from the disk.
- The store's leader ran on another machine than the primary, except in the last row.
- Patroni checks its server every 10 s. The unplanned faults of each row were spread evenly over that interval.

One client tried to write to each node every 20 ms. The table gives that client's longest time without writes. *Further gaps* is the sum of its other waits that lasted more than 0.25 s.

| Fault | Matriarch | Matriarch: further gaps | Patroni | Patroni: further gaps | Commits lost (Matriarch / Patroni) |
| --- | --- | --- | --- | --- | --- |
| Switchover | $(outage switchover) |
| The first switchover after the agents have started (one trial) | $(outage first-switchover | sed 's/ ([^)]*)//g') |
| The postmaster is killed | $(outage crash) |
| The postmaster is killed, and Patroni has \`primary_start_timeout: 0\` | $(outage crash crash-failover) |
| The postmaster is killed, with $(size large-wal-mb) MB of WAL to recover | $(outage large-crash) |
| The primary's machine dies | $(outage machine) |
| The primary's machine dies while it also runs the store's leader | $(outage store-leader) |

After a crash of the postmaster, Matriarch [promoted a standby](replication.md#a-primary-that-crashes) in $(loaded matriarch crash-promoted 'SUM of COUNT') trials, and Patroni in $(loaded patroni crash-promoted 'SUM of COUNT'). In the other trials, the same server was restarted.
With \`primary_start_timeout: 0\`, Patroni promoted a standby in $(loaded patroni crash-failover-promoted 'SUM of COUNT') trials, so that row compares a failover with a failover. Matriarch's cells in that row repeat the row above.
With $(size large-wal-mb) MB of WAL, Matriarch promoted a standby in $(loaded matriarch large-crash-promoted 'SUM of COUNT') trials, and Patroni, again with its default setting, in $(loaded patroni large-crash-promoted 'SUM of COUNT').

Matriarch's times for a dead machine require [\`fast_failover\`](replication.md#fast-failover), which Patroni does not have. Without that setting, Matriarch also waits for about \`ttl\`.
Matriarch normally [moves the store's leader away from the primary](own-store.md#the-store-leader) within seconds, so in the last row its fault came just after a switchover to the machine of the store's leader. For Patroni, the benchmark moved etcd's leader to the primary's machine.

The next table shows the same clusters during $(size idle-seconds) idle seconds before the load began. It measures the agent from the Maven build, which needs more memory than the packaged agent.

| Idle process | Matriarch: resident memory | Matriarch: share of a core | Patroni: resident memory | Patroni: share of a core |
| --- | --- | --- | --- | --- |
| The leader's agent |$(idle leader)
| A replica's agent |$(idle replica)
| A server of the store |$(idle store)

The processes of a node share some of that memory, such as Java's libraries. [Interfaces](#interfaces) has the figures for a whole node, which count it once.

## What clients notice

All clients wrote at the same time to the cluster from [the installation guide](install.md), with the settings from [Connecting applications](applications.md).

$(grep -s '' "$figures_folder/clients.md" || say 'Not measured.')

## Major upgrade

\`./verify --figures upgrade\` upgrades three nodes with \`synchronous_mode: on\` and 500 tables, while one client writes. The data is on $(stat -f -c %T "${MATRIARCH_WORK_DIR:-/tmp}").
The tables in the second row are ten times as large as in the first. Each size was measured once.

| PostgreSQL | Data | Time without writes | Whole command | Commits lost |
| --- | --- | --- | --- | --- |
$(grep -h '^| ' "$figures_folder"/matriarch-upgrade-{25,250}.log || say '| not measured | | | | |')

TEXT
}
