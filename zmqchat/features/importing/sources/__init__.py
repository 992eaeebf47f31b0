"""The readers of archives and of other systems."""
