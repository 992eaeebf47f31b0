"""The demo's first page: kills or freezes a node, and measures the failover."""
