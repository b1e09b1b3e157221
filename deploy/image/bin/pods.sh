# Functions that access the cluster's pods and their agents. POD_SELECTOR holds the labels of the pods.

account=/var/run/secrets/kubernetes.io/serviceaccount

bracketed() { if [[ $1 == *:* ]]; then echo "[$1]"; else echo "$1"; fi; }

# request AUTHORIZATION CURL-ARGUMENT...: the secret is in no command line.
request() { curl -gsS --fail-with-body --noproxy '*' --connect-timeout 3 -m 60 -H @<(echo "Authorization: $1") "${@:2}"; }

# kubernetes GROUP PATH CURL-ARGUMENT...: in this pod's namespace.
kubernetes() {
  request "Bearer $(<"$account/token")" --cacert "$account/ca.crt" -m 15 "${@:3}" \
    "https://$(bracketed "$KUBERNETES_SERVICE_HOST"):$KUBERNETES_SERVICE_PORT/$1/namespaces/$(<"$account/namespace")/$2"
}

# agent ADDRESS PATH CURL-ARGUMENT...: reads a route that needs no credentials.
agent() { curl -gsS --fail-with-body --noproxy '*' --connect-timeout 3 -m 60 "${@:3}" "http://$(bracketed "$1"):8008/$2"; }

# signed METHOD ADDRESS PATH: sends the input as a signed request, and prints the answer followed by its status code.
# A pod gets the password itself only if its member key says that it cannot check signatures, as Patroni's does.
signed() {
  local signs answer
  signs=$(kubernetes api/v1 pods -G --data-urlencode "labelSelector=$POD_SELECTOR" </dev/null | jq --arg address "$2" '
    all(.items[] | select(.status.podIP == $address) | .metadata.annotations.status // empty | fromjson; .signs == true)')
  answer=$("${BASH_SOURCE[0]%/*}"/roll-out-java send "$1" "http://$(bracketed "$2"):8008" "$3" "${signs:-true}") || return 1
  printf %s "$answer"
  [[ $answer == *2[0-9][0-9] ]]
}

# order METHOD ADDRESS PATH: the same without the status code.
order() {
  local answer status=0
  answer=$(signed "$@") || status=$?
  printf '%s\n' "${answer%???}"
  return "$status"
}

# A line for each pod, the oldest first: name, address, state, revision. The state "lost" means that the pod should
# have terminated by now, as on a dead node. The state "crashing" means that its agent exits at every start.
pods() {
  kubernetes api/v1 pods -G --data-urlencode "labelSelector=$POD_SELECTOR" | jq -r '.items // [] | sort_by(.metadata.creationTimestamp)[] | [
    .metadata.name,
    .status.podIP // "-",
    if .metadata.deletionTimestamp then (if (.metadata.deletionTimestamp | fromdate) < now - 60 then "lost" else "ending" end)
    elif any(.status.conditions[]?; .type == "Ready" and .status == "True") then "ready"
    elif any(.status.containerStatuses[]?; .name == "postgresql" and .restartCount >= 3 and .state.waiting.reason == "CrashLoopBackOff")
    then "crashing" else "unready" end,
    .metadata.labels["controller-revision-hash"] // "-"] | join(" ")'
}

# passes ADDRESS HEALTH-CHECK
passes() { [ "$1" != - ] && agent "$1" "$2" -m 10 >/dev/null 2>&1; }

# majority_patch STATEFULSET COUNT: reads the dynamic configuration, and prints the patch with which the majority rule
# counts only the first COUNT pods, if a patch is needed. A pod that has returned after its removal may count again.
majority_patch() {
  jq -c --arg name "$1" --argjson count "$2" '.majority.members // {}
    | with_entries((.key | ltrimstr($name + "-") | try (tonumber < $count)) as $stays | select(.value != $stays) | .value = if $stays then null else false end)
    | select(length > 0) | {majority: {members: .}}'
}

# await_candidate NAME ADDRESS CANDIDATE: while a member of the failsafe topology is silent, as after scaling down, an
# agent does not take over in its first ttl. That time passes here, where the leader still takes writes.
await_candidate() {
  local listed ttl seconds
  listed=$(agent "$2" failsafe -m 10 2>/dev/null) && ttl=$(agent "$2" config -m 10 | jq '.ttl // 30 | tonumber') &&
    seconds=$(kubernetes api/v1 pods -G --data-urlencode "labelSelector=$POD_SELECTOR" |
      jq -e --argjson listed "$listed" --argjson ttl "$ttl" --arg leader "$1" --arg candidate "$3" '
        [.items[] | select(.metadata.deletionTimestamp | not) | {key: .metadata.name,
          value: .status.conditions[]? | select(.type == "Ready" and .status == "True") | .lastTransitionTime | fromdate}]
        | from_entries | select(($listed | keys) - keys - [$leader] != [])
        | [.[$candidate] + $ttl - now, $ttl] | min | ceil | select(. > 0)') && [ -n "$seconds" ] || return 0
  echo "waiting $seconds s until $3 may take over"
  sleep "$seconds"
}

# switch_over NAME ADDRESS CANDIDATE: from this leader, asking the agent at this address. A named candidate need not ask
# the others before it takes over.
switch_over() {
  await_candidate "$@" && order POST "$2" switchover <<<"{\"leader\": \"$1\", \"candidate\": \"$3\"}"
}
