"""REST handlers that report the status of sites."""
