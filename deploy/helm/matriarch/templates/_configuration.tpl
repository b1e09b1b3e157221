{{/* The settings that the job applies after every install and upgrade. */}}
{{- define "matriarch.dynamicConfiguration" -}}
{{- $parameters := include "matriarch.walLimits" . | fromJson -}}
{{- with include "matriarch.memoryLimitMiB" .Values.resources -}}
{{- $_ := set $parameters "shared_buffers" (printf "%dMB" (div (int .) 4)) -}}
{{- end -}}
{{- $sync := .Values.synchronous -}}
{{- if and (or $sync.quorum $sync.strict) (not $sync.enabled) -}}
{{- fail "synchronous.enabled: is false, so quorum and strict would have no effect; set it to true" -}}
{{- end -}}
{{- if and $sync.strict (lt (int .Values.replicaCount) 2) -}}
{{- fail "synchronous.strict: with replicaCount 1, every commit would wait forever for a standby; add a replica" -}}
{{- end -}}
{{- $own := dict "postgresql" (dict "parameters" $parameters) -}}
{{- if .Values.dynamicConfiguration }}{{ $own = merge $own (dict "ttl" 20 "loop_wait" 5 "retry_timeout" 7) }}{{ end -}}
{{- if $sync.enabled -}}
{{- if or (kindIs "bool" $sync.enabled) $sync.quorum $sync.strict -}}
{{- $_ := set $own "synchronous_mode" (ternary "quorum" true $sync.quorum) -}}
{{- end -}}
{{- /* Default values are omitted, so that an upgrade keeps a stricter setting that an operator has made. */ -}}
{{- if $sync.strict }}{{ $_ := set $own "synchronous_mode_strict" true }}{{ end -}}
{{- if gt (int $sync.nodeCount) 1 }}{{ $_ := set $own "synchronous_node_count" $sync.nodeCount }}{{ end -}}
{{- end -}}
{{- if kindIs "bool" .Values.fastFailover }}{{ $_ := set $own "fast_failover" .Values.fastFailover }}{{ end -}}
{{- if include "matriarch.replacesOriginal" . }}{{ $_ := set $own "archive_owner" (include "matriarch.name" .) }}{{ end -}}
{{- if .Values.backup.enabled -}}
{{- $_ := set $own "backup" dict -}}
{{- range $kind := list "full" "incremental" "drill" -}}
{{- with get $.Values.backup (print $kind "EveryHours") | int -}}
{{- /* The agent accepts at most four digits in an interval. */ -}}
{{- $_ := set $own.backup $kind (ternary (printf "%dh" .) (printf "%dd" (min 9999 (div . 24))) (lt . 10000)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $all := mergeOverwrite $own (deepCopy .Values.dynamicConfiguration) -}}
{{- include "matriarch.dropEmptyKeys" $all -}}
{{- if include "matriarch.inheritedWalLimitIsTooHigh" . -}}
{{- $_ := set $all.postgresql.parameters "max_slot_wal_keep_size" (include "matriarch.walLimits" . | fromJson).max_slot_wal_keep_size -}}
{{- end -}}
{{- with include "matriarch.dynamicHba" . }}{{ $_ := set $all.postgresql "pg_hba" (fromJsonArray .) }}{{ end -}}
{{ toJson $all }}
{{- end }}

{{- define "matriarch.chosenParameters" -}}
{{ get (.Values.dynamicConfiguration.postgresql | default dict) "parameters" | default dict | toJson }}
{{- end }}

{{/* helm upgrade --reuse-values carries over 4GB, the default of chart 0.2.0, even if the volume cannot hold that much. */}}
{{- define "matriarch.inheritedWalLimitIsTooHigh" -}}
{{- $limit := (include "matriarch.chosenParameters" . | fromJson).max_slot_wal_keep_size | toString -}}
{{- if and (eq $limit "4GB") (le (include "matriarch.walVolumeMiB" . | int) 4096) }}true{{ end -}}
{{- end }}

{{- define "matriarch.walVolumeMiB" -}}
{{ include "matriarch.mebibytes" (.Values.persistence.wal.size | default .Values.persistence.size) }}
{{- end }}

{{/* The WAL for a lost replica may take half of a WAL volume, or a quarter of a volume that also holds the tables. */}}
{{- define "matriarch.walLimits" -}}
{{- $kept := div (include "matriarch.walVolumeMiB" . | int) (empty .Values.persistence.wal.size | ternary 4 2) | min 16384 | max 128 -}}
{{- $limits := dict "max_slot_wal_keep_size" (printf "%dMB" $kept) -}}
{{- if lt $kept 1024 }}{{ $_ := set $limits "max_wal_size" (printf "%dMB" $kept) }}{{ end -}}
{{ toJson $limits }}
{{- end }}

{{/*
The settings that a new cluster gets, but an existing cluster does not, unless the values set them. A template cannot tell
the two cases apart, so the job decides; see defaults.jq in the image.
*/}}
{{- define "matriarch.newClusterDefaults" -}}
{{- $chosen := .Values.dynamicConfiguration -}}
{{- $defaults := dict -}}
{{- if and .Values.synchronous.enabled (not (hasKey (include "matriarch.dynamicConfiguration" . | fromJson) "synchronous_mode")) -}}
{{- $_ := set $defaults "synchronous_mode" true -}}
{{- end -}}
{{- /* Without failsafe mode, a short ttl would stop the primary at every brief outage of the API server. */ -}}
{{- if and (eq (toString $chosen.failsafe_mode) "true") (not (pick $chosen "ttl" "loop_wait" "retry_timeout")) -}}
{{- $defaults = merge $defaults (dict "ttl" 10 "loop_wait" 2 "retry_timeout" 3) -}}
{{- end -}}
{{- if and (gt (include "matriarch.walVolumeMiB" . | int) 4096) (not (hasKey (include "matriarch.chosenParameters" . | fromJson) "max_slot_wal_keep_size")) -}}
{{- $_ := set $defaults "postgresql" (dict "parameters" (include "matriarch.walLimits" . | fromJson)) -}}
{{- end -}}
{{ toJson $defaults }}
{{- end }}

{{/*
A restored cluster with the same name as its source also has the same pgBackRest stanza, and would write into the source's
backups. restore.newOwner permits that. It includes the namespace, so the same values permit nothing in another namespace.
An existing release that uses the default repository path of its own namespace can be upgraded without the permission.
*/}}
{{- define "matriarch.replacesOriginal" -}}
{{- $name := include "matriarch.name" . -}}
{{- $self := print .Release.Namespace "/" $name -}}
{{- if eq .Values.restore.newOwner $self }}true
{{- else if and .Values.backup.enabled (eq .Values.restore.from $name) (or .Release.IsInstall (get .Values.backup.options "repo1-path")) -}}
{{- fail (printf "restore.from: %s is this cluster's name too, so the copy would write into its source's backups; choose another release name, or set backup.enabled=false. If it replaces the original, set restore.newOwner=%s" $name $self) -}}
{{- end -}}
{{- end }}

{{/*
The pg_hba rules of dynamicConfiguration, with added rules for the agent and for replication if those are missing. The
result is empty if there are no such rules, or if tls.enabled is set and a rule admits remote connections without TLS.
*/}}
{{- define "matriarch.dynamicHba" -}}
{{- $lines := get (.Values.dynamicConfiguration.postgresql | default dict) "pg_hba" -}}
{{- if and $lines (kindIs "slice" $lines) -}}
{{- $text := join "\n" $lines -}}
{{- $admitting := regexReplaceAll `(?m)^.*\sreject\s*(#.*)?$` $text "" -}}
{{- if not (and .Values.tls.enabled (regexMatch `(?m)^\s*host(nossl|nogssenc)?\s` $admitting)) -}}
{{- if not (regexMatch `(?m)^\s*local\s` $text) -}}
{{- $lines = concat $lines (list "local all all trust" "local replication all trust") -}}
{{- end -}}
{{- if not (regexMatch `(?m)^\s*host\w*\s+(\S+,)?replication[\s,]` $admitting) -}}
{{- $type := ternary "hostssl" "host" .Values.tls.enabled -}}
{{- $lines = append $lines (printf "%s replication %q all scram-sha-256" $type .Values.auth.replicationUser) -}}
{{- end -}}
{{- toJson $lines -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
The settings of a new cluster. Only the pod that creates the cluster reads them, so they do not affect an upgrade.
Without synchronous_mode, the agent chooses the majority rule. It would take maximum_lag_on_failover or
synchronous_standby_names for a choice of another kind of replication, so with those keys the chart names the rule itself.
*/}}
{{- define "matriarch.firstDynamicConfiguration" -}}
{{- $first := mergeOverwrite (include "matriarch.dynamicConfiguration" . | fromJson) (omit (include "matriarch.newClusterDefaults" . | fromJson) "synchronous_mode") -}}
{{- if hasKey $first "synchronous_mode" -}}
{{- else if not .Values.synchronous.enabled }}{{ $_ := set $first "synchronous_mode" false -}}
{{- else if list $first .Values.localConfiguration | toJson | regexMatch "maximum_lag_on_failover|synchronous_standby_names" -}}
{{- $first = mergeOverwrite (dict "synchronous_mode" "quorum" "synchronous_majority" true) $first -}}
{{- end -}}
{{- $synchronous := and .Values.synchronous.enabled (regexMatch "^(?i)(true|on|yes|1|quorum|)$" (get $first "synchronous_mode" | toString)) -}}
{{- if and $synchronous (not (hasKey $first "fast_failover")) }}{{ $_ := set $first "fast_failover" true }}{{ end -}}
{{- if and $synchronous (not (hasKey $first "synchronous_cross_site")) }}{{ $_ := set $first "synchronous_cross_site" "prefer_remote" }}{{ end -}}
{{ toJson $first }}
{{- end }}

{{/* The agent's configuration file. It overrides the image's defaults, and localConfiguration overrides it. */}}
{{- define "matriarch.localConfiguration" -}}
scope: {{ include "matriarch.name" . | quote }}
{{- if .Values.application.database }}
# With --wait, the job runs only after all pods are ready. The pods of a parent chart may need the database to become ready.
bootstrap: {post_init: create-application}
{{- end }}
kubernetes:
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "matriarch.storeLabels" . }}
  {{- with .Values.store }}
  scope_label: {{ quote .scopeLabel }}
  role_label: {{ quote .roleLabel }}
  leader_label_value: {{ quote .primaryLabelValue }}
  use_endpoints: {{ .useEndpoints }}
  {{- end }}
  ports: [{name: postgresql, port: 5432}]
  primary_service: {{ include "matriarch.name" . | quote }}
