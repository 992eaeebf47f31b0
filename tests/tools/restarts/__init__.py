"""The scenarios of ``scripts/restarts``: nodes and forwarders restart under client load."""
