{{- $name := include "covey.name" . }}
{{- $capacity := include "covey.capacity" . }}
{{- $settings := .Values.settings | default "" }}
{{- if and $capacity (not (regexMatch `(?m)^\s*["']?capacity["']?\s*=` $settings)) }}
{{- $settings = printf "capacity = \"%sB\"\n%s" $capacity $settings }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "covey.labels" . | nindent 4 }}
  annotations: {covey/capacity: {{ quote $capacity }}}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-nodes
  # No pod is ready before a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "covey.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "covey.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{- merge (dict "checksum/start" (print .Values.rootKey.accessKey (include "covey.clusterFile" .) | sha256sum)) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- include "covey.podBasics" . | nindent 6 }}
      automountServiceAccountToken: false
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      terminationGracePeriodSeconds: 60
      {{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "covey.selector" . | fromYaml)) }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread.hosts "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $apart }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $apart }}}]
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: {{ .Values.spread.zoneLabel | quote }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {{ toJson $apart.labelSelector }}
      containers:
        - name: covey
          {{- include "covey.image" . | nindent 10 }}
          # A folder below the volume: Kubernetes and Covey want different modes for it.
          command: [covey, serve, /data/covey, --address, ":3900", --console-address, ":3903"]
          {{- if .Values.clusterFile }}
          args: [--apply, /etc/covey/apply/cluster.toml]
          {{- end }}
          env:
            - {name: COVEY_CONFIG, value: /data/covey/covey.toml}
            - {name: COVEY_PEERS, value: {{ include "covey.peers" . | quote }}}
            - {name: COVEY_CLUSTER_SECRET, value: /etc/covey/cluster/secret}
            - name: COVEY_SETTINGS
              value: {{ printf "admin_listen = \"0.0.0.0:3909\"\n%s" $settings | replace "$(" "$$(" | quote }}
            - name: COVEY_ZONE
              valueFrom: {fieldRef: {fieldPath: {{ printf "metadata.labels['%s']" .Values.spread.zoneLabel | quote }}}}
            {{- $root := .Values.rootKey.existingSecret | default $name }}
            - name: COVEY_ACCESS_KEY
              valueFrom: {secretKeyRef: {name: {{ quote $root }}, key: {{ quote .Values.rootKey.accessKeyField }}}}
            - name: COVEY_SECRET_KEY
              valueFrom: {secretKeyRef: {name: {{ quote $root }}, key: {{ quote .Values.rootKey.secretKeyField }}}}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          envFrom: {{ toJson .Values.extraEnvFrom }}
          ports:
            - {name: s3, containerPort: 3900}
            - {name: console, containerPort: 3903}
            - {name: metrics, containerPort: 3909}
          # A node that lacks a majority is not ready, but a restart would not help it.
          startupProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 20, timeoutSeconds: 10, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /health/member, port: metrics}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 3}
          # The Service needs a moment to stop sending new requests here.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: cluster-secret, mountPath: /etc/covey/cluster, readOnly: true}
            {{- if .Values.clusterFile }}
            - {name: cluster-file, mountPath: /etc/covey/apply, readOnly: true}
            {{- end }}
            {{- range $number, $secret := .Values.clusterFileSecrets }}
            - {name: secret-{{ $number }}, mountPath: {{ printf "/etc/covey/secrets/%s" $secret | quote }}, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - name: cluster-secret
          secret:
            secretName: {{ .Values.clusterSecret.existingSecret | default $name | quote }}
            items: [{key: {{ quote .Values.clusterSecret.field }}, path: secret}]
        {{- if .Values.clusterFile }}
        - {name: cluster-file, configMap: {name: {{ $name }}}}
        {{- end }}
        {{- range $number, $secret := .Values.clusterFileSecrets }}
        - {name: secret-{{ $number }}, secret: {secretName: {{ quote $secret }}, optional: true}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ quote .Values.persistence.size }}}}
