"""What ``scripts/restarts`` runs: nodes and forwarders that go and come back under clients."""
