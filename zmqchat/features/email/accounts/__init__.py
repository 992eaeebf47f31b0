"""Signing in to mailboxes, by password or OAuth, and their servers for sending."""
