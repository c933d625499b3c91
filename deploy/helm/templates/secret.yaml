{{- if not (and .Values.rootKey.existingSecret .Values.clusterSecret.existingSecret) }}
{{- $name := include "covey.name" . }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "covey.labels" . | nindent 4 }}
  # The volumes outlive the release, and belong to this cluster secret.
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- with .Values.rootKey }}
  {{- if not .existingSecret }}
  {{ .accessKeyField }}: {{ b64enc .accessKey }}
  {{ .secretKeyField }}: {{ get $kept .secretKeyField | default (randAlphaNum 40 | b64enc) }}
  {{- end }}
  {{- end }}
  {{- with .Values.clusterSecret }}
  {{- if not .existingSecret }}
  {{ .field }}: {{ get $kept .field | default (randAlphaNum 64 | sha256sum | b64enc) }}
  {{- end }}
  {{- end }}
{{- end }}
