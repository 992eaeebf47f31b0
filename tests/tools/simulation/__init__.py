"""What ``scripts/simulate`` runs: a cluster's gossip without processes, sockets or clocks.

`world` is a discrete-event simulation of nodes, each with the engine that real nodes run; `network`
carries their frames as ZeroMQ would. `checks` tests invariants at every step, `measure` takes the
figures. The same seed gives the same run, event by event.
"""
