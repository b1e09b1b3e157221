{{- include "matriarch.completeValues" . -}}
{{- $name := include "matriarch.name" . }}
{{- with .Values.application }}
{{- $owner := .owner | default .database | default "" }}
{{- if and (not .database) (or .owner .existingSecret) }}
{{- fail "application.database: is empty, so no role would be made either; name the database" }}
{{- else if or (has $owner (list $.Values.auth.superuser $.Values.auth.replicationUser "public" "none")) (hasPrefix "pg_" $owner) }}
{{- fail (printf "application.owner: '%s' belongs to the agents or to PostgreSQL; choose another name" $owner) }}
{{- else if and .database (not .existingSecret) }}
{{- $kept := (lookup "v1" "Secret" $.Release.Namespace (print $name "-app")).data | default dict }}
{{- $password := get $kept "password" | b64dec | default (randAlphaNum 32) }}
{{- $escaped := urlquery $password | replace "+" "%20" }}
{{- $host := printf "%s.%s.svc" $name $.Release.Namespace }}
{{- $port := $.Values.service.primary.port }}
{{- $mode := ternary "?sslmode=require" "" $.Values.tls.enabled }}
{{- $keys := dict "username" $owner "password" $password "dbname" .database "host" $host "port" (toString $port) }}
{{- $_ := set $keys "uri" (printf "postgresql://%s:%s@%s:%v/%s%s" $owner $escaped $host $port .database $mode) }}
{{- /* Drivers other than libpq send options that they do not know to the server, which refuses them. */}}
{{- $timeouts := "connect_timeout=2&tcp_user_timeout=2000&keepalives_idle=1&keepalives_interval=1" }}
{{- $_ := set $keys "libpq-uri" (print $keys.uri (ternary "&" "?" $.Values.tls.enabled) $timeouts) }}
{{- $_ := set $keys "jdbc-uri" (printf "jdbc:postgresql://%s:%v/%s?user=%s&password=%s%s&connectTimeout=2&tcpKeepAlive=true" $host $port .database $owner $escaped (replace "?" "&" $mode)) }}
{{- if $.Values.pgbouncer.enabled }}
{{- $_ := set $keys "pgbouncer-uri" (printf "postgresql://%s:%s@%s-pgbouncer.%s.svc:%v/%s%s" $owner $escaped $name $.Release.Namespace $.Values.service.pgbouncer.port .database $mode) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-app
  labels: {{ include "matriarch.labels" $ }}
  annotations: {helm.sh/resource-policy: keep} # as long as the volumes
data:
  {{- range $key, $value := $keys }}
  {{ $key }}: {{ b64enc $value | quote }}
  {{- end }}
{{- end }}
{{- end }}
