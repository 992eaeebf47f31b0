"""Reads the archive of ``zmqchat export --all``; see docs/developers/archive-format.md."""
