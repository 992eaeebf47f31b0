"""REST API for the read log."""
