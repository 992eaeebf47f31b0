# docs/operators/kubernetes.md says how to create the three .env files beside a copy of this one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: zmqchat
resources: [chat.yaml, ingress.yaml, backup.yaml]

replicas:
  - {name: zmqchat, count: 3}

# Each generated name ends with a hash of the content, so a change replaces the pods that use it.
configMapGenerator:
  - name: zmqchat
    envs: [settings.env]
    literals:
      - ZMQCHAT_JOIN_ENABLED=true
      - ZMQCHAT_JOIN_HTTP=*:8000
      # Only the backup pod has this folder. With the key, nodes report a missing backup.
      - ZMQCHAT_DAILY_BACKUP_FOLDER=/backups/daily
      # Longer than Traefik's 90 s, or a node may close a connection while a request is on its way.
      - ZMQCHAT_LIMITS_IDLE_TIMEOUT_S=120
secretGenerator:
  - name: zmqchat
    envs: [secrets.env]
  - name: zmqchat-backup
    envs: [backup.env]
  - name: zmqchat-files
    files: [] # mounted in /run/secrets/zmqchat, such as the database's certificate authority

# Copies the image and the host name from settings.env.
replacements:
  - source: {kind: ConfigMap, name: zmqchat, fieldPath: data.IMAGE}
    targets:
      - select: {kind: Deployment}
        fieldPaths: [spec.template.spec.containers.0.image]
  - source: {kind: ConfigMap, name: zmqchat, fieldPath: data.ZMQCHAT_URL, options: {delimiter: /, index: 2}}
    targets:
      - select: {kind: Ingress}
        fieldPaths: [spec.rules.0.host, spec.tls.0.hosts.0]
