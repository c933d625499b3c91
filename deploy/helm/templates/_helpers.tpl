{{/* A node's address is POD.SERVICE, which has the name twice and may have 58 characters. */}}
{{- define "covey.name" -}}
{{- $name := .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-covey" .Release.Name) (contains "covey" .Release.Name)) -}}
{{- if or (gt (len $name) 24) (contains "." $name) -}}
{{- fail (printf "the name %s contains a dot or is longer than 24 characters; set fullnameOverride" $name) -}}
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

{{/* A quantity of Kubernetes, such as 1.5Ti, in bytes. */}}
{{- define "covey.bytes" -}}
{{- $unit := regexFind "[A-Za-z]*$" . -}}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 -}}
{{- mulf (trimSuffix $unit .) (get $factors $unit) | int64 -}}
{{- end -}}

{{/* A node's `capacity`: the size of its volume, less 5 % for the file system. Empty: the chart sets none. */}}
{{- define "covey.capacity" -}}
{{- $name := include "covey.name" . -}}
{{- $bytes := include "covey.bytes" .Values.persistence.size -}}
{{- $capacity := mulf $bytes 0.95 | int64 -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $size := (first .spec.volumeClaimTemplates).spec.resources.requests.storage -}}
{{- if ne (include "covey.bytes" $size) $bytes -}}
{{- fail (printf "persistence.size is %s in the StatefulSet and cannot be changed in place. Resize each claim, run `kubectl delete statefulset %s --cascade=orphan`, and upgrade again (docs/operate/kubernetes.md)" $size $name) -}}
{{- end -}}
{{- /* The nodes of an earlier chart may hold far more than they have claimed. */ -}}
{{- if not (dig "metadata" "annotations" "covey/capacity" "" .) }}{{ $capacity = 0 }}{{ end -}}
{{- end -}}
{{- if ge $capacity 100000000 }}{{ $capacity }}{{ end -}}
{{- end -}}
