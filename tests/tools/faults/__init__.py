"""Fault injection in a real cluster, and the check that no message is lost, doubled or reordered.

`site` is the cluster with its `links` and `databases`, `faults` what can be broken in it, `page`
and `people` are the clients, `run` is a whole run, of which `checker` judges the `history`.
"""
