{{- if and .Values.agent.enabled .Values.scrape.monitors }}
{{- $name := include "vedette.name" . }}{{ $scraper := list . "scraper" }}
{{- range .Values.scrape.secretNamespaces }}
{{- include "vedette.namespaceRole" (dict "root" $ "account" "agent" "namespace" . "group" "" "resources" (list "secrets" "configmaps")) }}
{{- end }}
{{- if .Values.scrape.tokenNamespaces }}
{{- $role := printf "%s-scraper.%s" $name .Release.Namespace }}
---
# Monitors get the token of this account, and never the agent's. A monitor can send it anywhere, so it may only read metrics.
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "vedette.metadata" $scraper | nindent 2 }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  {{- include "vedette.metadata" $scraper | nindent 2 }}
  annotations: { kubernetes.io/service-account.name: {{ $name }}-scraper }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: {{ $role }}, labels: {{ include "vedette.labels" $scraper }} }
rules:
  - { apiGroups: [""], resources: [nodes/metrics], verbs: [get] }
  - { nonResourceURLs: [/metrics, /metrics/*], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: {{ $role }}, labels: {{ include "vedette.labels" $scraper }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}-scraper, namespace: {{ quote .Release.Namespace }} }]
{{- end }}
{{- end }}
