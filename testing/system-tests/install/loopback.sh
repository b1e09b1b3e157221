# A cluster of init and join on loopback addresses, which ends with the trial that sources this.
# shellcheck shell=bash

bin=$(realpath -m "$(dirname "${BASH_SOURCE[0]}")/../../../agent/ha-server/target/matriarch/bin")
programs=${MATRIARCH_POSTGRES_BIN:?name the folder of the PostgreSQL programs}
work=$(mktemp -d "${MATRIARCH_WORK_DIR:-/tmp}/$(basename "$0").XXXXXX")
chmod 755 "$work"
net=127.$((RANDOM % 200 + 20)).$((RANDOM % 250))
started=()

say() { printf '%3d s  %s\n' "$SECONDS" "$*"; }
fail() { say "FAILED: $*" && exit 1; }

with_descendants() {
  local pid
  for pid; do
    printf '%s\n' "$pid"
    # shellcheck disable=SC2046
    with_descendants $(pgrep -P "$pid")
  done
}

# processes NUMBER: the agent, the store and PostgreSQL of a node.
processes() {
  # shellcheck disable=SC2046
  with_descendants $(head -q -n 1 "$work/node$1"/*.pid "$work/node$1/data/postmaster.pid" 2>/dev/null)
}

end() {
  local status=$?
  set +e
  [ "$status" -eq 0 ] || tail -n 30 "$work"/*.log "$work"/node?/*.log
  # shellcheck disable=SC2046
  kill -KILL $(with_descendants "${started[@]}" && processes 1 && processes 2 && processes 3) 2>/dev/null
  wait 2>/dev/null
  rm -rf "$work"
  exit "$status"
}
trap end EXIT

# await WHAT COMMAND...
await() {
  local deadline=$((SECONDS + 180))
  until "${@:2}"; do
    [ "$SECONDS" -lt "$deadline" ] || fail "$1"
    sleep 0.5
  done
}

# A server that listens on every address takes its port on ours too.
free_ports() {
  local port
  base=$((15000 + RANDOM % 4000))
  for port in $(seq "$base" $((base + 6))); do
    [ -z "$(awk -v port=":$(printf %04X "$port")$" '$2 ~ port' /proc/net/tcp*)" ] || return 1
  done
}

# set_up NUMBER COMMAND...
set_up() {
  "$bin/matriarch" "${@:2}" --dir "$work/node$1" --name "node$1" --address "$net.$1" --bin-dir "$programs" \
    --pg-port "$base" --api-port $((base + 1)) --store-port $((base + 3)) >"$work/set-up$1.log" 2>&1 || fail "$2 on node$1"
}

ctl() { "$bin/matriarchctl" -c "$work/node1/matriarch.yml" "$@"; }
ask() { curl -fsS --noproxy '*' --max-time 60 "$@"; }
member() { ask --max-time 3 --cacert "$work/app/ca.crt" "https://$net.$1:$((base + 1))/$2" 2>/dev/null; }
is_whole() { member 1 cluster | tr -d '\n' | grep -P '^(?=(.*quorum_standby){2})(.*"streaming"){2}' >/dev/null; }

primary() {
  local node
  for node in 1 2 3; do ! member "$node" primary >/dev/null || { printf '%s\n' "$node" && return; }; done
  return 1
}

# set_up_cluster: three nodes with the database orders, and ca.crt in the folder app. The role app owns that database.
set_up_cluster() {
  local invitation
  await "no free ports" free_ports
  # At twice the times, a busy machine is not taken for a lost one.
  set_up 1 init --cluster orders --set fast_failover_scale=2
  read -r -a invitation < <(sed -E 's/MATRIARCH_TOKEN=([^ ]+) (.*)/\2 --token \1/' "$work/set-up1.log" | grep -o 'join .*' | tail -n 1)
  set_up 2 "${invitation[@]}"
  set_up 3 "${invitation[@]}"
  PGPASSWORD=$(sed -n '/superuser:/,/password:/s/.*password: .\{0,1\}\([0-9a-f]\{32\}\).*/\1/p' "$work/node1/matriarch.yml") \
    "$programs/psql" -X -q -v ON_ERROR_STOP=1 -h "$net.1" -p "$base" -U postgres -c "CREATE ROLE app LOGIN PASSWORD 'secret'" \
    -c 'CREATE DATABASE orders OWNER app' -c '\c orders' -c 'CREATE TABLE orders (id bigint PRIMARY KEY)' -c 'GRANT ALL ON orders TO app'
  mkdir "$work/app" && cp "$work/node1/keys/ca.crt" "$work/app"
  say "three nodes are set up"
}
