{{/* The prefix of all names. It leaves room for the longest suffix within 63 characters. */}}
{{- define "vedette.name" -}}
{{- $name := ternary .Release.Name (printf "%s-vedette" .Release.Name) (contains "vedette" .Release.Name) | replace "." "-" -}}
{{- if regexMatch "^[0-9]" $name }}{{ $name = printf "v%s" $name }}{{ end -}}
{{- if gt (len $name) 40 }}{{ $name = printf "%s-%s" (trunc 33 $name) (sha256sum $name | trunc 6) }}{{ end -}}
{{- $name -}}
{{- end }}

{{- define "vedette.brokerDomain" -}}
{{ include "vedette.name" . }}-broker.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The next templates take a list of the root and a component. Selectors cannot change, so the labels have no version. */}}
{{- define "vedette.labels" -}}
{ app.kubernetes.io/name: vedette, app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}, app.kubernetes.io/component: {{ last . }} }
{{- end }}

{{- define "vedette.metadata" -}}
name: {{ include "vedette.name" (first .) }}-{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels: {{ include "vedette.labels" . }}
{{- end }}

{{- define "vedette.secret" -}}
{{ get (first .).Values.existingSecrets (last .) | default (printf "%s-%s" (include "vedette.name" (first .)) (last .)) }}
{{- end }}

{{/* The pod waits until the Secret has these keys. */}}
{{- define "vedette.certsVolume" -}}
name: certs
secret:
  secretName: {{ include "vedette.secret" . | quote }}
  items:
    - { key: ca.crt, path: ca.crt }
    {{- if has (last .) (list "agent" "follower") }}
    - { key: token, path: token }
    {{- else }}
    - { key: tls.crt, path: {{ last . }}.crt }
    - { key: tls.key, path: {{ last . }}.key }
    {{- end }}
{{- end }}

{{/* Fargate and virtual nodes run no pod that mounts its host. A node must match one term, so each term gets these conditions. */}}
{{- define "vedette.agentAffinity" -}}
{{- $affinity := deepCopy (. | default dict) }}{{ $nodes := $affinity.nodeAffinity | default dict }}{{ $terms := list }}
{{- $fargate := dict "key" "eks.amazonaws.com/compute-type" "operator" "NotIn" "values" (list "fargate") }}
{{- $virtual := dict "key" "type" "operator" "NotIn" "values" (list "virtual-kubelet") }}
{{- range ($nodes.requiredDuringSchedulingIgnoredDuringExecution).nodeSelectorTerms | default (list dict) }}
{{- $terms = append $terms (set . "matchExpressions" (concat (.matchExpressions | default list) (list $fargate $virtual))) }}
{{- end }}
{{- $_ := set $nodes "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" $terms) }}
{{- set $affinity "nodeAffinity" $nodes | toJson }}
{{- end }}

{{/* Not empty if the pod that follows PrometheusRules must run. It stays for one upgrade after the last namespace has gone, to delete their rules. */}}
{{- define "vedette.followsRules" -}}
{{- $running := lookup "apps/v1" "Deployment" .Release.Namespace (printf "%s-follower" (include "vedette.name" .)) }}
{{- if or (.Values.prometheusRules).namespaces (dig "metadata" "annotations" "namespaces" "" $running) }}true{{ end }}
{{- end }}

