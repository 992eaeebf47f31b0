"""Incoming e-mail."""
