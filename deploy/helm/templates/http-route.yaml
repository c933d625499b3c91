{{- if .Values.httpRoute.enabled }}
{{- $name := include "covey.name" . }}
{{- $route := .Values.httpRoute }}
{{- if not $route.parentRefs }}{{ fail "httpRoute.parentRefs is required; specify your Gateway" }}{{ end }}
{{- range $port, $host := dict "s3" (required "httpRoute.s3Host is required" $route.s3Host) "console" $route.consoleHost }}
{{- if $host }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ $name }}-{{ $port }}
  labels: {{- include "covey.labels" $ | nindent 4 }}
spec:
  parentRefs: {{ toJson $route.parentRefs }}
  hostnames: [{{ quote $host }}]
  rules:
    - backendRefs: [{name: {{ $name }}, port: {{ get $.Values.service (printf "%sPort" $port) }}}]
{{- end }}
{{- end }}
{{- end }}
