"""Hands answers to channels, each at most once."""
