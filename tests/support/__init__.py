"""The test library: clusters, processes, databases, protocol clients and browsers."""
