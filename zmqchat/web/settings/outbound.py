"""REST handlers that test e-mail and webhooks."""
