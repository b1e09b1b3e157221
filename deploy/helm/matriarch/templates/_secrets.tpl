{{/* These values end up in a ConfigMap or an annotation, which many more users can read than a Secret. */}}
{{- define "matriarch.refuseSecrets" -}}
{{- range $key, $value := .Values.backup.options -}}
{{- if and $value (regexMatch "-(s3-key|secret|token|customer-key|azure-key|pass|passphrase)$" $key) -}}
{{- fail (printf "backup.options.%s: is a secret, and would be stored in a ConfigMap; add it to secret.conf in the Secret that backup.existingSecret names" $key) -}}
{{- end -}}
{{- end -}}
{{- range list "dynamicConfiguration" "localConfiguration" -}}
{{- include "matriarch.refuseSecretsIn" (list . (get $.Values .)) -}}
{{- end -}}
{{- include "matriarch.refuseSecretsIn" (list "pgbouncer.settings" .Values.pgbouncer.settings) -}}
{{- end }}

{{/* Takes a path and its value. A reference to a variable or to a file is no secret. */}}
{{- define "matriarch.refuseSecretsIn" -}}
{{- $path := first . }}{{ $value := last . -}}
{{- if kindIs "map" $value -}}
{{- range $key, $inner := $value }}{{ include "matriarch.refuseSecretsIn" (list (print $path "." $key) $inner) }}{{ end -}}
{{- else if kindIs "slice" $value -}}
{{- range $value }}{{ include "matriarch.refuseSecretsIn" (list $path .) }}{{ end -}}
{{- else if $value -}}
{{- $named := regexMatch `(?i)(password|secret|token)$` $path -}}
{{- $inText := regexMatch `(?i)(passw(or)?d|secrets?|token|(secret|access|libsodium|s3)[_-]key|cipher[_-]pass)\s?=['"]?[^$/\s'"]|://[^/@\s:]*:[^$/@\s]+@|curl\s.*(-u|--user)\s+['"]?[^\s:]+:[^$\s]` (toString $value) -}}
{{- if or $named $inText -}}
{{- fail (printf "%s: holds a secret, and would be stored in a ConfigMap or an annotation; put the cluster's passwords into the Secret that auth.existingSecret names, and pass any other Secret with extraEnvVars or extraVolumes" $path) -}}
{{- end -}}
{{- end -}}
{{- end }}
