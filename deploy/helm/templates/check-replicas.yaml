{{- $name := include "covey.name" . }}
# Refuses to scale down before the data has moved. Helm names this Job in its error, so the name says what is wrong.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-remove-nodes-before-scaling-down
  labels: {{- include "covey.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "covey.labels" . | nindent 8 }}
    spec:
      {{- include "covey.podBasics" . | nindent 6 }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: check
          {{- include "covey.image" . | nindent 10 }}
          command: [sh, -c, {{ .Files.Get "files/check-replicas.sh" | replace "$(" "$$(" | toJson }}]
          env:
            - {name: NAME, value: {{ $name }}}
            - {name: PEERS, value: {{ include "covey.peers" . | quote }}}
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 32Mi}}