postgresql:
  authentication:
    superuser: {username: {{ quote .Values.auth.superuser }}}
    replication: {username: {{ quote .Values.auth.replicationUser }}}
  {{- if or .Values.tls.enabled .Values.backup.enabled }}
  parameters:
  {{- end }}
    {{- if .Values.tls.enabled }}
    ssl: "on"
    {{- end }}
    {{- if .Values.backup.enabled }}
    archive_mode: "on"
    archive_command: pgbackrest --stanza={{ include "matriarch.name" . }} archive-push "%p"
    archive_timeout: 60s
    {{- end }}
  {{- if .Values.tls.enabled }}
    ssl_cert_file: /etc/tls/tls.crt
    ssl_key_file: /etc/tls/tls.key
  {{- end }}
  {{- if include "matriarch.dynamicHba" . }}
  pg_hba: []
  {{- else if .Values.tls.enabled }}
  pg_hba:
    - local all all trust
    - local replication all trust
    - hostssl all all all scram-sha-256
    - hostssl replication all all scram-sha-256
  {{- end }}
  {{- if .Values.backup.enabled }}
  recovery_conf: {restore_command: 'pgbackrest --stanza={{ include "matriarch.name" . }} archive-get %f "%p"'}
  {{- end }}
{{- end }}

{{- define "matriarch.pgbackrest" -}}
{{- $backup := .Values.backup -}}
{{- $options := dict "repo1-type" "s3" "repo1-path" (print "/" .Release.Namespace) "repo1-retention-full" $backup.keepFull "repo1-bundle" "y" "compress-type" "zst" "start-fast" "y" "log-level-file" "off" "spool-path" "/tmp/spool" -}}
{{- range $key, $value := $backup.options }}{{ $_ := set $options $key $value }}{{ end -}}
{{- include "matriarch.dropEmptyKeys" $options -}}
{{- if eq (get $options "repo1-type") "s3" -}}
{{- range $key, $value := $backup.s3 -}}
{{- $_ := set $options (print "repo1-s3-" $key) (required (printf "backup.s3.%s: is empty; backup and restore need it" $key) $value) -}}
{{- end -}}
{{- end -}}
[global]
{{- range $key, $value := $options }}
{{- range kindIs "slice" $value | ternary $value (list $value) }}
{{ $key }}={{ include "matriarch.pgbackrestValue" (list $key .) }}
{{- end }}
{{- end }}
{{- range list (include "matriarch.name" .) .Values.restore.from | compact | uniq }}
[{{ . }}]
pg1-path={{ include "matriarch.dataDirectory" $ }}
pg1-socket-path=/tmp
pg1-user={{ $.Values.auth.superuser }}
{{- end }}
{{- end }}

