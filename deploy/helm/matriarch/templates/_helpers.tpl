{{- define "matriarch.name" -}}
{{- $name := .Values.fullnameOverride | default .Release.Name -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,48}[a-z0-9])?$" $name) -}}
{{- fail (printf "fullnameOverride: '%s' cannot name a service; use up to 50 small letters, digits and hyphens, a letter first" $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* Of the chart's own objects, which the agents must not take for the store's. */}}
{{- define "matriarch.labels" -}}
{{ dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{- define "matriarch.storeLabels" -}}
{{ .Values.store.labels | default (dict "application" "matriarch") | toJson }}
{{- end }}

{{/* Agents, services and the StatefulSet find the members by these. */}}
{{- define "matriarch.selector" -}}
{{ set (include "matriarch.storeLabels" . | fromJson) .Values.store.scopeLabel (include "matriarch.name" .) | toJson }}
{{- end }}

{{- define "matriarch.secret" -}}
{{ .Values.auth.existingSecret | default (include "matriarch.name" .) }}
{{- end }}

{{- define "matriarch.account" -}}
{{ .Values.serviceAccount.name | default (include "matriarch.name" .) }}
{{- end }}

{{/* The job shares an account that the user brings, if the chart can give it the rights. */}}
{{- define "matriarch.rolloutAccount" -}}
{{- $shared := and .Values.rbac.create (not .Values.serviceAccount.create) -}}
{{ .Values.serviceAccount.rolloutName | default (print (include "matriarch.account" .) (ternary "" "-rollout" $shared)) }}
{{- end }}

{{/* Of a container's resources; empty without a limit. */}}
{{- define "matriarch.memoryLimitMiB" -}}
{{- $limit := get (.limits | default dict) "memory" | toString -}}
{{- with get (dict "Mi" 1 "M" 0.95 "Gi" 1024 "G" 953) (regexFind "[A-Za-z]+$" $limit) -}}
{{ mulf (regexFind "^[0-9.]+" $limit) . | int }}
{{- end -}}
{{- end }}

{{- define "matriarch.dataDirectory" -}}
{{ .Values.persistence.mountPath }}/{{ .Values.persistence.dataDirectory }}
{{- end }}

{{/* Common to the members and the job. */}}
{{- define "matriarch.pod" -}}
{{- $context := .Values.podSecurityContext -}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" -}}
{{- end -}}
securityContext: {{ toJson $context }}
enableServiceLinks: false # a service named patroni-… would else configure the agent
{{ pick .Values "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" | toYaml }}
{{- end }}

{{- define "matriarch.container" -}}
{{- with .Values.image -}}
image: "{{ with .registry }}{{ . }}/{{ end }}{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ with .digest }}@{{ . }}{{ end }}"
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
securityContext: {{ toJson .Values.containerSecurityContext }}
{{- end }}

{{/* For the image's pods.sh. */}}
{{- define "matriarch.access" -}}
{{- $pairs := list -}}
{{- range $key, $value := include "matriarch.selector" . | fromJson }}{{ $pairs = append $pairs (print $key "=" $value) }}{{ end -}}
- {name: POD_SELECTOR, value: {{ join "," $pairs | quote }}}
- {name: PATRONI_RESTAPI_USERNAME, value: {{ quote .Values.auth.restapiUser }}}
- name: PATRONI_RESTAPI_PASSWORD
  valueFrom: {secretKeyRef: {name: {{ include "matriarch.secret" . | quote }}, key: restapi-password}}
{{- end }}

{{/* For the image's create-application. */}}
{{- define "matriarch.application" -}}
{{- with .Values.application -}}
- {name: APPLICATION_DATABASE, value: {{ quote .database }}}
- {name: APPLICATION_OWNER, value: {{ .owner | default .database | quote }}}
- name: APPLICATION_PASSWORD
  valueFrom: {secretKeyRef: {name: {{ .existingSecret | default (print (include "matriarch.name" $) "-app") | quote }}, key: password}}
{{- end }}
{{- end }}

{{/* Without the members' labels, or the agents would take these pods for members. */}}
{{- define "matriarch.pgbouncerSelector" -}}
{{ dict "app.kubernetes.io/name" "pgbouncer" "app.kubernetes.io/instance" .Release.Name "app.kubernetes.io/part-of" (include "matriarch.name" .) | toJson }}
{{- end }}
