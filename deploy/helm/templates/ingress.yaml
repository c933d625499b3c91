{{- if .Values.ingress.enabled }}
{{- $name := include "covey.name" . }}
{{- $hosts := dict "s3" (required "ingress.s3Host is required" .Values.ingress.s3Host) "console" .Values.ingress.consoleHost }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "covey.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.ingress.annotations }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls: [{secretName: {{ quote . }}, hosts: {{ list $hosts.s3 $hosts.console | compact | toJson }}}]
  {{- end }}
  rules:
    {{- range $port, $host := $hosts }}
    {{- if $host }}
    - host: {{ quote $host }}
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: {{ $name }}, port: {name: {{ $port }}}}}}]
    {{- end }}
    {{- end }}
{{- end }}
