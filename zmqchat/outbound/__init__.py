"""Outgoing notifications: webhooks, e-mail, web push and group chats."""
