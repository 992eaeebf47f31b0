"""The web push protocol: subscriptions, encryption (RFC 8291) and sender identity (RFC 8292)."""

import functools
import re
from urllib.parse import urlsplit

import http_ece
import jwt
import msgspec
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from jwt.utils import base64url_decode, base64url_encode

from zmqchat.errors import ErrorCode, InvalidField, Refused

MAX_ENDPOINT_CHARS = 2048
_AUTH_BYTES = 16
_PUBLIC_KEY_BYTES = 65  # an uncompressed point
_CURVE = ec.SECP256R1()
_HOUR_S = 3600
_TOKEN_HOURS = 12  # push services allow 24 hours; the margin tolerates clock skew


class PushMessage(msgspec.Struct, frozen=True):
    """A notification for the service worker to show. It replaces any with the same tag."""

    title: str
    body: str
    tag: str
    url: str
    lang: str


def check_subscription(endpoint: str, p256dh: str, auth: str, *, allow_http: bool) -> None:
    """Validate a subscription; raise `Refused` with the name of the invalid field."""
    if not _is_url(endpoint, {"https", "http"} if allow_http else {"https"}):
        raise InvalidField("endpoint", "expected an https:// URL")
    if len(endpoint) > MAX_ENDPOINT_CHARS:
        raise InvalidField("endpoint", f"expected at most {MAX_ENDPOINT_CHARS} characters")
    _decode_key("auth", auth, _AUTH_BYTES)
    point = _decode_key("p256dh", p256dh, _PUBLIC_KEY_BYTES)
    try:
        ec.EllipticCurvePublicKey.from_encoded_point(_CURVE, point)
    except ValueError:
        raise _invalid_key("p256dh", "a P-256 public key") from None


def _is_url(text: str, schemes: set[str]) -> bool:
    try:
        url = urlsplit(text)
        has_server = bool(url.hostname) and url.port != 0 and url.username is None
    except ValueError:
        return False
    return has_server and url.scheme in schemes and bool(re.fullmatch("[!-~]+", text))


def _invalid_key(name: str, expected: str) -> Refused:
    return Refused(ErrorCode.BAD_ARGUMENT, f"keys.{name}: expected {expected}", field=name)


def _decode_key(name: str, value: str, size: int) -> bytes:
    chars = len(base64url_encode(bytes(size)))
    if not re.fullmatch(rf"[\w-]{{{chars}}}={{0,2}}", value, re.ASCII):
        raise _invalid_key(name, f"{size} bytes in base64url")
    return base64url_decode(value)


def encrypt(content: bytes, p256dh: str, auth: str) -> bytes:
    """Encrypt a message with the keys of a subscription."""
    encrypted: bytes = http_ece.encrypt(
        content,
        private_key=ec.generate_private_key(_CURVE),
        dh=base64url_decode(p256dh),
        auth_secret=base64url_decode(auth),
        version="aes128gcm",
    )
    return encrypted


def generate_key() -> str:
    """Return a new private VAPID key, in hexadecimal."""
    return f"{ec.generate_private_key(_CURVE).private_numbers().private_value:064x}"


def public_key(private_key: str) -> str:
    """Return the ``applicationServerKey`` that browsers subscribe with."""
    key = _load_key(private_key).public_key()
    point = key.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
    return base64url_encode(point).decode()


def authorization(private_key: str, endpoint: str, contact: str, now_s: float) -> str:
    """Return the Authorization header. Its token changes only hourly, as Apple recommends."""
    url = urlsplit(endpoint.lower())
    origin = f"{url.scheme}://{url.netloc.removesuffix(':443')}"
    return _sign(private_key, origin, contact, (int(now_s) // _HOUR_S + _TOKEN_HOURS) * _HOUR_S)


@functools.lru_cache(64)
def _sign(private_key: str, origin: str, contact: str, expires_at: int) -> str:
    claims = {"aud": origin, "sub": contact, "exp": expires_at}
    token = jwt.encode(claims, jwt.Key.load(_load_key(private_key), "ES256"))
    return f"vapid t={token}, k={public_key(private_key)}"


def _load_key(private_key: str) -> ec.EllipticCurvePrivateKey:
    return ec.derive_private_key(int(private_key, 16), _CURVE)
