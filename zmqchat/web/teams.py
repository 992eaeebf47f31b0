"""REST API for teams and their members."""
