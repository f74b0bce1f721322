# Three nodes and Prometheus on one machine. From the root of the repository, with podman or docker:
#
#     openssl rand -hex 32 > configs/deploy/container/secret
#     podman compose --file configs/deploy/container/compose.yaml up --build
#
# Redis clients connect to ports 6379 to 6381; the dashboards are at http://localhost:7980 to 7982, Prometheus is at 9090.

x-node: &node
  build:
    context: ../../..
    dockerfile: configs/deploy/container/Containerfile
  image: gridcached
  restart: on-failure
  # Covers snapshot.shutdown_timeout (one minute by default) and max_leave_time.
  stop_grace_period: 600s
  secrets: [secret]
  # Asks /readyz, so that an app can depend on a node with "condition: service_healthy".
  healthcheck:
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/7980 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && head -1 <&3 | grep -q ' 200 '
    interval: 5s
    # Leaves time to restore a snapshot; the first success ends this period.
    start_period: 1h

x-settings: &settings
  GRIDCACHE_CLUSTER_NAME: compose
  GRIDCACHE_MAX_LEAVE_TIME: 8m
  GRIDCACHE_SEED_ADDRS: a:7946,b:7946
  GRIDCACHE_MIN_INITIAL_MEMBERS: "2"
  GRIDCACHE_NETWORK_BIND_ADDR: 0.0.0.0:7946
  GRIDCACHE_NETWORK_SECRET_FILE: /run/secrets/secret
  GRIDCACHE_RESP_BIND_ADDR: 0.0.0.0:6379
  GRIDCACHE_HTTP_BIND_ADDR: 0.0.0.0:7980
  # Clients are not authenticated inside this compose network; the ports below are published on loopback only.
  GRIDCACHE_INSECURE: "true"
  GRIDCACHE_STORAGE_MAX_MEMORY_MB: "512"

services:
  a:
    <<: *node
    environment:
      <<: *settings
      GRIDCACHE_LOCAL_NODE_ID: a
      GRIDCACHE_LOCAL_ADDRESS: a:7946
    ports: ["127.0.0.1:6379:6379", "127.0.0.1:7980:7980"]
  b:
    <<: *node
    environment:
      <<: *settings
      GRIDCACHE_LOCAL_NODE_ID: b
      GRIDCACHE_LOCAL_ADDRESS: b:7946
    ports: ["127.0.0.1:6380:6379", "127.0.0.1:7981:7980"]
  c:
    <<: *node
    environment:
      <<: *settings
      GRIDCACHE_LOCAL_NODE_ID: c
      GRIDCACHE_LOCAL_ADDRESS: c:7946
    ports: ["127.0.0.1:6381:6379", "127.0.0.1:7982:7980"]
  prometheus:
    image: docker.io/prom/prometheus
    volumes: ["../prometheus:/etc/prometheus:ro"]
    ports: ["127.0.0.1:9090:9090"]

secrets:
  secret:
    file: ./secret
