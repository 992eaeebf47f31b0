"""Local stand-ins for the messenger services. ``python -m tests.support.messengers`` runs them."""
