"""REST handlers that report the setup status."""
