"""Reads an Intercom workspace through its REST API."""
