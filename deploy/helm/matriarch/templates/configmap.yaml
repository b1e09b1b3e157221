{{- include "matriarch.completeValues" . -}}
{{- include "matriarch.refuseSecrets" . -}}
{{- $name := include "matriarch.name" . -}}
# A change of these settings does not replace the pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-agent
  labels: {{ include "matriarch.labels" . }}
data:
  major-version: {{ quote .Values.majorVersion }}
  bootstrap.yml: |
    bootstrap:
      dcs: {{ include "matriarch.firstDynamicConfiguration" . }}
      {{- with .Values.restore }}
      {{- if .from }}
      method: restore
      restore:
        command: >-
          sh -c 'exec pgbackrest --stanza={{ .from }} restore
          {{- with .targetTime }} --type=time "--target={{ . }}" --target-action=promote{{ end }}
          {{- /* Each attempt gets a new directory, because a failed attempt leaves its files behind. */}}
          {{- if $.Values.persistence.wal.size }} --link-map=pg_wal=$(mktemp -d $WAL_VOLUME/restored.XXX){{ end }}'
        no_params: true
        keep_existing_recovery_conf: true
      {{- else if .targetTime }}
      {{- fail "restore.from: is empty though restore.targetTime is set; name the cluster that was backed up" }}
      {{- end }}
      {{- end }}
  {{- if or .Values.backup.enabled .Values.restore.from }}
  pgbackrest.conf: |
    {{- include "matriarch.pgbackrest" . | nindent 4 }}
  {{- end }}
