"""Verifies the provider's ID tokens and logout tokens. Error messages never quote a token."""

from collections.abc import Sequence
from typing import Annotated, Any

import jwt
import msgspec

from zmqchat.errors import ErrorCode, Refused

CLOCK_LEEWAY_S = 180
LOGOUT_LIFETIME_S = 600  # some providers send no expiry
LOGOUT_EVENT = "http://schemas.openid.net/event/backchannel-logout"
GOOGLE_ISSUER = "https://accounts.google.com"  # Google's tokens may omit "https://" from the issuer
# HMAC algorithms are excluded: anyone could sign a token with the provider's published keys.
ALGORITHMS = {f"{kind}{bits}" for kind in ("RS", "PS", "ES") for bits in (256, 384, 512)} | {
    "EdDSA"
}

Claims = dict[str, Any]
_Identifier = Annotated[str, msgspec.Meta(max_length=255)]


class SsoError(Refused):
    """The provider is unreachable, or its response is unacceptable."""

    def __init__(self, detail: str) -> None:
        super().__init__(ErrorCode.SSO_FAILED, detail)


class SigningKeyError(SsoError):
    """No known key verifies the token; the provider may have rotated its keys."""


class ProviderToken(msgspec.Struct):
    """The registered claims of an ID token or logout token."""

    iss: str
    aud: str | list[str]
    iat: float
    exp: float | None = None
    nbf: float = 0
    azp: str | None = None
    sub: _Identifier = ""
    sid: _Identifier | None = None
    jti: str = ""
    nonce: str | None = None
    events: Claims = {}

    @property
    def logout_expiry_s(self) -> float:
        return self.iat + LOGOUT_LIFETIME_S

    def check(self, issuer: str, client_id: str, now_s: float) -> None:
        if self.iss != issuer and not issuer == f"https://{self.iss}" == GOOGLE_ISSUER:
            raise SsoError(f"the token's issuer is {self.iss!r:.100}, expected {issuer!r}")
        audience = [self.aud] if isinstance(self.aud, str) else self.aud
        if client_id not in audience or self.azp not in (None, client_id):
            actual = self.azp if client_id in audience else self.aud
            raise SsoError(f"the token's audience is {actual!r:.100}, expected {client_id!r}")
        if (early_s := max(self.iat, self.nbf) - now_s) > CLOCK_LEEWAY_S:
            raise SsoError(f"the token is not valid for another {early_s:.0f} s; check the clocks")
        if self.exp is not None and (late_s := now_s - self.exp) > CLOCK_LEEWAY_S:
            raise SsoError(f"the token expired {late_s:.0f} s ago; check the clocks")

    def check_id_token(self) -> None:
        if not self.sub or self.exp is None or LOGOUT_EVENT in self.events:
            raise SsoError("expected an ID token with the claims sub and exp")
        if isinstance(self.aud, list) and len(set(self.aud)) > 1 and self.azp is None:
            raise SsoError(f"the token's audience is {self.aud!r:.100}, but it has no azp claim")

    def check_logout_token(self, now_s: float) -> None:
        is_complete = LOGOUT_EVENT in self.events and self.jti and (self.sub or self.sid)
        if not is_complete or self.nonce is not None:
            raise SsoError("expected a logout token with events, jti, and sub or sid, but no nonce")
        if now_s > self.logout_expiry_s:
            raise SsoError("the logout token is too old; check the clocks")


def verify_signature(
    token: str, keys: Sequence[Claims], offered: Sequence[str], now_s: float
) -> bytes:
    """Return the payload. ``offered`` lists the algorithms from the discovery document."""
    try:
        header = jwt.get_unverified_header(token)
    except jwt.PyJWTError, ValueError, RecursionError:
        raise SsoError("the token is not a signed JWT") from None
    algorithm, key_id = str(header.get("alg")), header.get("kid")
    if algorithm not in (allowed := ALGORITHMS.intersection(offered)):
        expected = ", ".join(sorted(allowed)) or "a public-key algorithm"
        raise SsoError(f"the token's algorithm is {algorithm!r:.20}, expected {expected}")
    problem = "is not published by the provider; it may have expired"
    for key in keys:
        if key_id not in (None, key.get("kid")) or key.get("use", "sig") != "sig":
            continue
        if key.get("alg", algorithm) != algorithm:
            problem = f"is not for the algorithm {algorithm}"
        elif isinstance(key.get("exp"), int | float) and key["exp"] < now_s - CLOCK_LEEWAY_S:
            problem = "has expired"
        else:
            try:
                return bytes(jwt.PyJWS().decode(token, jwt.PyJWK(key, algorithm), [algorithm]))
            except jwt.PyJWTError, ValueError, TypeError:
                problem = "does not match the token's signature"
    raise SigningKeyError(f"the signing key {key_id!r:.60} {problem}")
