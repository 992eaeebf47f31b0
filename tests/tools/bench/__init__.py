"""What ``scripts/bench`` runs: real nodes under load from a process of its own.

`servers` are the processes under test, `baselines` the bare Tornado they are compared with,
`clients` the WebSocket clients that check what they receive. Only loopback addresses are used.
"""
