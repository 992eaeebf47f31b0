"""WebAuthn registration and authentication."""

import base64
import contextlib
from collections.abc import Iterator
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import msgspec

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.accounts.factors import Factor, FactorKind, hash_credential

ALGORITHMS = (-8, -7, -257)  # EdDSA, ES256, RS256
TIMEOUT_MS = 300_000
MAX_STORED_CHARS = 4096

WebAuthnJson = dict[str, Any]  # options or a credential, with binary values in Base64URL


class _StoredPasskey(msgspec.Struct):
    id: str
    public_key: bytes
    domain: str


class RelyingParty(NamedTuple):
    """The origin of a page, and the domain that its passkeys belong to."""

    origin: str
    domain: str

    @classmethod
    def from_origin(cls, origin: str, shared_domain: str | None) -> RelyingParty:
        """The caller must already have checked that the origin is allowed."""
        host = urlsplit(origin).hostname or ""
        if shared_domain and host.endswith(f".{shared_domain}"):
            return cls(origin, shared_domain)
        return cls(origin, host)

    def creation_options(
        self, challenge: str, identity: Identity, handle: str, existing: list[Factor]
    ) -> WebAuthnJson:
        """Without a password, the passkey must sign in alone: be found, and verify the user."""
        need = "preferred" if identity.has_password else "required"
        names = {"name": identity.user, "displayName": identity.display_name}
        return {
            "challenge": _base64(challenge.encode()),
            "rp": {"id": self.domain, "name": self.domain},
            "user": {"id": _base64(handle.encode()), **names},
            "pubKeyCredParams": [{"type": "public-key", "alg": alg} for alg in ALGORITHMS],
            "excludeCredentials": self._descriptors(existing),
            "authenticatorSelection": {
                "residentKey": need,
                "requireResidentKey": not identity.has_password,  # for WebAuthn Level 1
                "userVerification": need,
            },
            "timeout": TIMEOUT_MS,
        }

    def request_options(self, challenge: str, enrolled: list[Factor]) -> WebAuthnJson | None:
        """Return options that accept the ``enrolled`` passkeys; an empty list accepts them all."""
        allowed = self._descriptors(enrolled)
        if enrolled and not allowed:
            return None
        return {
            "challenge": _base64(challenge.encode()),
            "rpId": self.domain,
            "allowCredentials": allowed,
            "userVerification": "discouraged" if enrolled else "required",
            "timeout": TIMEOUT_MS,
        }

    def _descriptors(self, enrolled: list[Factor]) -> list[WebAuthnJson]:
        stored = (_decode(factor) for factor in enrolled if factor.kind is FactorKind.PASSKEY)
        return [{"type": "public-key", "id": key.id} for key in stored if key.domain == self.domain]

    def register(self, identity: Identity, challenge: str, credential: WebAuthnJson) -> Factor:
        import webauthn  # noqa: PLC0415 - large, and not needed until a passkey is used

        with _verification():
            result = webauthn.verify_registration_response(
                credential=credential,
                expected_challenge=challenge.encode(),
                expected_rp_id=self.domain,
                expected_origin=self.origin,
                require_user_verification=not identity.has_password,
            )
        key_id = _base64(result.credential_id)
        stored = _StoredPasskey(key_id, result.credential_public_key, self.domain)
        verifier = msgspec.json.encode(stored).decode()
        if len(verifier) > MAX_STORED_CHARS:
            raise Refused(ErrorCode.BAD_ARGUMENT, "the passkey is too large")
        return Factor(
            identity.user, FactorKind.PASSKEY, hash_credential(key_id), verifier, result.sign_count
        )

    def verify(
        self, factor: Factor, challenge: str, credential: WebAuthnJson, *, is_only_factor: bool
    ) -> Factor:
        """Verify a signature, and return the factor with its new counter."""
        import webauthn  # noqa: PLC0415 - as above

        stored = _decode(factor)
        with _verification():
            result = webauthn.verify_authentication_response(
                credential=credential,
                expected_challenge=challenge.encode(),
                expected_rp_id=stored.domain,
                expected_origin=self.origin,
                credential_public_key=stored.public_key,
                credential_current_sign_count=factor.counter,
                require_user_verification=is_only_factor,
            )
        return factor._replace(counter=result.new_sign_count)


@contextlib.contextmanager
def _verification() -> Iterator[None]:
    try:
        yield
    except Exception as error:  # malformed input can raise any error from the underlying parsers
        raise Refused(ErrorCode.SIGN_IN_FAILED, f"invalid passkey: {error!r:.200}") from error


def _decode(factor: Factor) -> _StoredPasskey:
    return msgspec.json.decode(factor.verifier, type=_StoredPasskey)


def _base64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")
