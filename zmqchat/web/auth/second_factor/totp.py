"""Time-based one-time passwords (RFC 6238), with the default parameters that all apps support."""

import base64
import hmac
import secrets
from urllib.parse import quote

import msgspec
from cryptography.hazmat.primitives.hashes import SHA1
from cryptography.hazmat.primitives.twofactor.hotp import HOTP

from zmqchat.web.auth.qr_code import make_qr_code

DIGITS = 6
STEP_MS = 30_000
SECRET_BYTES = 20


class TotpSetup(msgspec.Struct, rename="camel"):
    """A new secret for an authenticator app: as text, as a link, and as a QR code."""

    secret: str
    uri: str
    qr_code: str  # a data URL


def make_setup(user: str, host: str) -> TotpSetup:
    secret = base64.b32encode(secrets.token_bytes(SECRET_BYTES)).decode()
    label = quote(f"{user}@{host[:64]}".replace(":", " "), safe="@")  # a colon is a separator
    uri = f"otpauth://totp/zmqchat:{label}?secret={secret}&issuer=zmqchat"
    return TotpSetup(secret, uri, make_qr_code(uri))


def generate(secret: bytes, step: int) -> bytes:
    """Return the code for a time step; ``secret`` is in Base32."""
    algorithm = SHA1()  # noqa: S303 - HMAC does not rely on collision resistance
    return HOTP(base64.b32decode(secret), DIGITS, algorithm).generate(step)


def find_step(secret: bytes, code: str, now_ms: int) -> int | None:
    """Return the time step of a valid code, allowing one step of clock drift."""
    current = now_ms // STEP_MS
    for step in (current + 1, current, current - 1):
        if hmac.compare_digest(generate(secret, step), code.encode()):
            return step
    return None
