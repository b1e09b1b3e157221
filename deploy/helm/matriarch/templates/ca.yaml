{{- include "matriarch.completeValues" . -}}
{{- if not .Values.tls.enabled }}
# The agents create the certificate authority, and the rollout job copies its certificate into the key ca.crt.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "matriarch.name" . }}-ca
  labels: {{ include "matriarch.labels" . }}
{{- end }}
