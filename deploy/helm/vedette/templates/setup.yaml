{{- $name := include "vedette.name" . }}{{ $setup := list . "setup" }}{{ $existing := .Values.existingSecrets }}
{{- if ne (empty $existing.broker) (empty $existing.dashboard) }}
{{- fail "existingSecrets.broker and existingSecrets.dashboard need the same authority: give both, or none" }}
{{- end }}
{{- $roles := list "admin" }}
{{- if not $existing.agent }}{{ $roles = append $roles "agent" }}{{ end }}
{{- if include "vedette.followsRules" . }}{{ $roles = append $roles "follower" }}{{ end }}
{{- if not $existing.broker }}{{ $roles = concat $roles (list "authority" "broker" "dashboard") }}{{ end }}
{{- $own := dict }}{{ range $roles }}{{ $_ := set $own . (printf "%s-%s" $name .) }}{{ end }}
{{- $service := printf "%s-dashboard.%s.svc" $name .Release.Namespace }}
{{- $hosts := list (printf "*.%s" (include "vedette.brokerDomain" .)) (include "vedette.brokerDomain" .) (printf "%s-dashboard" $name) $service (printf "%s.%s" $service .Values.clusterDomain) }}
{{- $settings := dict "namespace" .Release.Namespace "configMap" (printf "%s-cluster" $name) "secrets" $own "brokerSecret" (include "vedette.secret" (list . "broker")) "hosts" $hosts }}
{{- range $roles }}
# The setup job fills it. The chart gives it no data, so an upgrade keeps it, and the job needs no right to create secrets.
apiVersion: v1
kind: Secret
metadata: {{- include "vedette.metadata" (list $ .) | nindent 2 }}
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "vedette.metadata" $setup | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "vedette.metadata" $setup | nindent 2 }}
rules:
  - { apiGroups: [""], resources: [secrets], resourceNames: {{ values $own | sortAlpha | toJson }}, verbs: [get, patch] }
  - { apiGroups: [""], resources: [secrets], resourceNames: [{{ quote $settings.brokerSecret }}], verbs: [get] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $settings.configMap }}], verbs: [patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "vedette.metadata" $setup | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-setup }
subjects: [{ kind: ServiceAccount, name: {{ $name }}-setup, namespace: {{ quote .Release.Namespace }} }]
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "vedette.metadata" $setup | nindent 2 }}
data:
  setup.mjs: | {{- .Files.Get "files/setup.mjs" | trim | nindent 4 }}
---
# This job cannot be a hook: it waits for the brokers, and the agents wait for it, so `--wait` would never get to it. A job cannot be changed, so each
# revision has a new one. Its hash has the characters of a Deployment's, so that all are one workload in Top.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-setup-{{ regexReplaceAll "[^4-9bcdf]" (list .Release.Revision .Chart.Version .Values | toJson | sha256sum) "" | trunc 8 }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{ include "vedette.labels" $setup }}
spec:
  backoffLimit: 100
  template:
    metadata: { labels: {{ include "vedette.labels" $setup }} }
    spec:
      {{- include "vedette.pod" (list . "broker") | nindent 6 }}
      serviceAccountName: {{ $name }}-setup
      restartPolicy: OnFailure
      containers:
        - name: setup
          {{- include "vedette.container" . | nindent 10 }}
            - { name: SERVICE_ACCOUNT, value: /var/run/secrets/kubernetes.io/serviceaccount }
            - { name: SETTINGS, value: {{ toJson $settings | quote }} }
          command: [/opt/vedette/node/node, /setup/setup.mjs]
          resources: {{ toJson .Values.jobs.resources }}
          volumeMounts:
            - { name: setup, mountPath: /setup, readOnly: true }
            - { name: certs, mountPath: /certs }
      volumes:
        - { name: setup, configMap: { name: {{ $name }}-setup } }
        - { name: certs, emptyDir: { medium: Memory } }