{{- define "vedette.pod" -}}
{{- $values := (first .).Values }}{{ $own := get $values (last .) -}}
# A service named vedette would otherwise set variables that the program reads as flags.
enableServiceLinks: false
imagePullSecrets: {{ toJson $values.image.pullSecrets }}
priorityClassName: {{ quote $values.priorityClassName }}
nodeSelector: {{ toJson (merge (dict) $own.nodeSelector (dict "kubernetes.io/os" "linux")) }}
tolerations: {{ toJson $own.tolerations }}
{{- if eq (last .) "agent" }}
affinity: {{ include "vedette.agentAffinity" $own.affinity }}
{{- else if $own.affinity }}
affinity: {{ toJson $own.affinity }}
{{- end }}
{{- if ne (last .) "agent" }}
{{- $fixed := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") "fsGroupChangePolicy" "OnRootMismatch" }}
securityContext: {{ toJson (merge (dict) ($values.podSecurityContext | default dict) $fixed) }}
{{- end }}
{{- end }}

{{- define "vedette.image" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{/* Ends with the list `env`, which the caller may continue. */}}
{{- define "vedette.container" -}}
{{ include "vedette.image" . }}
workingDir: /
terminationMessagePolicy: FallbackToLogsOnError
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
env:
  - { name: VEDETTE_CERTS, value: /certs }
  # It comes from the ConfigMap, so that a change of the number of brokers restarts no pod.
  - { name: VEDETTE_BROKERS, valueFrom: { configMapKeyRef: { name: {{ include "vedette.name" . }}-cluster, key: brokers } } }
  {{- range .Values.extraEnv }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/*
Helm reads each number of a values file as a float, and prints 1000000 as 1e+06. This turns the numbers of `value` into texts where they are
meant as texts, in place, and prints a warning for each that may have been written otherwise. Takes a dict of `path`, `value` and `isText`.
*/}}
{{- define "vedette.keepTexts" -}}
{{- $isMap := kindIs "map" .value }}
{{- range $key, $item := .value }}
{{- $path := ternary (printf "%s.%v" $.path $key) (printf "%s[%v]" $.path $key) $isMap }}
{{- $isText := or $.isText (has $key (list "labels" "annotations" "params" "job_name" "regex" "replacement" "username" "password" "credentials")) }}
{{- if or (kindIs "map" $item) (kindIs "slice" $item) }}
{{- include "vedette.keepTexts" (dict "path" $path "value" $item "isText" $isText) }}
{{- else if and $isText (kindIs "float64" $item) }}
{{- /* From 2^53 on, a float lacks digits. */}}
{{- if or (ge $item 9007199254740992.0) (le $item -9007199254740992.0) }}
{{- fail (printf "%s has too many digits for a number, and Helm has rounded it: put it in quotes" $path) }}
{{- end }}
{{- if $isMap }}{{ $_ := set $.value $key (toJson $item) }}{{ end }}
{{- if ne $item (floor $item) }}
Helm reads {{ $path }} as {{ toJson $item }}. If you have written it otherwise, put it in quotes.
{{- end }}
{{- else if and (kindIs "bool" $item) (regexMatch "[.]labels?$" $.path) }}
Helm reads {{ $path }} as {{ $item }}. If you have written it otherwise, put it in quotes.
{{- end }}
{{- end }}
{{- end }}

{{/* The warnings about all values that the chart passes on as text. It fails for one that Helm has changed. */}}
{{- define "vedette.textWarnings" -}}
{{- range $part := list "agent" "broker" "dashboard" }}
{{- include "vedette.keepTexts" (dict "path" (printf "%s.flags" $part) "value" (deepCopy (get $.Values $part)).flags "isText" true) }}
{{- end }}
{{- include "vedette.keepTexts" (dict "path" "scrape.configs" "value" (deepCopy .Values.scrape).configs "isText" false) }}
{{- include "vedette.keepTexts" (dict "path" "rules" "value" (deepCopy .Values).rules "isText" false) }}
{{- end }}

{{/* Like toYaml, for a map. */}}
{{- define "vedette.yaml" -}}
{{- $copy := deepCopy . }}{{ $_ := include "vedette.keepTexts" (dict "path" "" "value" $copy "isText" false) }}
{{- toYaml $copy }}
{{- end }}

{{- define "vedette.flags" -}}
{{- range $name, $given := . }}
{{- $list := list $given }}
{{- if kindIs "slice" $given }}{{ $list = $given }}{{ end }}
{{- if kindIs "map" $given }}
{{- $list = list }}
{{- range $key, $value := $given }}
{{- if kindIs "string" $value }}{{ $list = append $list (printf "%s=%s" $key $value) }}
{{- else if not (kindIs "invalid" $value) }}{{ $list = append $list (printf "%s=%s" $key (toJson $value)) }}
{{- end }}
{{- end }}
{{- end }}
{{- range $list }}
{{- if kindIs "string" . }}
- {{ printf "--%s=%s" $name . | quote }}
{{- else if kindIs "bool" . }}
{{- if . }}
- --{{ $name }}
{{- else if has $name (list "programs" "quic" "services") }}{{/* Helm reads the word off as false. */}}
- --{{ $name }}=off
{{- end }}
{{- else if not (kindIs "invalid" .) }}
- --{{ $name }}={{ toJson . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Lets an account follow some kinds in one namespace. Takes a dict of `root`, `account`, `namespace`, `group` and `resources`. */}}
{{- define "vedette.namespaceRole" }}
{{- $account := printf "%s-%s" (include "vedette.name" .root) .account }}{{ $home := .root.Release.Namespace }}
{{- $metadata := printf "{ name: %s.%s, namespace: %q, labels: %s }" $account $home .namespace (include "vedette.labels" (list .root .account)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ $metadata }}
rules: [{ apiGroups: [{{ quote .group }}], resources: {{ toJson .resources }}, verbs: [list, watch] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $account }}.{{ $home }} }
subjects: [{ kind: ServiceAccount, name: {{ $account }}, namespace: {{ quote $home }} }]
{{- end }}
