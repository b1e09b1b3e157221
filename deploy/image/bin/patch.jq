# The body of PATCH /config that applies DYNAMIC_CONFIGURATION, or nothing if the store has it already.
# Input: [the stored configuration, the one that the chart applied last]. $pods is "ready" if all pods are.

def is_object: type == "object";

def without_empty_keys: if is_object then with_entries(select(.value != null) | .value |= without_empty_keys) else . end;

# Yields a null for each stored key that the chart once set and no longer sets. A section is removed only if it has no
# other keys. A slot is removed entirely, because its name alone would still define a slot.
def removed($stored; $new; $are_slots):
  with_entries(.key as $key | select($stored | has($key)) | ($new[$key] == null) as $dropped
    | if (.value | is_object) and ($stored[$key] | is_object) and ($dropped and $are_slots | not) then
        .value |= removed($stored[$key]; $new[$key] | if is_object then . else {} end; $key == "slots")
        | if $dropped and .value == ($stored[$key] | map_values(null)) then .value = null else . end
      else select($dropped) | .value = null end);

def standbys_needed:
  def on: tostring | test("^(true|on|yes|1|quorum)$"; "i");
  if (.synchronous_mode | on) and (.synchronous_mode_strict | on) then .synchronous_node_count // 1 | tonumber? // 1 else 0 end;

.[0] as $stored
| (env.DYNAMIC_CONFIGURATION | fromjson | without_empty_keys) as $new
| (.[1] // {} | without_empty_keys | removed($stored; $new; false)) * $new
| ($stored.majority.applied // {} | with_entries(select(.value == $stored[.key]) | .value = null)) as $of_leader
# Fast failover ends with synchronous mode unless the chart sets it, since a needless failover would then lose commits.
# The choice of standbys that the chart gave the new cluster ends with it too, and so does the majority rule.
| if has("synchronous_mode") and .synchronous_mode == null
  then {fast_failover: null} + if $stored.synchronous_cross_site == "prefer_remote" then {synchronous_cross_site: null} else {} end
    + if $stored.synchronous_majority then {synchronous_majority: null, majority: null} + $of_leader else {} end + .
  # If the chart sets the same value as the leader, the leader must no longer take it for its own and lower it.
  else reduce ($of_leader | keys[] | select($new[.] == $stored[.])) as $key (.; .majority.applied[$key] = null) end
# Strict mode would hold all commits until the new pods have their copies.
| if $pods != "ready" and ($stored * . | standbys_needed) > ($stored | standbys_needed)
  then del(.synchronous_mode, .synchronous_mode_strict, .synchronous_node_count) else . end
# The first backup schedule is sent separately. A schedule is removed entirely, because any remaining key keeps archiving enabled.
| if $stored.backup == null then del(.backup) elif has("backup") and $new.backup == null then .backup = null else . end
| select($stored * . != $stored)
