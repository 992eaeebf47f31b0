"""Stores chat messages, and delivers them to WebSocket sessions throughout the cluster."""
