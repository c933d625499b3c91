{{- $name := include "covey.name" . }}
{{- /* With --reuse-values, the values of an earlier chart lack this section. */}}
{{- $guard := .Values.upgradeGuard | default dict }}
{{- if dig "enabled" true $guard }}
{{- $pods := list }}
{{- range until (int .Values.replicas) }}{{ $pods = append $pods (printf "%s-%d" $name .) }}{{ end }}
{{- range $phase, $purpose := dict "pre" "check-pods-before-upgrade" "post" "upgrade-waits-for-unready-pods" }}
{{- $job := printf "%s-%s" $name $purpose }}
{{- $hook := dict "helm.sh/hook" (printf "%s-upgrade,%s-rollback" $phase $phase) "helm.sh/hook-weight" "1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $metadata := dict "name" $job "labels" (include "covey.labels" $ | fromYaml) "annotations" $hook }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{ toJson $metadata }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{ toJson $metadata }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ $name }}], verbs: [get, patch]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [get, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{ toJson $metadata }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $job }}}
subjects: [{kind: ServiceAccount, name: {{ $job }}}]
---
apiVersion: batch/v1
kind: Job
metadata: {{ merge (dict "annotations" (dict "helm.sh/hook-weight" "2" "helm.sh/hook-output-log-policy" "hook-failed")) $metadata | toJson }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{ toJson $metadata.labels }}
    spec:
      {{- include "covey.podBasics" $ | nindent 6 }}
      serviceAccountName: {{ $job }}
      restartPolicy: Never
      containers:
        - name: guard
          {{- include "covey.image" $ | nindent 10 }}
          command: [sh, -c, {{ $.Files.Get "files/guard-upgrade.sh" | replace "$(" "$$(" | toJson }}]
          env:
            - {name: PHASE, value: {{ $phase }}}
            - {name: NAME, value: {{ $name }}}
            - {name: REPLICAS, value: {{ quote $.Values.replicas }}}
            - {name: WAIT_SECONDS, value: {{ add (dig "waitSeconds" 180 $guard) $.Values.minReadySeconds | quote }}}
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 32Mi}}
{{- end }}
{{- end }}
