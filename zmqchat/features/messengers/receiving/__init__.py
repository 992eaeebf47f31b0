"""Stores what customers write in messengers, each message once."""
