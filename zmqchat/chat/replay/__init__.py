"""Sends a desk that has reconnected the events that it missed, so that it need not reload."""
