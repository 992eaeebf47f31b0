"""Settings that admins change in the browser, merged with nodes.yaml."""
