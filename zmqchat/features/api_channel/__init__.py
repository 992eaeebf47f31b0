"""The channel for apps, and for bridges to other messengers."""
