# Prints the configuration that the job applies: $values, completed with the settings that the user has left to the chart.
# NEW_CLUSTER_DEFAULTS holds those settings as a new cluster gets them. An existing cluster keeps what it has.
# Input: [the stored configuration, the configuration that the chart applied last, or null before its first job].

def timing: {ttl, loop_wait, retry_timeout};

def is_on: tostring | test("^(true|on|yes|1|quorum)$"; "i");

.[0] as $stored | .[1] as $applied
| (env.NEW_CLUSTER_DEFAULTS // "{}" | fromjson) as $defaults
| if $defaults == {} then $values else
    $values | fromjson
    # $values has the longer timing of chart 0.2.0. It stays if the chart applied it last, or if the chart is taking over
    # a cluster that it has not created with the shorter timing.
    | if $defaults.ttl == null then .
      elif $applied == null and ($stored | timing) != ($defaults | timing) then .
      elif $applied != null and ($applied | timing) == timing then .
      else . + ($defaults | timing) end
    # A synchronous mode that came from the chart is applied again, so that a later synchronous.enabled=false removes it.
    # The chart does not touch a mode that an operator has enabled with edit-config. Under the majority rule, the
    # cluster keeps the kind of synchronous mode that it has.
    | (if $stored.synchronous_majority | is_on then $stored.synchronous_mode else true end) as $mode
    | if $defaults.synchronous_mode and ($stored.synchronous_mode | is_on)
        and (if $applied == null then $stored.synchronous_mode == $mode else $applied.synchronous_mode != null end)
      then .synchronous_mode = $mode else . end
    # A limit below the 4GB of chart 0.2.0 could invalidate a slot that lags.
    | if $defaults.postgresql.parameters.max_slot_wal_keep_size and ($applied // $stored).postgresql.parameters.max_slot_wal_keep_size == "4GB"
      then .postgresql.parameters.max_slot_wal_keep_size = "4GB" else . end
    | tojson
  end
