"""Starts, stops and follows imports."""
