# What the guide expects of a cluster: an ingress controller, a database and volumes.
# addons.py fills in the variables.
apiVersion: v1
kind: Namespace
metadata: {name: ingress}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: traefik
  annotations: {ingressclass.kubernetes.io/is-default-class: "true"}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: traefik, namespace: ingress}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: traefik}}
  template:
    metadata: {labels: {app: traefik}}
    spec:
      containers:
        - name: traefik
          image: $idle_image
          command:
            - /traefik
            - --providers.kubernetesingress
            - --entrypoints.web.address=:8000
            - --entrypoints.websecure.address=:8443
            - --entrypoints.websecure.http.tls
            - --global.checknewversion=false
            - --accesslog.filters.statuscodes=400-599
          # A host port preserves the visitor's address.
          ports: [{containerPort: 8000, hostPort: 80}, {containerPort: 8443, hostPort: 443}]
          readinessProbe: {tcpSocket: {port: 8443}, periodSeconds: 2}
          resources: {requests: {cpu: 200m}}
          volumeMounts: [{name: program, mountPath: /traefik, readOnly: true}]
      volumes: [{name: program, hostPath: {path: $traefik}}]
---
apiVersion: v1
kind: Namespace
metadata: {name: database}
---
apiVersion: v1
kind: Service
metadata: {name: mariadb, namespace: database}
spec: {selector: {app: mariadb}, ports: [{port: 3306}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mariadb, namespace: database}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: mariadb}}
  template:
    metadata: {labels: {app: mariadb}}
    spec:
      initContainers:
        - name: system-tables
          image: $database_image
          command: [sh, -c, "test -e /data/mysql || cp -a /var/lib/mysql/. /data"]
          volumeMounts: [{name: data, mountPath: /data}]
      containers:
        - name: mariadb
          image: $database_image
          args: [--skip-name-resolve]
          env:
            - {name: MYSQL_DATABASE, value: zmqchat}
            - {name: MYSQL_USER, value: zmqchat}
            - {name: MYSQL_PASSWORD, value: $database_password}
          readinessProbe: {exec: {command: [mariadb-admin, ping]}, periodSeconds: 3, timeoutSeconds: 10}
          resources: {requests: {cpu: 200m}}
          volumeMounts: [{name: data, mountPath: /var/lib/mysql}]
      volumes: [{name: data, hostPath: {path: /var/lib/mariadb, type: DirectoryOrCreate}}]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
