"""REST handlers that read and change settings."""
