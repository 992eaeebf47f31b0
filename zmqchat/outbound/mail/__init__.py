"""Builds e-mails, and submits them to a mail server."""
