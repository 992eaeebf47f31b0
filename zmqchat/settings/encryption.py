"""Encrypts stored secrets with keys derived from the cluster's secret."""

import base64
import hmac

from cryptography.fernet import Fernet, InvalidToken
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF


class SecretCipher:
    """A secret can be decrypted only for the ``purpose`` that it was encrypted for.

    Values that were encrypted with the ``previous`` cluster secret can be decrypted too.
    """

    def __init__(self, cluster_secret: bytes, previous: bytes | None = None) -> None:
        self._cluster_secret = cluster_secret
        self.previous = None if previous is None else SecretCipher(previous)

    def encrypt(self, secret: str, purpose: str) -> str:
        return self._fernet(purpose).encrypt(secret.encode()).decode()

    def decrypt(self, encrypted: str, purpose: str) -> bytes | None:
        """Decrypt a stored secret.

        Returns None if the value is corrupt, or if the purpose or cluster secret does not match.
        """
        secret = self._decrypt(encrypted, purpose)
        if secret is None and self.previous is not None:
            return self.previous.decrypt(encrypted, purpose)
        return secret

    def fingerprint(self, data: bytes = b"") -> str:
        """Return eight hexadecimal digits that identify the cluster secret and ``data``."""
        return hmac.digest(self._cluster_secret, b"zmqchat fingerprint " + data, "sha256")[:4].hex()

    @property
    def fingerprints(self) -> list[str]:
        """The fingerprint of the cluster secret, followed by that of the previous one."""
        return [cipher.fingerprint() for cipher in (self, self.previous) if cipher is not None]

    def _decrypt(self, encrypted: str, purpose: str) -> bytes | None:
        try:
            return self._fernet(purpose).decrypt(encrypted.encode())
        except InvalidToken:
            return None

    def _fernet(self, purpose: str) -> Fernet:
        derivation = HKDF(SHA256(), 32, salt=None, info=f"zmqchat setting {purpose}".encode())
        return Fernet(base64.urlsafe_b64encode(derivation.derive(self._cluster_secret)))
