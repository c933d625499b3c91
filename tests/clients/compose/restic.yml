# The store as Loki, Tempo and Mimir set it up: a shell makes folders, which become buckets, and then starts the server.
# The client is restic, since conda-forge has none of the three.
services:
  minio:
    image: minio/minio
    entrypoint:
      - sh
      - -euc
      - mkdir -p /data/chunks /data/rules && minio server /data
    volumes: ["store:/data"]
    secrets: [password]
    environment:
      - MINIO_ROOT_USER=logs
      - MINIO_ROOT_PASSWORD_FILE=/run/secrets/password
      - MINIO_PROMETHEUS_AUTH_TYPE=public
      - MINIO_UPDATE=off
    healthcheck:
      test: ["CMD", "curl", "-f", "http://localhost:9000/minio/health/live"]
  # restic would make a missing bucket itself.
  buckets:
    image: minio/mc
    depends_on:
      minio: {condition: service_healthy}
    secrets: [password]
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        mc alias set store http://minio:9000 logs "$$(cat /run/secrets/password)"
        mc ls store/chunks
        mc ls store/rules
  backup:
    image: restic/restic
    depends_on:
      buckets: {condition: service_completed_successfully}
    secrets: [password]
    environment:
      AWS_ACCESS_KEY_ID: logs
      RESTIC_REPOSITORY: s3:http://minio:9000/chunks
      RESTIC_PASSWORD: for-the-backup
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        export AWS_SECRET_ACCESS_KEY="$$(cat /run/secrets/password)"
        restic cat config || restic init
        head -c 3000000 /dev/urandom > /tmp/log
        restic backup /tmp/log
        restic dump latest /tmp/log | cmp - /tmp/log
        restic check --read-data
        echo "snapshots: $$(restic list --quiet snapshots | wc -l)"
secrets:
  password: {environment: STORE_PASSWORD}
volumes:
  store:
