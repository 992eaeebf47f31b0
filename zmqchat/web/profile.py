"""REST handlers that change profiles."""
