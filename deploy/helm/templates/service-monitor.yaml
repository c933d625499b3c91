{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "covey.name" . }}
  labels: {{- merge (include "covey.labels" . | fromYaml) .Values.serviceMonitor.labels | toYaml | nindent 4 }}
spec:
  # The rules and the dashboard of deploy/monitoring look for the job "covey".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "covey.selector" . | nindent 6 }}
  endpoints:
    - {port: metrics, path: /metrics, interval: {{ quote .Values.serviceMonitor.interval }}}
{{- end }}
