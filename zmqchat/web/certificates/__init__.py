"""Obtains and renews the certificate of the nodes by ACME (RFC 8555)."""
