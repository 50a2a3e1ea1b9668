{{- if .Values.agent.enabled }}
{{- $name := include "vedette.name" . }}{{ $agent := list . "agent" }}
{{- $role := printf "%s-agent.%s" $name .Release.Namespace }}
{{- /* The agent sees all processes of its node. It has an id of its own, so that it cannot signal or read any of them. */}}
{{- $user := 27411 }}
{{- $roles := dict }}
{{- $findsServices := or .Values.scrape.monitors .Values.scrape.annotatedServices }}
{{- if $findsServices }}{{ $_ := set $roles "endpointslice" true }}{{ end }}
{{- $hasScraper := and .Values.scrape.monitors .Values.scrape.tokenNamespaces }}
{{- range .Values.scrape.configs }}{{ range .kubernetes_sd_configs }}
{{- if not (or .api_server .kubeconfig_file) }}{{ $_ := set $roles (toString .role) true }}
{{- range $kind, $isOn := .attach_metadata }}{{ if $isOn }}{{ $_ := set $roles (printf "attached-%s" $kind) true }}{{ end }}{{ end }}
{{- end }}{{ end }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "vedette.metadata" $agent | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: {{ $role }}, labels: {{ include "vedette.labels" $agent }} }
rules:
  - { apiGroups: [""], resources: [nodes, pods], verbs: [list, watch] }
  {{- if or .Values.scrape.kubelet .Values.scrape.cadvisor $roles.node }}
  - { apiGroups: [""], resources: [nodes/metrics], verbs: [get] }
  {{- end }}
  {{- if or $roles.service $roles.endpoints $roles.endpointslice }}
  - { apiGroups: [""], resources: [services], verbs: [list, watch] }
  {{- end }}
  {{- if $roles.endpoints }}
  - { apiGroups: [""], resources: [endpoints], verbs: [list, watch] }
  {{- end }}
  {{- if $roles.endpointslice }}
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
  {{- end }}
  {{- if $roles.ingress }}
  - { apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [list, watch] }
  {{- end }}
  {{- if get $roles "attached-deployment" }}
  - { apiGroups: [apps], resources: [replicasets], verbs: [list, watch] }
  {{- end }}
  {{- if get $roles "attached-cronjob" }}
  - { apiGroups: [batch], resources: [jobs], verbs: [list, watch] }
  {{- end }}
  {{- if get $roles "attached-namespace" }}
  - { apiGroups: [""], resources: [namespaces], verbs: [list, watch] }
  {{- end }}
  {{- if .Values.scrape.monitors }}
  - { apiGroups: [monitoring.coreos.com], resources: [servicemonitors, podmonitors], verbs: [list, watch] }
  {{- end }}
  {{- range .Values.agent.extraRules }}
  - {{ toJson . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: {{ $role }}, labels: {{ include "vedette.labels" $agent }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}-agent, namespace: {{ quote .Release.Namespace }} }]
---
# Running agents read a change by themselves.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "vedette.metadata" $agent | nindent 2 }}
data:
  prometheus.yml: | {{- include "vedette.scrapeConfig" . | nindent 4 }}
  values.yml: | {{- include "vedette.yaml" (dict "scrape_configs" .Values.scrape.configs) | nindent 4 }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {{- include "vedette.metadata" $agent | nindent 2 }}
spec:
  selector: { matchLabels: {{ include "vedette.labels" $agent }} }
  # An agent that crashes at its start must stop the upgrade before it reaches all nodes.
  minReadySeconds: 10
  # Two agents on a node would share a queue and a name.
  updateStrategy: { type: RollingUpdate, rollingUpdate: { maxSurge: 0, maxUnavailable: 10% } }
  template:
    metadata: { labels: {{ include "vedette.labels" $agent }} }
    spec:
      {{- include "vedette.pod" $agent | nindent 6 }}
      serviceAccountName: {{ $name }}-agent
      hostPID: true
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      securityContext: { runAsNonRoot: true, runAsUser: {{ $user }}, runAsGroup: {{ $user }}, seccompProfile: { type: RuntimeDefault } }
      initContainers:
        # The kubelet creates the folder for root.
        - name: own-data
          {{- include "vedette.image" . | nindent 10 }}
          workingDir: /
          command: [sh, -ec, "chown 0 /data; chmod 700 /data; chown {{ $user }} /data"]
          securityContext:
            runAsNonRoot: false
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL], add: [CHOWN] }
          resources: {{ toJson .Values.agent.resources }}
          volumeMounts: [{ name: data, mountPath: /data }]
      containers:
        - name: agent
          {{- include "vedette.container" . | nindent 10 }}
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
          args:
            - agent
            - --host-id=$(NODE_NAME)
            - --kubernetes-node=$(NODE_NAME)
            - --host-root=/host
            - --data=/data
            - --token-file=/certs/token
            - --scrape-config=/etc/vedette/prometheus.yml
            - --scrape-config-may-fail
            {{- if or .Values.scrape.configs $findsServices }}
            - --scrape-group={{ $name }}
            {{- end }}
            {{- /* This user may read neither the journal nor other processes' logs. */}}
            {{- if not (hasKey (.Values.agent.flags | default dict) "count-logs") }}
            - --count-logs=off
            {{- end }}
            {{- include "vedette.flags" .Values.agent.flags | indent 12 }}
          resources: {{ toJson .Values.agent.resources }}
          volumeMounts:
            - { name: host, mountPath: /host, readOnly: true, mountPropagation: {{ .Values.agent.hostRootPropagation }} }
            - { name: data, mountPath: /data }
            - { name: certs, mountPath: /certs, readOnly: true }
            - { name: config, mountPath: /etc/vedette, readOnly: true }
            {{- if $hasScraper }}
            - { name: scraper, mountPath: /scraper, readOnly: true }
            {{- end }}
            {{- range .Values.agent.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: host, hostPath: { path: / } }
        - name: data
          hostPath: { path: {{ printf "%s/%s/%s" .Values.agent.hostDataDirectory .Release.Namespace $name | clean | quote }}, type: DirectoryOrCreate }
        - {{- include "vedette.certsVolume" $agent | nindent 10 }}
        - { name: config, configMap: { name: {{ $name }}-agent } }
        {{- if $hasScraper }}
        - { name: scraper, secret: { secretName: {{ $name }}-scraper, items: [{ key: token, path: token }, { key: ca.crt, path: ca.crt }] } }
        {{- end }}
        {{- range .Values.agent.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
