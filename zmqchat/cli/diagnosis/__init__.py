"""Commands that find out what is wrong with a cluster."""
