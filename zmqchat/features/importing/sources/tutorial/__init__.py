"""Reads the message table of the ATP chat room tutorial, which zmqchat replaces."""
