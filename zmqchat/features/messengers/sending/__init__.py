"""Sends answers to messengers in parts, and follows their delivery."""
