{{- $name := include "vedette.name" . }}{{ $domain := include "vedette.brokerDomain" . }}{{ $broker := list . "broker" }}
{{- $addresses := list }}{{ $founders := list }}
{{- range $at := until (int .Values.broker.replicas) }}
{{- $pod := printf "%s-broker-%d" $name $at }}
{{- $addresses = append $addresses (printf "%s.%s:7411" $pod $domain) }}
{{- if lt $at 3 }}{{ $founders = append $founders (printf "%s=%s" $pod (last $addresses)) }}{{ end }}
{{- end }}
# The setup job adds the key `founded`.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "vedette.metadata" (list . "cluster") | nindent 2 }}
data:
  brokers: {{ join "," $addresses | quote }}
  founders: {{ join "," $founders | quote }}
---
apiVersion: v1
kind: Service
metadata: {{- include "vedette.metadata" $broker | nindent 2 }}
spec:
  clusterIP: None
  # Brokers become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector: {{ include "vedette.labels" $broker }}
  ports:
    - { name: tls-grpc, port: 7411 }
    - { name: https, port: 7511 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "vedette.metadata" $broker | nindent 2 }}
spec:
  # A shard has three replicas, however many brokers there are.
  maxUnavailable: 1
  selector: { matchLabels: {{ include "vedette.labels" $broker }} }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "vedette.metadata" $broker | nindent 2 }}
spec:
  serviceName: {{ $name }}-broker
  replicas: {{ toJson .Values.broker.replicas }}
  # No broker is ready without a majority, so they must start together. An update still replaces one at a time.
  podManagementPolicy: Parallel
  # Gives agents and dashboards time to find the new address.
  minReadySeconds: 10
  selector: { matchLabels: {{ include "vedette.labels" $broker }} }
  template:
    metadata: { labels: {{ include "vedette.labels" $broker }} }
    spec:
      {{- include "vedette.pod" $broker | nindent 6 }}
      automountServiceAccountToken: false
      {{- if not .Values.broker.affinity }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: { matchLabels: {{ include "vedette.labels" $broker }} }
      {{- end }}
      containers:
        - name: broker
          {{- include "vedette.container" . | nindent 10 }}
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: FOUNDERS, valueFrom: { configMapKeyRef: { name: {{ $name }}-cluster, key: founders } } }
            - { name: FOUNDED, valueFrom: { configMapKeyRef: { name: {{ $name }}-cluster, key: founded, optional: true } } }
            # The top of a volume may be open to all users.
            - { name: DATA, value: /data/broker }
          command:
            - sh
            - -ec
            - | {{- .Files.Get "files/start-broker.sh" | trim | nindent 14 }}
            - start-broker
          args:
            - --id=$(POD_NAME)
            - --grpc=0.0.0.0:7411
            - --http=0.0.0.0:7511
            - --advertise=$(POD_NAME).{{ $domain }}:7411
            - --advertise-http=$(POD_NAME).{{ $domain }}:7511
            {{- include "vedette.flags" .Values.broker.flags | indent 12 }}
          ports:
            - { name: tls-grpc, containerPort: 7411 }
            - { name: https, containerPort: 7511 }
          # There is no liveness probe: a broker that waits for the others, or replays a long log, must not be killed.
          readinessProbe:
            httpGet: { scheme: HTTPS, port: https, path: /readyz }
            periodSeconds: 3
            timeoutSeconds: 3
          resources: {{ toJson .Values.broker.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: certs, mountPath: /certs, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - {{- include "vedette.certsVolume" $broker | nindent 10 }}
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.broker.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ quote .Values.broker.storage.size }} } }
