"""The demo's first page: kills and restarts a node, and measures the failover."""
