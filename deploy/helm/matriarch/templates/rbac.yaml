{{- include "matriarch.completeValues" . -}}
{{- $name := include "matriarch.name" . }}
{{- $accounts := dict "" (include "matriarch.account" .) "-rollout" (include "matriarch.rolloutAccount" .) }}
{{- range $suffix, $account := $accounts }}
{{- if and $.Values.serviceAccount.create (not (and $suffix (eq $account (get $accounts "")))) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $account }}
  labels: {{ include "matriarch.labels" $ }}
  {{- if not $suffix }}
  annotations: {{ toJson $.Values.serviceAccount.annotations }}
  {{- end }}
{{- end }}
{{- if $.Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "{{ $name }}{{ $suffix }}"
  labels: {{ include "matriarch.labels" $ }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "{{ $name }}{{ $suffix }}"}
subjects: [{kind: ServiceAccount, name: {{ quote $account }}, namespace: {{ quote $.Release.Namespace }}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "{{ $name }}{{ $suffix }}"
  labels: {{ include "matriarch.labels" $ }}
{{- /* The list has 16 extra names. Pods that a scale-down is removing still need their permissions, and so do pods that kubectl scale adds. */}}
{{- $pods := list }}
{{- range until (add $.Values.replicaCount 16 | int) }}{{ $pods = append $pods (printf "%s-%d" $name .) }}{{ end }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ quote $name }}]}
  {{- if $suffix }}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods], verbs: [delete], resourceNames: {{ toJson $pods }}}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, patch], resourceNames: [{{ $name }}-agent]}
  - {apiGroups: [""], resources: [services], verbs: [get], resourceNames: [{{ quote $name }}]}
  - {apiGroups: [""], resources: [secrets], verbs: [patch], resourceNames: [{{ $name }}-ca]}
  {{- else }}
  {{- $endpoints := $.Values.store.useEndpoints }}
  {{- $kind := ternary "endpoints" "configmaps" $endpoints }}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list]} # For the pod's zone, and for the check of the primary's service.
  - {apiGroups: [""], resources: [pods], verbs: [patch], resourceNames: {{ toJson $pods }}}
  - {apiGroups: [""], resources: [{{ $kind }}], verbs: [get, list, watch, create]}
  - apiGroups: [""]
    resources: [{{ $kind }}]
    verbs: [patch]
    resourceNames: ["{{ $name }}{{ ternary "" "-leader" $endpoints }}", {{ $name }}-config, {{ $name }}-sync, {{ $name }}-failover]
  {{- if $endpoints }}
  - {apiGroups: [""], resources: [services], verbs: [get], resourceNames: [{{ quote $name }}]}
  {{- end }}
  {{- if and $endpoints ($.Capabilities.APIVersions.Has "security.openshift.io/v1") }}
  - {apiGroups: [""], resources: [endpoints/restricted], verbs: [create]}
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}
