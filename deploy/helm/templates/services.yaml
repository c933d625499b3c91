{{- $name := include "covey.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "covey.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "covey.selector" . | nindent 4 }}
  ports:
    - {name: s3, port: {{ .Values.service.s3Port }}, targetPort: s3}
    - {name: console, port: {{ .Values.service.consolePort }}, targetPort: console}
---
# The nodes find each other by these names, before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels:
    {{- include "covey.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "covey.selector" . | nindent 4 }}
  ports:
    - {name: gossip, port: 3901, protocol: UDP}
    - {name: gossip-tcp, port: 3901}
    - {name: rpc, port: 3902}
    - {name: metrics, port: 3909}
