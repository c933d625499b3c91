# Three nodes on one machine: docker compose -f deploy/compose/three.yml up
# S3 is on the ports 3900, 3901 and 3902, the console on 3903; any one node can fail. For three separate machines, use the package.
x-node: &node
  image: covey
  restart: unless-stopped
x-cluster: &cluster
  COVEY_CLUSTER_SECRET: /cluster/secret
  # node1 creates the cluster only if the others have none, so any node may lose its volume.
  COVEY_PEERS: node1,node2,node3

services:
  node1:
    <<: *node
    hostname: node1
    ports: ["3900:3900", "3903:3903"]
    volumes: ["data1:/data", "cluster:/cluster"]
    environment:
      <<: *cluster
      COVEY_ZONE: one
      COVEY_ACCESS_KEY: ${COVEY_ACCESS_KEY:-covey}
      COVEY_SECRET_KEY: ${COVEY_SECRET_KEY:?choose a secret key}
      COVEY_BUCKET: ${COVEY_BUCKET:-first}
  node2:
    <<: *node
    hostname: node2
    ports: ["3901:3900"]
    volumes: ["data2:/data", "cluster:/cluster"]
    environment: {<<: *cluster, COVEY_ZONE: two}
  node3:
    <<: *node
    hostname: node3
    ports: ["3902:3900"]
    volumes: ["data3:/data", "cluster:/cluster"]
    environment: {<<: *cluster, COVEY_ZONE: three}
volumes:
  data1:
  data2:
  data3:
  cluster:
