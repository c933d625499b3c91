# The manual: docs/operate/kubernetes.md

# With three or more, any one node can fail. Reducing the number is refused until `covey node remove` has moved the data.
replicas: 3

# `deploy/package image` builds the image. Push it to a registry that your cluster can pull from.
image:
  repository: covey
  tag: latest
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The prefix of all resource names, at most 24 characters. By default, it is derived from the release name.
fullnameOverride: ""

# The initial administrator key. Without existingSecret, the chart creates a Secret and preserves its values across upgrades.
rootKey:
  accessKey: admin
  existingSecret: ""
  accessKeyField: access-key
  secretKeyField: secret-key

# 64 hexadecimal digits that all nodes share: openssl rand -hex 32
clusterSecret:
  existingSecret: ""
  field: cluster-secret

# Lines of covey.toml: docs/reference/settings.md
settings: ""

# Buckets, users, keys and more (docs/guide/cluster-file.md), as TOML text or as the same tables in YAML.
clusterFile:
# The Secrets that the cluster file refers to as { file = "/etc/covey/secrets/NAME/FIELD" }.
clusterFileSecrets: []

persistence:
  # It also sets each node's `capacity`, unless `settings` does. The manual explains how to grow it.
  size: 20Gi
  # If empty, the default class is used. Covey replicates data itself, so local disks work best.
  storageClass: ""

resources:
  requests: {cpu: 100m, memory: 512Mi}
  limits: {memory: 512Mi}

spread:
  # required: no two pods share a host. preferred: pods may share a host, whose failure can then cause data loss.
  hosts: required
  # Pods are spread across the values of this host label. Each node reads its zone from the pod label of the same name.
  zoneLabel: topology.kubernetes.io/zone

service:
  type: ClusterIP
  annotations: {}
  s3Port: 3900
  consolePort: 3903

ingress:
  enabled: false
  className: ""
  annotations: {}
  s3Host: ""
  consoleHost: ""
  tlsSecret: ""

httpRoute:
  enabled: false
  parentRefs: []
  s3Host: ""
  consoleHost: ""

serviceMonitor:
  enabled: false
  labels: {}
  interval: 30s

# How long a pod must be ready before a rolling update proceeds to the next one.
minReadySeconds: 10

# If a pod is not ready, a Job replaces that pod first, and the others only while all are ready. It needs a Role.
upgradeGuard:
  enabled: true
  # How long the Job waits for a pod before the upgrade fails.
  waitSeconds: 180

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
