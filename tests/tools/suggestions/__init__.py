"""Measures the quality and the cost of suggested replies."""
