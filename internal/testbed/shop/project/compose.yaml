services:
  proxy:
    image: ${REGISTRY}/shop-proxy:1
    command: [nginx, -e, stderr, -c, /nginx.conf]
    restart: unless-stopped
    ports: ["8080:8080"]
    volumes: ["./nginx.conf:/nginx.conf:ro"]
    depends_on: [app]
  app:
    image: ${REGISTRY}/shop-app:1
    command: [sh, /serve]
    restart: unless-stopped
    environment: {PASSWORD: "${PASSWORD}"}
    volumes: ["${UPLOADS}:/uploads"]
    depends_on:
      migrate: {condition: service_completed_successfully}
  migrate:
    image: ${REGISTRY}/shop-app:1
    command: [sh, -c, "ask SET schema 1"]
    environment: {PASSWORD: "${PASSWORD}"}
    depends_on:
      db: {condition: service_healthy}
  db:
    image: ${REGISTRY}/shop-db:1
    command: [redis-server, --dir, /data, --appendonly, "yes", --appendfsync, always, --requirepass, "${PASSWORD}"]
    restart: always
    env_file: [.env]
    stop_grace_period: 5s
    volumes: ["rows:/data"]
    healthcheck: {test: [CMD, ask, PING], interval: 2s, timeout: 3s, retries: 3}
volumes:
  rows:
