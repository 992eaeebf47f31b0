"""Offers articles in the chat while no agent is available."""
