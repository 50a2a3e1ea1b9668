{{- /* Helm does not notice an agent that crashes or scrapes nothing, so these mistakes are refused before a pod changes. */}}
{{- range $part, $known := .Files.Get "files/flags.yaml" | fromYaml }}
{{- range $name, $given := (get $.Values $part).flags }}
{{- if not (has $name $known) }}
{{- fail (printf "%s.flags.%s is no flag of vedette %s; it has %s" $part $name $part (join ", " $known)) }}
{{- end }}
{{- range $key, $value := ternary $given (dict) (kindIs "map" $given) }}
{{- if or (kindIs "map" $value) (kindIs "slice" $value) }}
{{- fail (printf "%s.flags.%s.%s must be a single value, not %s" $part $name $key (toJson $value)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ := include "vedette.textWarnings" . }}
{{- if has .Release.Namespace (.Values.scrape.secretNamespaces | default list) }}
{{- fail (printf "scrape.secretNamespaces has %s, where the release keeps the admin's token and the brokers' key; install vedette in a namespace of its own" .Release.Namespace) }}
{{- end }}
{{- $switches := dict "kubernetes-nodes" "kubelet" "kubernetes-nodes-cadvisor" "cadvisor" "kubernetes-pods" "annotatedPods" "kubernetes-service-endpoints" "annotatedServices" }}
{{- $roles := list "node" "pod" "service" "endpoints" "endpointslice" "ingress" }}
{{- $seen := list }}
{{- range .Values.scrape.configs }}
{{- $job := toJson .job_name | trimAll "\"" }}
{{- if get $.Values.scrape (get $switches $job) }}
{{- fail (printf "scrape.configs: the chart has a job %s, too; rename yours, or set scrape.%s to false" $job (get $switches $job)) }}
{{- end }}
{{- if has $job $seen }}{{ fail (printf "scrape.configs has two jobs named %s; rename one" $job) }}{{ end }}
{{- $seen = append $seen $job }}
{{- range .kubernetes_sd_configs }}
{{- if not (has .role $roles) }}
{{- fail (printf "scrape.configs: the job %s has the role %v; it must be one of %s" $job .role (join ", " $roles)) }}
{{- end }}
{{- end }}
{{- end }}
