{{- include "matriarch.completeValues" . -}}
{{- if and (not .Values.tls.enabled) (or .Values.tls.existingSecret .Values.tls.issuerRef) }}
{{- fail "tls.enabled: false, so the certificate would not be used; set it to true" }}
{{- end }}
{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $name := include "matriarch.name" . }}
{{- $_ := required "tls.enabled: there is no certificate; set tls.existingSecret or tls.issuerRef.name" .Values.tls.issuerRef.name }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ quote $name }}
  labels: {{ include "matriarch.labels" . }}
spec:
  secretName: {{ $name }}-tls
  issuerRef: {{ toJson .Values.tls.issuerRef }}
  dnsNames:
    {{- range list $name (print $name "-replicas") (ternary (print $name "-pgbouncer") "" .Values.pgbouncer.enabled) | compact }}
    - {{ quote . }}
    - {{ . }}.{{ $.Release.Namespace }}
    - {{ . }}.{{ $.Release.Namespace }}.svc
    {{- end }}
    {{- with .Values.tls.extraDnsNames }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
