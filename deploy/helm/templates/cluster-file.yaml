{{- if .Values.clusterFile }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "covey.name" . }}
  labels: {{- include "covey.labels" . | nindent 4 }}
data:
  cluster.toml: {{ include "covey.clusterFile" . | toJson }}
{{- end }}
