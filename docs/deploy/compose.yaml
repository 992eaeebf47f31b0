# One node with SQLite and automatic HTTPS.
# docs/operators/containers.md says how to create the file .env beside this one.
name: zmqchat

services:
  chat:
    image: zmqchat
    build: {context: ../.., dockerfile: docs/deploy/Dockerfile}
    environment:
      ZMQCHAT_URL: https://${CHAT_DOMAIN:?see docs/operators/containers.md}
      ZMQCHAT_SECRET: ${ZMQCHAT_SECRET:?see docs/operators/containers.md}
      ZMQCHAT_NODES: '[{name: n1, http: "*:8443"}]'
      ZMQCHAT_ACME_ENABLED: "true"  # accepts the terms of service of Let's Encrypt
      ZMQCHAT_ACME_HTTP: "*:8000"
    ports: ["80:8000", "443:8443"]
    volumes: ["data:/var/lib/zmqchat", "./backups:/backups"]
    restart: unless-stopped
    stop_grace_period: 30s
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]

volumes:
  data:  # the database and the certificates
