"""Ages a cluster with short conversations, and compares it with its youth and with a restart."""
