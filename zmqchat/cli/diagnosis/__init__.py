"""Commands that diagnose a cluster."""
