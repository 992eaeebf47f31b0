"""The JavaScript client, against real nodes."""
