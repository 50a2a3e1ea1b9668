{{/* The jobs that each agent runs for its own node. Their names are those that public dashboards expect. Takes `scrape` of the values. */}}
{{- define "vedette.scrapeConfig" -}}
global: { scrape_interval: {{ .interval }} }
scrape_config_files: [values.yml]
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
      insecure_skip_verify: {{ not $.verifyKubelet }}
    kubernetes_sd_configs:
      - role: node
        selectors: [{ role: node, field: "metadata.name=${NODE_NAME}" }]
    relabel_configs:
      - { source_labels: [__meta_kubernetes_node_name], target_label: node }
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
{{- end }}
{{- end }}
