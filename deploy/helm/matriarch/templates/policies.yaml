{{- include "matriarch.completeValues" . -}}
{{- $name := include "matriarch.name" . }}
{{- $selector := include "matriarch.selector" . }}
{{- if .Values.pdb.create }}
apiVersion: policy/{{ semverCompare ">=1.21-0" .Capabilities.KubeVersion.Version | ternary "v1" "v1beta1" }}
kind: PodDisruptionBudget
metadata:
  name: {{ quote $name }}
  labels: {{ include "matriarch.labels" . }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $selector }}}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote $name }}
  labels: {{ include "matriarch.labels" . }}
spec:
  podSelector: {matchLabels: {{ $selector }}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {{ $selector }}}
        - podSelector: {matchLabels: {job-name: {{ $name }}-rollout}}
    - {ports: [{port: 5432}], from: {{ toJson .Values.networkPolicy.clients }}}
    {{- if .Values.pgbouncer.enabled }}
    - {ports: [{port: 5432}], from: [{podSelector: {matchLabels: {{ include "matriarch.pgbouncerSelector" . }}}}]}
    {{- end }}
    {{- with .Values.networkPolicy.operators }}
    - {ports: [{port: 8008}], from: {{ toJson . }}}
    {{- end }}
{{- end }}
