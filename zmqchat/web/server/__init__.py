"""The HTTP and WebSocket server; the only package that uses Tornado's private API."""
