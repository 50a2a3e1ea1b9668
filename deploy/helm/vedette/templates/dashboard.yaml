{{- $name := include "vedette.name" . }}{{ $dashboard := list . "dashboard" }}
{{- $path := ternary (trimSuffix "/" .Values.ingress.path) "" .Values.ingress.enabled }}
apiVersion: v1
kind: Service
metadata:
  {{- include "vedette.metadata" $dashboard | nindent 2 }}
  annotations: {{ toJson .Values.dashboard.service.annotations }}
spec:
  type: {{ .Values.dashboard.service.type }}
  selector: {{ include "vedette.labels" $dashboard }}
  ports: [{ name: https, appProtocol: https, port: {{ .Values.dashboard.service.port }}, targetPort: https }]
---
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "vedette.metadata" $dashboard | nindent 2 }}
spec:
  replicas: {{ toJson .Values.dashboard.replicas }}
  selector: { matchLabels: {{ include "vedette.labels" $dashboard }} }
  template:
    metadata: { labels: {{ include "vedette.labels" $dashboard }} }
    spec:
      {{- include "vedette.pod" $dashboard | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: dashboard
          {{- include "vedette.container" . | nindent 10 }}
          args:
            - dashboard
            - --listen=0.0.0.0:8080
            # Neither an Ingress nor a forwarded port carries UDP.
            {{- include "vedette.flags" (merge (dict) .Values.dashboard.flags (dict "quic" "off")) | indent 12 }}
            {{- with $path }}
            - --base-path={{ . }}
            {{- end }}
          ports: [{ name: https, containerPort: 8080 }]
          # Not /readyz: the page must stay reachable while the brokers are in trouble, because it says why.
          readinessProbe:
            httpGet: { scheme: HTTPS, port: https, path: /healthz }
            periodSeconds: 3
            timeoutSeconds: 3
          resources: {{ toJson .Values.dashboard.resources }}
          volumeMounts: [{ name: certs, mountPath: /certs, readOnly: true }]
      volumes:
        - {{- include "vedette.certsVolume" $dashboard | nindent 10 }}
{{- with .Values.ingress }}{{ if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "vedette.metadata" $dashboard | nindent 2 }}
  {{- $nginx := dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS" "nginx.ingress.kubernetes.io/proxy-body-size" "16m" }}
  annotations: {{ toJson (merge (dict) .annotations $nginx) }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls: [{ hosts: [{{ quote .host }}], secretName: {{ quote .tlsSecret }} }]
  {{- end }}
  rules:
    - host: {{ required "ingress.enabled needs ingress.host, such as vedette.example.com" .host | quote }}
      http:
        paths:
          - path: {{ $path | default "/" }}
            pathType: Prefix
            backend: { service: { name: {{ $name }}-dashboard, port: { name: https } } }
{{- end }}{{ end }}
