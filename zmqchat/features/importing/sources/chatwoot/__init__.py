"""Reads a Chatwoot account through its application API."""
