# The part of roll-out that brings the cluster to MAJOR_VERSION. The way back loses writes, so no value and no
# helm rollback takes it: that and the finish are commands of an operator.

wanted=${MAJOR_VERSION:-} begun=''
upgrade_command="kubectl exec -it $name-0 -- matriarchctl upgrade $name"

in_image() { [[ -z $1 || -d /usr/lib/postgresql/$1 ]]; }

# Sets progress, run, phase, spare, taken_back and the leader's version. Fails while an upgrade is under way.
read_upgrade() {
  local pod
  version=''
  for pod in ${leader:-"${!address_of[@]}"}; do
    progress=''
    [ "${address_of[$pod]}" != - ] || continue
    progress=$(agent "${address_of[$pod]}" ha/upgrade -m 10 2>/dev/null) && break
    # Patroni and older agents lack the route.
    [[ $? -eq 22 || -z $leader ]] || return 1
    progress=''
  done
  read -r run phase spare < <(jq -r '"\(.run.id) " + if .rehearsal.state == "running" then "rehearsing"
    elif .run.phase != "open" then .run.phase elif .run.analyzed then "open " + .run.spare else "analyzing" end' <<<"$progress")
  taken_back=$(jq -r 'first((.rehearsal | select(.cancelled and .action == "start")),
    (.run | select(.phase == "returned" or .message == "an operator took it back"))).id' <<<"$progress")
  [[ $phase =~ ^(|open|finished|returned|abandoned)$ ]] || { tell "the major upgrade is $phase"; return 1; }
  [ -z "$leader" ] || version=$(agent "${address_of[$leader]}" patroni -m 10 | jq '(.server_version // empty) / 10000 | floor')
}

# Before any pod is replaced.
check_version() {
  in_image "$version" || give_up "image: lacks PostgreSQL $version, which the cluster runs; build it with --build-arg POSTGRES=\"$version${wanted:+ $wanted}\""
  [[ -z $wanted || $wanted -ge ${version:-0} ]] ||
    give_up "majorVersion: is $wanted, but the cluster runs $version; set that${spare:+, or first give up all writes since the upgrade with: $upgrade_command --back}"
}

# of_attempt FILTER: on the rehearsal and the run that this job has begun.
of_attempt() { jq -r --arg id "$begun" '[.rehearsal, .run | select((.id | tostring) == $id) | '"$1"'] | unique[]' <<<"$progress"; }

# Succeeds when the cluster has the wanted version.
reach_version() {
  local answer
  [[ -n $version || -z $wanted ]] || return 1
  if [ "${wanted:-$version}" = "$version" ]; then
    [ -z "$taken_back" ] || annotate returned "$taken_back"
    return
  fi
  if [ -n "$begun" ]; then
    [[ $run != "$begun" || ! $phase =~ open|finished ]] || return 1
    give_up "the cluster stays on PostgreSQL $version; see $upgrade_command"$'\n'"$(of_attempt '.refusals[]?, (.message // empty)')"
  fi
  if [ -n "$taken_back" ]; then
    answer=$(annotation returned) || return 1
    [ "$answer" = "$taken_back" ] || give_up "majorVersion: is $wanted, but the last upgrade was taken back; set $version first, also before another attempt"
  fi
  # The upgrade judges by the store, which hears of a stream some seconds after the readiness probe.
  agent "${address_of[$leader]}" cluster -m 10 | jq -e --arg spare "$spare" \
    'all(.members[]; .state == "streaming" or (.role | endswith("leader")) or .name == $spare)' >/dev/null ||
    { tell "waiting for all replicas to stream"; return 1; }
  tell "upgrading from PostgreSQL $version to $wanted"
  if answer=$(order POST "${address_of[$leader]}" ha/upgrade <<<"{\"action\": \"start\", \"version\": $wanted}"); then begun=$answer; else tell "$answer"; fi
  return 1
}
