# Two nodes on one machine with SQLite and HTTPS; docs/operators/manual-install.md installs it as
# /etc/zmqchat/nodes.yaml. `zmqchat config default` prints every key with its meaning.
database: sqlite:////var/lib/zmqchat/zmqchat.db
tls: {cert: chat.pem, key: chat.key}
nodes:
  - {name: n1, http: "*:443", url: "https://chat.example.com"}
  - {name: n2, http: "*:8443", url: "https://chat.example.com:8443"}
