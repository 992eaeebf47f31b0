"""The messenger accounts in the settings: connecting, testing and their health."""
