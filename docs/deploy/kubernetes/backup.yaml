# Daily encrypted backups. This pod also restores them, while no node runs.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: zmqchat-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 20Gi} # at least five times the database
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zmqchat-backup
spec:
  replicas: 1
  selector:
    matchLabels: {app: zmqchat-backup}
  strategy: {type: Recreate}
  template:
    metadata:
      labels: {app: zmqchat-backup}
    spec:
      hostname: zmqchat-backup # restic removes a killed backup's lock at once only on the same host
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch # leaves the modes of existing files alone
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: backup
          image: IMAGE
          args: [daily-backup]
          envFrom:
            - configMapRef: {name: zmqchat}
            - secretRef: {name: zmqchat}
            - secretRef: {name: zmqchat-backup}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 2Gi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: backups, mountPath: /backups}
            - {name: home, mountPath: /var/lib/zmqchat}
            - {name: tmp, mountPath: /tmp}
            - {name: files, mountPath: /run/secrets/zmqchat, readOnly: true}
      volumes:
        - {name: backups, persistentVolumeClaim: {claimName: zmqchat-backups}}
        - {name: home, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: files, secret: {secretName: zmqchat-files, defaultMode: 288}} # 0440
