"""Writes imported records to the database."""
