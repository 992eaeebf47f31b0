# One node with SQLite and automatic HTTPS.
# docs/operators/containers.md says how to create the file .env beside this one.
name: zmqchat

x-zmqchat: &zmqchat
  image: zmqchat
  environment: &settings
    ZMQCHAT_URL: https://${CHAT_DOMAIN:?see docs/operators/containers.md}
    ZMQCHAT_SECRET: ${ZMQCHAT_SECRET:?see docs/operators/containers.md}
    ZMQCHAT_NODES: '[{name: n1, http: "*:8443"}]'
    ZMQCHAT_ACME_ENABLED: "true"  # accepts the terms of service of Let's Encrypt
    ZMQCHAT_ACME_HTTP: "*:8000"
    ZMQCHAT_DAILY_BACKUP_FOLDER: /backups/daily
    TMPDIR: /var/tmp  # on disk, for imports and restores; /tmp is memory
  volumes: ["data:/var/lib/zmqchat", "./backups:/backups", /var/tmp]
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}

services:
  chat:
    <<: *zmqchat
    build: {context: ../.., dockerfile: docs/deploy/Dockerfile}
    ports: ["80:8000", "443:8443"]
    networks: [access, default]

  backup:
    <<: *zmqchat
    pull_policy: never  # chat builds the image
    command: [daily-backup]
    environment:
      <<: *settings
      # For encrypted and off-site backups. Nodes don't get these.
      ZMQCHAT_RECOVERY_KEY: ${ZMQCHAT_RECOVERY_KEY:-}
      ZMQCHAT_OFFSITE_TARGET: ${ZMQCHAT_OFFSITE_TARGET:-}
      AWS_ACCESS_KEY_ID: ${AWS_ACCESS_KEY_ID:-}
      AWS_SECRET_ACCESS_KEY: ${AWS_SECRET_ACCESS_KEY:-}
      AWS_DEFAULT_REGION: ${AWS_DEFAULT_REGION:-}
    healthcheck: {test: [CMD, "true"]}  # the node reports a missing backup
    depends_on: {chat: {condition: service_healthy}}

volumes:
  data:  # the database and the certificates

networks:
  # With IPv4 only, all IPv6 visitors would have the gateway's address, and share its limits.
  # Docker publishes ports on the network whose name sorts first.
  access:
    enable_ipv6: true
    ipam: {config: [{subnet: "fd6b:83c1:52e7::/64"}]}
