"""Measures the cost of the most expensive requests, and their effect on other clients."""
