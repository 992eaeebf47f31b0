"""Sends answers as e-mail replies, and records what became of them."""
