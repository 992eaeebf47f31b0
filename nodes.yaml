# The example cluster: three nodes and two forwarders on this machine, one SQLite file.
# `zmqchat config default` prints every key with its description.
cluster: atp
database: sqlite:///zmqchat.db
support: {account: super_admin}
auth:
  mode: accounts
  identity: optional
  sites:  # sites that embed the chat; this one is docs/example-host.html, served on this machine
    - {name: example, origins: ["http://127.0.0.1:8080", "http://localhost:8080"]}
sessions: {customer: many, agent: many}
mesh: {topology: forwarder}
forwarders:
  - {name: f1, xsub: "tcp://127.0.0.1:5559", xpub: "tcp://127.0.0.1:5560"}
  - {name: f2, xsub: "tcp://127.0.0.1:5561", xpub: "tcp://127.0.0.1:5562"}
nodes:
  - {name: n1, http: "127.0.0.1:8001", mesh: "tcp://127.0.0.1:7001"}
  - {name: n2, http: "127.0.0.1:8002", mesh: "tcp://127.0.0.1:7002"}
  - {name: n3, http: "127.0.0.1:8003", mesh: "tcp://127.0.0.1:7003"}
