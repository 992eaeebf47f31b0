# Identical nodes behind one address, with Caddy, two forwarders and MySQL on one machine.
# docs/operators/containers.md says how to create the file .env beside this one.
name: zmqchat

x-zmqchat: &zmqchat
  image: zmqchat
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  logging: &logging {driver: json-file, options: {max-size: 10m, max-file: "5"}}

x-forwarder: &forwarder
  <<: *zmqchat
  pull_policy: never
  command: [forwarder, --xsub, "tcp://0.0.0.0:5559", --xpub, "tcp://0.0.0.0:5560"]
  environment: {ZMQCHAT_MESH_KEYS: "${ZMQCHAT_MESH_KEYS:?}"}
  healthcheck:  # ZeroMQ greets each connection, unless the process hangs
    test:
      - CMD-SHELL  # Podman would split the arguments of CMD at their spaces
      - python -c "import socket; socket.create_connection(('127.0.0.1', 5559), 4).recv(1) or exit(1)"
    start_period: 60s

x-settings: &settings
  ZMQCHAT_URL: https://${CHAT_DOMAIN:?}
  ZMQCHAT_JOIN_ENABLED: "true"
  ZMQCHAT_JOIN_HTTP: 0.0.0.0:8000
  ZMQCHAT_MESH_TOPOLOGY: forwarder
  ZMQCHAT_FORWARDERS: |
    - {name: f1, xsub: "tcp://f1:5559", xpub: "tcp://f1:5560"}
    - {name: f2, xsub: "tcp://f2:5559", xpub: "tcp://f2:5560"}
  ZMQCHAT_TRUSTED_PROXIES: &subnet 172.30.0.0/24
  ZMQCHAT_SECRET: ${ZMQCHAT_SECRET:-}
  ZMQCHAT_DATABASE: mysql://zmqchat@mysql/zmqchat
  ZMQCHAT_DB_PASSWORD: ${ZMQCHAT_DB_PASSWORD:?}
  ZMQCHAT_MESH_KEYS: ${ZMQCHAT_MESH_KEYS:?}
  ZMQCHAT_DAILY_BACKUP_FOLDER: /backups/daily
  TMPDIR: /var/tmp  # on disk, for imports and restores; /tmp is memory

x-node: &node
  <<: *zmqchat
  networks: {default: {aliases: [node]}}
  environment: *settings
  volumes: ["./backups:/backups", /var/tmp]
  depends_on:
    mysql: {condition: service_healthy}
    f1: {condition: service_started}
    f2: {condition: service_started}

services:
  # A node with a fixed name, for commands. It builds the image for all services.
  n1:
    <<: *node
    build: {context: ../.., dockerfile: docs/deploy/Dockerfile}

  node:
    <<: *node
    pull_policy: never
    deploy: {replicas: "${CHAT_REPLICAS:-2}"}

  backup:
    <<: *node
    pull_policy: never
    command: [daily-backup]
    environment:
      <<: *settings
      # For encrypted and off-site backups. Nodes don't get these.
      ZMQCHAT_RECOVERY_KEY: ${ZMQCHAT_RECOVERY_KEY:-}
      ZMQCHAT_OFFSITE_TARGET: ${ZMQCHAT_OFFSITE_TARGET:-}
      AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:-}
      AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:-}
      AWS_DEFAULT_REGION: ${AWS_DEFAULT_REGION:-}
    networks: [default]  # without the alias, to which Caddy sends requests
    healthcheck: {test: [CMD, "true"]}  # the nodes report a missing backup
    depends_on: {n1: {condition: service_healthy}}

  f1: *forwarder
  f2: *forwarder

  caddy:
    image: caddy:2
    restart: unless-stopped
    logging: *logging
    environment:
      CHAT_DOMAIN: ${CHAT_DOMAIN:?}
    volumes: ["./Caddyfile.compose:/etc/caddy/Caddyfile:ro", "caddy:/data"]
    ports: ["80:80", "443:443"]
    networks: [access, default]
    depends_on: [n1, node]

  mysql:
    image: mysql:8.4
    # A binary log would keep erased data for 30 days.
    command: [--skip-log-bin, --skip-name-resolve]
    restart: unless-stopped
    logging: *logging
    environment:
      MYSQL_DATABASE: zmqchat
      MYSQL_USER: zmqchat
      MYSQL_PASSWORD: ${ZMQCHAT_DB_PASSWORD:?}
      MYSQL_RANDOM_ROOT_PASSWORD: "yes"
    volumes: ["mysql:/var/lib/mysql"]
    healthcheck:
      # By TCP: while the image prepares its data, the server listens on a socket only.
      test: [CMD-SHELL, 'mysqladmin ping --protocol=tcp --host=127.0.0.1 --user=zmqchat --password="$$MYSQL_PASSWORD"']
      interval: 5s
      retries: 60

volumes:
  caddy:
  mysql:

networks:
  default:
    ipam: {config: [{subnet: *subnet}]}
  # With IPv4 only, all IPv6 visitors would have the gateway's address, and share its limits.
  # Docker publishes ports on the network whose name sorts first.
  access:
    enable_ipv6: true
    ipam: {config: [{subnet: "fd6b:83c1:52e7::/64"}]}
