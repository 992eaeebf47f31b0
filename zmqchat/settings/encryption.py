"""Encrypts stored secrets with keys derived from the cluster's secret."""

from __future__ import annotations

import base64

from cryptography.fernet import Fernet, InvalidToken
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF


class SecretCipher:
    """A secret can be decrypted only for the ``purpose`` that it was encrypted for."""

    def __init__(self, cluster_secret: bytes) -> None:
        self._cluster_secret = cluster_secret

    def encrypt(self, secret: str, purpose: str) -> str:
        return self._fernet(purpose).encrypt(secret.encode()).decode()

    def decrypt(self, encrypted: str, purpose: str) -> bytes | None:
        """Decrypt a stored secret.

        Returns None if the value is corrupt, or if the purpose or cluster secret does not match.
        """
        try:
            return self._fernet(purpose).decrypt(encrypted.encode())
        except InvalidToken:
            return None

    def _fernet(self, purpose: str) -> Fernet:
        derivation = HKDF(SHA256(), 32, salt=None, info=f"zmqchat setting {purpose}".encode())
        return Fernet(base64.urlsafe_b64encode(derivation.derive(self._cluster_secret)))
