"""REST handlers that store and serve pictures."""