{{/* Formats an option for pgBackRest. YAML reads both n and off as false, and Go prints a large number with an exponent. */}}
{{- define "matriarch.pgbackrestValue" -}}
{{- $key := first . }}{{ $value := last . -}}
{{- if kindIs "bool" $value }}{{ ternary "y" (regexMatch "^(log-level-.*|archive-mode)$" $key | ternary "off" "n") $value }}
{{- else if kindIs "string" $value }}{{ $value }}
{{- else if kindIs "map" $value }}{{ fail (printf "backup.options.%s: is a map; write a list of KEY=VALUE" $key) }}
{{- else }}{{ toJson $value }}
{{- end -}}
{{- end }}

{{/* The auth_query qualifies every name, because it runs as the superuser in a database whose owner can change search_path. */}}
{{- define "matriarch.pgbouncerIni" -}}
{{- $query := "SELECT rolname, rolpassword FROM pg_catalog.pg_authid WHERE rolname OPERATOR(pg_catalog.=) $1 AND rolcanlogin AND (rolvaliduntil IS NULL OR rolvaliduntil OPERATOR(pg_catalog.>) pg_catalog.now())" -}}
{{- $settings := dict "listen_addr" "*" "pool_mode" "transaction" "server_reset_query_always" 1 "server_idle_timeout" 3 "tcp_keepidle" 10 "tcp_keepintvl" 5 "tcp_keepcnt" 3 "max_client_conn" 1000 "auth_type" "scram-sha-256" "auth_file" "/tmp/users.txt" "auth_user" .Values.auth.superuser "auth_query" $query "ignore_startup_parameters" "extra_float_digits" "log_connections" 0 "log_disconnections" 0 -}}
{{- if .Values.tls.enabled -}}
{{- $_ := merge $settings (dict "client_tls_sslmode" "require" "client_tls_cert_file" "/etc/tls/tls.crt" "client_tls_key_file" "/etc/tls/tls.key" "server_tls_sslmode" "require") -}}
{{- end -}}
{{- range $key, $value := .Values.pgbouncer.settings -}}
{{- if has $key (list "listen_port" "unix_socket_dir") }}{{ fail (printf "pgbouncer.settings.%s: is set by the chart; remove it" $key) }}{{ end -}}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $settings $key $value }}{{ end -}}
{{- end -}}
[pgbouncer]
listen_port = 6432
unix_socket_dir = /tmp
{{- range $key, $value := $settings }}
{{ $key }} = {{ if kindIs "string" $value }}{{ $value }}{{ else if kindIs "bool" $value }}{{ ternary 1 0 $value }}{{ else }}{{ toJson $value }}{{ end }}
{{- end }}
%include /tmp/databases.ini
{{ end }}

{{- define "matriarch.pgbouncerFollower" -}}
{{- $member := mergeOverwrite (include "matriarch.localConfiguration" . | fromYaml) (deepCopy .Values.localConfiguration) -}}
{{- $own := dict "host" "/tmp" "include_file" "/tmp/databases.ini" "manage_pools" true "databases" .Values.pgbouncer.databases -}}
{{- $file := pick $member "scope" "namespace" "kubernetes" -}}
{{- with $member.log }}{{ $_ := set $file "log" (omit . "dir") }}{{ end -}}
{{ set $file "pgbouncer" $own | toYaml }}
{{ end }}
