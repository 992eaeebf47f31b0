"""Measures whether searching and storing messages get more expensive as the database grows."""
