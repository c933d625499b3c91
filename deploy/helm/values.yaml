# The manual: docs/operate/kubernetes.md

# With three or more, any one node may die. A lower number is refused until `covey node remove` has moved the data.
replicas: 3

# `deploy/package image` builds it. Push it to a registry that your cluster reads.
image:
  repository: covey
  tag: latest
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The start of all names, of at most 24 characters. Default: from the release's name.
fullnameOverride: ""

# The first key, of an administrator. Without existingSecret the chart makes a Secret, and keeps its values at an upgrade.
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
# The Secrets that it refers to as { file = "/etc/covey/secrets/NAME/FIELD" }.
clusterFileSecrets: []

persistence:
  # It also sets each node's `capacity`, unless `settings` does. The manual explains how to grow it.
  size: 20Gi
  # Empty: the default class. Covey keeps its own copies, so a class of local disks fits best.
  storageClass: ""

resources:
  requests: {cpu: 100m, memory: 512Mi}
  limits: {memory: 512Mi}

spread:
  # required: no two pods share a host. preferred: they may, and that host's death may then lose data.
  hosts: required
  # Pods are spread over this label of the hosts. A node takes its zone from its pod's label of this name.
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

# How long a pod is ready before a rolling update goes on to the next one.
minReadySeconds: 10

# If a pod is not ready, a Job replaces that pod first, and the others only while all are ready. It needs a Role.
upgradeGuard:
  enabled: true
  # How long it waits for a pod before the upgrade fails.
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
