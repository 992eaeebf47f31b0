"""Keeps the lists of desks current. A node reads each change once, for all its desks."""
