"""Turns the bytes of an e-mail into a `Mail` record, in a worker process."""
