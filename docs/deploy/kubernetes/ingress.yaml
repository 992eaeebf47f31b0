apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: zmqchat
spec:
  # ingressClassName: traefik  # needed if the cluster has no default class
  tls:
    - hosts: [HOST]
      secretName: zmqchat-tls
  rules:
    - host: HOST
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: zmqchat
                port: {name: http}
