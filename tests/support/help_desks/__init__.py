"""Mocks of the help desks that zmqchat imports from."""
