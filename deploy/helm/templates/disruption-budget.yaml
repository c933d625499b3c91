{{- /* One or two nodes cannot spare any, and a budget of 0 would block every drain of a host. */}}
{{- if ge (int .Values.replicas) 3 }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "covey.name" . }}
  labels: {{- include "covey.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "covey.selector" . | nindent 6 }}
{{- end }}
