"""File contents in the bucket of ``files.store``: their format, the client, and the pointers."""
