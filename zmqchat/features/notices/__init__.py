"""*Write to all*: an agent sends a notice to many customers, each in her own conversation."""
