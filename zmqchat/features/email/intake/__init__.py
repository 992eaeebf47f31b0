"""Decides where an incoming mail belongs, and stores it."""
