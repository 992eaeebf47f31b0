"""Moves the contents of sent files to the bucket of ``files.store``, and back."""
