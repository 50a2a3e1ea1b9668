# docs/kubernetes.md is the guide. Each `flags` takes the flags of that command without their dashes, as a --config file does.

image:
  repository: vedette
  # By default the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  # Such as [{ name: my-registry }].
  pullSecrets: []

broker:
  # 1, or 3 and more. Before you lower it, remove the brokers from the cluster, as the guide shows.
  replicas: 3
  # The size and the class cannot be changed later.
  storage:
    size: 10Gi
    # By default the cluster's default class.
    className: ""
  flags:
    memory: 512M
    # To change the limit, set retention-bytes. Brokers remember that, also if a later upgrade leaves it out.
    default-retention-bytes: 50%
  # A memory limit should be 1.5 GB above `flags.memory`.
  resources:
    requests: { cpu: 100m, memory: 512Mi }
  # These three also place the jobs. Without an affinity, brokers prefer different nodes.
  nodeSelector: {}
  tolerations: []
  affinity: {}

dashboard:
  replicas: 1
  service: { type: ClusterIP, port: 8080, annotations: {} }
  flags: {}
  resources:
    requests: { cpu: 20m, memory: 128Mi }
  nodeSelector: {}
  tolerations: []
  affinity: {}

ingress:
  enabled: false
  className: ""
  host: ""
  # Such as /vedette.
  path: /
  # The Secret with the certificate for `host`. Browsers keep a login only over HTTPS.
  tlsSecret: ""
  annotations: {}

agent:
  enabled: true
  flags: {}
  resources:
    requests: { cpu: 20m, memory: 128Mi }
  nodeSelector: {}
  tolerations: [{ operator: Exists }]
  # The chart adds that the agent stays off Fargate and virtual nodes.
  affinity: {}
  # Keeps the samples that wait for a broker, in a folder for each release.
  hostDataDirectory: /var/lib/vedette-kubernetes
  # Set this to None if the node's / is not a shared mount. The agent then misses file systems that are mounted after its start.
  hostRootPropagation: HostToContainer
  # For files that `scrape.configs` name, such as passwords.
  extraVolumes: []
  extraVolumeMounts: []
  # More rules for the agent's ClusterRole. The chart adds those that the roles of kubernetes_sd_configs need.
  extraRules: []

scrape:
  interval: 30s
  kubelet: true
  cadvisor: true
  # Pods with the annotation prometheus.io/scrape: "true".
  annotatedPods: true
  # The pods behind Services with that annotation.
  annotatedServices: false
  # The ServiceMonitors and PodMonitors of all namespaces.
  monitors: false
  # The monitors of these namespaces may use the Secrets and ConfigMaps beside them. Every agent can then read all Secrets there.
  secretNamespaces: []
  # The monitors of these namespaces may name the token of a service account. They get one that reads only metrics, and can send it anywhere.
  tokenNamespaces: []
  # Gives the series of the kubelet and of cAdvisor job="kubelet" and metrics_path, which kube-prometheus's rules and dashboards select.
  kubePrometheusLabels: false
  # Most kubelets sign their own certificate, which cannot be verified.
  verifyKubelet: false
  # Your own `scrape_configs`, as in prometheus.yml. The agents share these targets.
  configs: []

# Rule files by name, as YAML or as text: --set-file rules.shop=shop.yml
rules: {}

prometheusRules:
  # The PrometheusRules of these namespaces become rules. Whoever can write one there can query all series, store series, and raise alerts.
  namespaces: []

# The jobs that fill the secrets and apply the rules, and the pod that follows PrometheusRules.
jobs:
  resources:
    requests: { cpu: 20m, memory: 128Mi }

# Secrets of your own, in place of those that the chart fills.
existingSecrets:
  # Give both or none. Each has ca.crt, tls.crt and tls.key.
  broker: ""
  dashboard: ""
  # It has ca.crt and token.
  agent: ""

# For brokers, dashboards and jobs. Set the ids to null where the cluster assigns them.
podSecurityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 }
# For all pods.
priorityClassName: ""
extraEnv: []
clusterDomain: cluster.local
