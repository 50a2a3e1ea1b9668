{{/* The jobs that each agent runs for its own node. Their names are those that public dashboards expect. */}}
{{- define "vedette.scrapeConfig" -}}
{{- with .Values.scrape -}}
global: { scrape_interval: {{ .interval }} }
scrape_config_files: [values.yml]
{{- if or .monitors .annotatedServices }}
kubernetes:
  monitors: {{ .monitors | default false }}
  annotated_services: {{ .annotatedServices | default false }}
  secret_namespaces: {{ .secretNamespaces | default list | toJson }}
  account: { directory: /scraper, namespaces: {{ .tokenNamespaces | default list | toJson }} }
  agents:
    namespace: {{ quote $.Release.Namespace }}
    label: app.kubernetes.io/name=vedette,app.kubernetes.io/instance={{ $.Release.Name }},app.kubernetes.io/component=agent
  fallback_jobs: {{ $own := list }}
    {{- if .kubelet }}{{ $own = append $own "kubernetes-nodes" }}{{ end }}
    {{- if .cadvisor }}{{ $own = append $own "kubernetes-nodes-cadvisor" }}{{ end }}
    {{- if .annotatedPods }}{{ $own = append $own "kubernetes-pods" }}{{ end }}
    {{- toJson $own }}
{{- end }}
scrape_configs:
{{- $jobs := dict }}
{{- if .kubelet }}{{ $_ := set $jobs "kubernetes-nodes" "/metrics" }}{{ end }}
{{- if .cadvisor }}{{ $_ := set $jobs "kubernetes-nodes-cadvisor" "/metrics/cadvisor" }}{{ end }}
{{- range $job, $path := $jobs }}
  - job_name: {{ $job }}
    scheme: https
    metrics_path: {{ $path }}
    authorization: { credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token }
    tls_config:
      ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
      insecure_skip_verify: {{ not $.Values.scrape.verifyKubelet }}
    kubernetes_sd_configs:
      - role: node
        selectors: [{ role: node, field: "metadata.name=${NODE_NAME}" }]
    relabel_configs:
      - { source_labels: [__meta_kubernetes_node_name], target_label: node }
    {{- if $.Values.scrape.kubePrometheusLabels }}
      - { target_label: job, replacement: kubelet }
      - { source_labels: [__metrics_path__], target_label: metrics_path }
    honor_labels: true
    {{- end }}
{{- end }}
{{- if .annotatedPods }}
  - job_name: kubernetes-pods
    kubernetes_sd_configs:
      - role: pod
        selectors: [{ role: pod, field: "spec.nodeName=${NODE_NAME}" }]
    relabel_configs:
      - { action: keep, source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape], regex: "true" }
      - { action: keep, source_labels: [__meta_kubernetes_pod_phase], regex: Running }
      - { action: drop, source_labels: [__meta_kubernetes_pod_container_init, __meta_kubernetes_pod_container_port_number], regex: "true;" }
      - { source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scheme], regex: "(https?)", target_label: __scheme__ }
      - { source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path], regex: "(.+)", target_label: __metrics_path__ }
      - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
        regex: '([\d.]+);(\d+)'
        replacement: "$1:$2"
        target_label: __address__
      - source_labels: [__meta_kubernetes_pod_ip, __meta_kubernetes_pod_annotation_prometheus_io_port]
        regex: '(.*:.*);(\d+)'
        replacement: "[$1]:$2"
        target_label: __address__
      - { action: labelmap, regex: "__meta_kubernetes_pod_annotation_prometheus_io_param_(.+)", replacement: "__param_$1" }
      - { action: labelmap, regex: "__meta_kubernetes_pod_label_(.+)" }
      # A pod's own labels must not replace these two.
      - { target_label: job, replacement: kubernetes-pods }
      - { action: labeldrop, regex: instance }
      - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
      - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
      - { source_labels: [__meta_kubernetes_pod_node_name], target_label: node }
    # An exporter such as kube-state-metrics reports on other pods. With honor_labels, any pod could replace `job` and `instance`, too.
    metric_relabel_configs:
      {{- range list "namespace" "pod" "node" }}
      - { source_labels: [exported_{{ . }}], regex: "(.+)", target_label: {{ . }} }
      - { source_labels: [__name__], regex: "kube_.+", target_label: exported_{{ . }}, replacement: "" }
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
