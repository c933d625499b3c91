# One node: docker compose -f deploy/compose/one.yml up
# The image: docker build -t covey .
services:
  covey:
    image: covey
    restart: unless-stopped
    ports: ["3900:3900", "3903:3903"]
    volumes: ["data:/data"]
    environment:
      COVEY_ACCESS_KEY: ${COVEY_ACCESS_KEY:-covey}
      COVEY_SECRET_KEY: ${COVEY_SECRET_KEY:?choose a secret key}
      COVEY_BUCKET: ${COVEY_BUCKET:-first}
    healthcheck:
      test: ["CMD", "covey", "status"]
      start_period: 30s
volumes:
  data:
