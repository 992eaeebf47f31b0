"""Imports the history of another system, or of an archive."""
