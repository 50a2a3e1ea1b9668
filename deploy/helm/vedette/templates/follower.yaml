{{- if include "vedette.followsRules" . }}
{{- $name := include "vedette.name" . }}{{ $follower := list . "follower" }}
{{- $namespaces := (.Values.prometheusRules).namespaces | default list }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "vedette.metadata" $follower | nindent 2 }}
{{- range $namespaces }}
{{- include "vedette.namespaceRole" (dict "root" $ "account" "follower" "namespace" . "group" "monitoring.coreos.com" "resources" (list "prometheusrules")) }}
{{- end }}
---
# Turns PrometheusRules into rules. Its token can change no other rule.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "vedette.metadata" $follower | nindent 2 }}
  annotations: { namespaces: {{ join "," $namespaces | quote }} }
spec:
  replicas: 1
  # Two of them with different namespaces would delete each other's rules.
  strategy: { type: Recreate }
  selector: { matchLabels: {{ include "vedette.labels" $follower }} }
  template:
    metadata: { labels: {{ include "vedette.labels" $follower }} }
    spec:
      {{- include "vedette.pod" (list . "broker") | nindent 6 }}
      serviceAccountName: {{ $name }}-follower
      containers:
        - name: follower
          {{- include "vedette.container" . | nindent 10 }}
          args: {{ concat (list "alerts" "follow" "--prune" "--token-file=/certs/token" "--evaluation-interval=30s") $namespaces | toJson }}
          resources: {{ toJson .Values.jobs.resources }}
          volumeMounts: [{ name: certs, mountPath: /certs, readOnly: true }]
      volumes:
        - {{- include "vedette.certsVolume" $follower | nindent 10 }}
{{- end }}
