"""Measures how long customers wait when a node or the proxy drops its clients, or views surge."""
