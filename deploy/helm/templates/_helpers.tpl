{{/* A node's address is POD.SERVICE, which has the name twice and may have 58 characters. */}}
{{- define "covey.name" -}}
{{- $name := .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-covey" .Release.Name) (contains "covey" .Release.Name)) -}}
{{- if or (gt (len $name) 24) (contains "." $name) -}}
{{- fail (printf "the name %s has a dot or more than 24 characters: set fullnameOverride" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{- define "covey.selector" -}}
app.kubernetes.io/name: covey
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: node
{{- end -}}

{{- define "covey.labels" -}}
app.kubernetes.io/name: covey
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "covey.image" -}}
image: {{ printf "%s:%s" .Values.image.repository .Values.image.tag | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
{{- end -}}

{{- define "covey.podBasics" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end -}}

{{/* The host names of all nodes. */}}
{{- define "covey.peers" -}}
{{- $name := include "covey.name" . -}}
{{- range $number := until (int .Values.replicas) -}}
{{- if $number }} {{ end }}{{ $name }}-{{ $number }}.{{ $name }}-nodes
{{- end -}}
{{- end -}}

{{- define "covey.clusterFile" -}}
{{- if kindIs "map" .Values.clusterFile }}{{ toToml .Values.clusterFile }}{{ else }}{{ .Values.clusterFile | default "" }}{{ end -}}
{{- end -}}
