# Whether ./quickstart works, and a patronictl understands what its nodes wrote. To be sourced after results.sh.

# shows_cluster TEXT: one leader, two replicas, all of them running.
shows_cluster() {
  [ "$(grep -Ec '\| +(\+ )?node[123] ' <<<"$1")" -eq 3 ] &&
    [ "$(grep -Ec '\| Leader +\| running ' <<<"$1")" -eq 1 ] &&
    [ "$(grep -Ec '\| (Replica|Sync Standby|Quorum Standby) +\| (running|streaming) ' <<<"$1")" -eq 2 ]
}

# patronictl_check PATRONICTL CONFIG: asks for a while, since a node's record is as old as loop_wait.
patronictl_check() {
  local list='' topology='' attempt
  for attempt in $(seq 10); do
    list=$("$1" -c "$2" list 2>&1 || true)
    topology=$("$1" -c "$2" topology 2>&1 || true)
    if shows_cluster "$list" && shows_cluster "$topology" && [ "$(grep -c '| + node' <<<"$topology")" -eq 2 ]; then
      say "$topology"
      return 0
    fi
    sleep 2
  done
  say "patronictl does not show one leader and two replicas (asked $attempt times):"
  say "$list"
  say "$topology"
  return 1
}

# check_quickstart GENERATION: keeps the cluster for that patronictl to look at.
check_quickstart() (
  local log=$logs/quickstart.log second
  if [ -z "${MATRIARCH_POSTGRES_BIN:-}" ]; then
    skip "./quickstart" "$postgres_missing"
    skip "patronictl on the quickstart" "there is no cluster to look at"
    return 0
  fi
  # The log of an earlier run would be judged until tee has emptied it.
  : >"$log"
  ./quickstart --keep > >(tee "$log" | sed -u 's/^/  /') 2>&1 </dev/null &
  quickstart_pid=$!
  trap 'kill "$quickstart_pid" 2>/dev/null || true; wait "$quickstart_pid" || true' EXIT
  for second in $(seq 600); do
    if ! kill -0 "$quickstart_pid" 2>/dev/null || grep -q 'to stop and remove' "$log"; then break; fi
    sleep 1
  done
  if grep -q 'lost acknowledged writes: .*(0 of them confirmed' "$log" && ! grep -q '^quickstart: ' "$log"; then
    pass "./quickstart: $(sed -n 's/^ *\(lost acknowledged writes.*\)/\1/p' "$log")"
  else
    fail "./quickstart; see $log (after $second s)"
  fi
  local config patronictl=$cache/patroni-$1/bin/patronictl
  config=$(sed -n 's/^ *patronictl -c \([^ ]*\) list$/\1/p' "$log")
  if [ -x "$patronictl" ]; then
    step "patronictl $1 shows the quickstart's cluster" patronictl_check "$patronictl" "$config" || true
  else
    skip "patronictl $1 on the quickstart" "there is none in $cache"
  fi
)
