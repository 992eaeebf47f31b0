"""``scripts/bench-cluster``: what working agents and their customers cost a cluster."""
