"""Injects faults into a real cluster, and checks for lost, duplicated and reordered messages.

`site` is the cluster with its `links` and `databases`, `faults` lists the faults, and `people` are
the clients. `run` drives them and records a `history`, which `checker` verifies.
"""
