"""The data that all channels share: addresses, received keys, and where answers go."""
