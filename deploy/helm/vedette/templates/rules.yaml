{{- $name := include "vedette.name" . }}{{ $rules := list . "rules" }}
{{- /* The job runs once more after the last file is removed, to delete its rules. */}}
{{- $stored := (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-rules" $name)).data | default dict }}
{{- if or .Values.rules $stored.names }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "vedette.metadata" $rules | nindent 2 }}
data:
  names: {{ keys .Values.rules | sortAlpha | join "," | quote }}
  {{- /* All are documents of one file, because --prune deletes only the rules that a given file has lost. */}}
  {{- $documents := list "groups: []" }}
  {{- range $file, $content := .Values.rules }}
  {{- $text := $content }}{{ if kindIs "map" $content }}{{ $text = include "vedette.yaml" $content }}{{ end }}
  {{- $documents = append $documents (printf "# rules.%s\n%s" $file (trimPrefix "\ufeff" $text)) }}
  {{- end }}
  values.yml: {{ join "\n---\n" $documents | toJson }}
---
# Nothing waits for this job, so it can be a hook. Helm then fails if a rule has a mistake.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "vedette.metadata" $rules | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 900
  template:
    metadata: { labels: {{ include "vedette.labels" $rules }} }
    spec:
      {{- include "vedette.pod" (list . "broker") | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: rules
          {{- include "vedette.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              vedette alerts check /rules/values.yml
              until vedette alerts apply --prune /rules/values.yml; do sleep 3; done
          resources: {{ toJson .Values.jobs.resources }}
          volumeMounts:
            - { name: rules, mountPath: /rules, readOnly: true }
            - { name: certs, mountPath: /certs, readOnly: true }
      volumes:
        - { name: rules, configMap: { name: {{ $name }}-rules } }
        - {{- include "vedette.certsVolume" (list . "broker") | nindent 10 }}
{{- end }}
