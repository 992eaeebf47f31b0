"""The parameters of OAuth's authorization code flow with PKCE (RFC 7636)."""

import base64
import hashlib


def code_request(client_id: str, redirect_uri: str, state: str, verifier: str) -> dict[str, str]:
    """Return the query for the authorization endpoint, without the scope."""
    challenge = hashlib.sha256(verifier.encode()).digest()
    return {
        "response_type": "code",
        "client_id": client_id,
        "redirect_uri": redirect_uri,
        "state": state,
        "code_challenge": base64.urlsafe_b64encode(challenge).decode().rstrip("="),
        "code_challenge_method": "S256",
    }


def code_grant(code: str, redirect_uri: str, verifier: str) -> dict[str, str]:
    """Return the form for the token endpoint."""
    return {
        "grant_type": "authorization_code",
        "code": code,
        "redirect_uri": redirect_uri,
        "code_verifier": verifier,
    }
