"""Tokens that identify users, and proofs that a reconnect belongs to an existing login.

Tokens are JSON Web Tokens with HS256. Each purpose has its own key, derived from the cluster's
secret and name, so a token for another purpose or cluster fails verification. Callers pass the
time, in milliseconds since 1970. PyJWT reads site tokens, which an embedding site signs for its
users. The cluster's own tokens always have the same header, and each visit needs three of them, so
this module signs and verifies them itself, five times faster than PyJWT.

A login survives reconnects, and is named after its first session. A proof consists of that session
name and an HMAC over the user and session names. A page sends the proof as a WebSocket subprotocol,
because browsers let scripts set no other handshake header. Nodes never select that subprotocol.
"""

import base64
import binascii
import enum
import hashlib
import hmac
import re
from collections.abc import Mapping
from typing import Annotated

import jwt
import msgspec

from zmqchat.protocol.client_events import PROOF_PREFIX
from zmqchat.protocol.customer_profile import RawAttributes
from zmqchat.protocol.names import MAX_NAME_CHARS, clean_name, name_problem, to_site_user

_PROOF_KEY_LABEL = b"zmqchat continue"  # separates proofs from other uses of the secret
_NO_LOGIN = "\0"  # no user name starts with it
_DIGEST_BYTES = hashlib.sha256().digest_size
_BASE64URL = re.compile(r"[A-Za-z0-9_-]+")


class Proofs:
    """Creates and verifies proofs that a reconnecting page belongs to an existing login."""

    def __init__(self, secret: bytes) -> None:
        self._key = hmac.digest(secret, _PROOF_KEY_LABEL, "sha256")

    def make(self, user: str, session: str) -> str:
        proof = self._sign(user, session) + session.encode()
        return base64.urlsafe_b64encode(proof).decode().rstrip("=")

    def check(self, user: str, text: str) -> str | None:
        """Return the proof's session name, or None if the proof is invalid for this user."""
        if not _BASE64URL.fullmatch(text):  # the decoder would skip other characters, or warn
            return None
        try:
            proof = base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))
            session = proof[_DIGEST_BYTES:].decode()
        except binascii.Error, UnicodeDecodeError:
            return None
        is_valid = hmac.compare_digest(proof[:_DIGEST_BYTES], self._sign(user, session))
        return session if is_valid else None

    def make_without_login(self, user: str) -> str:
        """Return a proof that its holder was connected as the user. `check` does not accept it."""
        return self.make(_NO_LOGIN + user, "")

    def is_for_user(self, user: str, text: str) -> bool:
        """Whether the text is a proof of either kind for this user."""
        return any(self.check(name, text) is not None for name in (user, _NO_LOGIN + user))

    def _sign(self, user: str, session: str) -> bytes:
        # Names have no control characters, so the two parts are unambiguous.
        return hmac.digest(self._key, f"{user}\0{session}".encode(), "sha256")


def find_proof(subprotocols: str) -> str | None:
    """Find a proof in the Sec-WebSocket-Protocol header of a client."""
    for offered in subprotocols.split(","):
        if (text := offered.strip()).startswith(PROOF_PREFIX):
            return text.removeprefix(PROOF_PREFIX)
    return None


VISITOR_TTL_S = 365 * 24 * 3600
TICKET_LIFETIME_S = 30
ANY_NODE = (0, 0)  # the node and incarnation in a ticket for a shared URL
FILE_TOKEN_LIFETIME_S = 10 * 60
PROGRAM_LIFETIME_S = 100 * 365 * 24 * 3600  # in effect, valid until revoked
COMMAND_LIFETIME_S = 60
COMMAND_SCHEME = "Command"  # Authorization scheme for command tokens
RATING_ROLE = "rating"  # marks a rating token for readers that cannot verify it
NOTICES_ROLE = "notices"  # likewise, for a token that unsubscribes from notices

ALGORITHM = "HS256"
_HEADER = base64.urlsafe_b64encode(b'{"alg":"HS256","typ":"JWT"}') + b"."  # needs no padding
MAX_TOKEN_CHARS = 3072  # a token with the longest names, fully escaped, needs 2,500
MAX_SITE_TOKEN_CHARS = 8192  # site tokens can carry custom fields and are sent in a request body
MAX_SITE_TOKEN_LIFETIME_MS = 5 * 60 * 1000  # maximum lifetime of a site's token
LEEWAY_MS = 30 * 1000  # maximum clock skew allowed for a site

Name = Annotated[str, msgspec.Meta(min_length=1, max_length=MAX_NAME_CHARS)]


class Purpose(enum.StrEnum):
    """What a token is for. Signing keys are derived from the values, so they must not change."""

    IDENTITY = "identity"  # a customer without a password, on all nodes
    COOKIE = "cookie"  # an account with a password, on the host where it signed in
    BEARER = "renewal"  # an agent or a bot, on all nodes; also called a renewal token
    REPORT = "report"  # reading statistics; `sub` is the token's name, and no account
    SCOPED = "scoped"  # an account, limited to the scopes of the stored token `jti`
    TICKET = "ticket"  # one WebSocket
    FILE = "file"  # reading one file, in a player that cannot send headers
    DEVICE = "device"  # exempts a known device from sign-in delays caused by other devices
    SSO = "sso"  # a single sign-on attempt in progress
    MAIL = "mail"  # identifies a customer who follows a link in an e-mail to the address `jti`
    RATING = "rating"  # rating one answer; `sub` is its id, and `role` is `RATING_ROLE`
    TYPED_ADDRESS = "typed address"  # held by the browser in which the address `jti` was entered
    COMMAND = "command"  # authenticates CLI commands to nodes
    PASSWORD_RESET = "password reset"  # noqa: S105 - from the link in an e-mail
    CONFIRM_ADDRESS = "confirm address"  # to confirm the team member's address hashed in `jti`
    SECOND_FACTOR = "second factor"  # to finish a sign-in with a second factor
    CONFIRM_RESET = "reset factor"  # to confirm a password reset with a second factor
    ENROLMENT = "enrolment"  # to finish a sign-in by adding a required second factor
    FACTOR_SETUP = "factor setup"  # to add a factor while signed in
    PASSKEY = "passkey"  # to sign in with a passkey only
    UNSUBSCRIBE = "mail stop"  # to unsubscribe the e-mail address identified by `jti`
    UNSUBSCRIBE_NOTICES = "notice stop"  # to stop notices to the e-mail address hashed in `sub`
    UNSUBSCRIBE_ALERTS = "alert mail stop"  # to turn off an agent's alert e-mails


class LinkAccess(msgspec.Struct, frozen=True, array_like=True):
    """Marks an identity that came from the link in an e-mail; see `store.accounts.link_access`."""

    id: str  # random, for each time that a link is opened
    after_ms: int  # when such access had last been ended by then, or 0
    seq: int = 0  # the conversation's last message by then; 0 if that is unknown
    # Hashes of the address that the link went to, since its holder can change it; "" if unknown.
    recipient_hash: str = ""
    disowned_key: str = ""


class UserToken(msgspec.Struct, frozen=True):
    """A token that identifies a user."""

    sub: Name  # the account
    role: str
    name: str  # display name
    iat: int
    exp: int
    pv: int = 0  # version of the password, 0 without one
    jti: str = ""  # id of the originating sign-in; empty for customer identities
    link: LinkAccess | msgspec.UnsetType = msgspec.UNSET


class ChatLinkToken(UserToken, frozen=True):
    """The token of a chat mail's sign-in link."""

    seq: int = 0  # of the last answer, so that two mails within a second have different links


def to_revocation_key(token: str) -> str:
    """Hash the signature, which identifies a token. The result signs nobody in."""
    return hashlib.sha256(f"revoked {token.rpartition('.')[2]}".encode()).hexdigest()


class FileToken(UserToken, frozen=True):
    """A token with which a user reads one file."""

    file: str = ""  # the file's id


class Ticket(msgspec.Struct, frozen=True):
    """A token that opens one WebSocket."""

    sub: Name
    role: str
    name: str
    exp: int
    jti: str  # unique id, so that the ticket can be used only once
    node: int  # the number of the only node that accepts the ticket; see also `ANY_NODE`
    inc: int  # incarnation: identifies that node's current run
    pv: int = 0  # password version
    sign_in: str = ""  # id of the originating sign-in
    link: LinkAccess | msgspec.UnsetType = msgspec.UNSET
    issued_at_ms: int = 0  # of the token with which the ticket was requested
    sign_in_end_s: int | None = None


class SiteClaims(RawAttributes, frozen=True, kw_only=True):
    """The claims in a site's token. Allows the numbers and nulls that JWT libraries produce."""

    iss: str  # the site
    sub: Annotated[str, msgspec.Meta(min_length=1)] | int
    exp: float
    name: str | int | None = None
    nbf: float | None = None  # not valid before
    email_verified: object = None  # only true counts
    iat: object = None  # ignored unless it is a number

    def find_issue_ms(self, now_ms: int) -> int:
        """Return when the token was signed. Without `iat`, assume the longest allowed lifetime."""
        if isinstance(self.iat, int | float) and 0 <= self.iat <= self.exp:
            issued_at_s = self.iat
        else:
            issued_at_s = self.exp - MAX_SITE_TOKEN_LIFETIME_MS / 1000
        return min(int(issued_at_s), now_ms // 1000) * 1000  # never after its identity's `iat`

    @property
    def user(self) -> str:
        """The user's zmqchat account name."""
        return to_site_user(self.iss, self.sub)

    @property
    def display_name(self) -> str:
        """The user's name, or "" if the token has none."""
        return clean_name(str(self.name or ""))


class BadToken(Exception):  # noqa: N818 - an Error suffix would add nothing
    """An invalid token. The message is safe to log: it never quotes the token."""


class ExpiredToken(BadToken):
    """A correctly signed token whose lifetime has ended."""


class Tokens:
    """Signs and verifies the tokens of one cluster. Those of a ``previous`` secret stay valid."""

    def __init__(self, secret: bytes, cluster: str, previous: bytes | None = None) -> None:
        self._previous = None if previous is None else Tokens(previous, cluster)
        self._keys = {
            purpose: hmac.digest(secret, f"zmqchat {purpose} {cluster}".encode(), "sha256")
            for purpose in Purpose
        }

    def make(self, purpose: Purpose, token: UserToken | Ticket) -> str:
        signed = _HEADER + _base64(msgspec.json.encode(token))
        return (signed + b"." + _signature(signed, self._keys[purpose])).decode()

    def read[Token: (UserToken, FileToken, Ticket)](
        self, purpose: Purpose, kind: type[Token], text: str, now_ms: int
    ) -> Token:
        try:
            token = _read_cluster_token(text, self._keys[purpose], kind)
        except BadToken:
            if self._previous is None:
                raise
            return self._previous.read(purpose, kind, text, now_ms)
        if token.exp * 1000 <= now_ms:
            raise ExpiredToken(f"expired {purpose} token")
        if name_problem(token.sub) is not None:
            raise BadToken(f"{purpose} token with an invalid account name")
        return token

    def command_header(self, now_ms: int) -> str:
        """Create the Authorization header for a CLI command."""
        now_s = now_ms // 1000
        token = UserToken("operator", "", "", now_s, now_s + COMMAND_LIFETIME_S)
        return f"{COMMAND_SCHEME} {self.make(Purpose.COMMAND, token)}"

    def xsrf(self, jti: str) -> str:
        """Create a cookie's XSRF token. Pages send this token with requests that change data."""
        return hmac.new(self._keys[Purpose.COOKIE], f"xsrf {jti}".encode(), "sha256").hexdigest()

    def check_xsrf(self, jti: str, text: str) -> bool:
        return hmac.compare_digest(text.encode(), self.xsrf(jti).encode()) or (
            self._previous is not None and self._previous.check_xsrf(jti, text)
        )


class SiteTokens:
    """Verifies site tokens; ``secrets`` is keyed by site name."""

    def __init__(self, secrets: Mapping[str, bytes]) -> None:
        self._secrets = secrets

    def update(self, secrets: Mapping[str, bytes]) -> None:
        self._secrets = secrets

    def read(self, text: str, now_ms: int) -> SiteClaims:
        text = text.strip()  # a site's templates may add newlines
        site = _unverified_issuer(text)
        secret = self._secrets.get(site)
        if secret is None:
            raise BadToken(f"`iss`: no site {site[:MAX_NAME_CHARS]!r} with a secret")
        try:
            claims = _read_site_token(text, secret)
            _check_times(claims, now_ms)
        except msgspec.ValidationError as error:
            raise BadToken(f"invalid token from site {site!r}: {error}") from None
        return claims


def _check_times(claims: SiteClaims, now_ms: int) -> None:
    """Raise `ValidationError` unless a token is currently valid and short-lived."""
    if not claims.exp * 1000 > now_ms - LEEWAY_MS:  # also rejects NaN
        raise msgspec.ValidationError("`exp` has passed")
    if (claims.nbf or 0) * 1000 > now_ms + LEEWAY_MS:
        raise msgspec.ValidationError("`nbf` is in the future")
    if claims.exp * 1000 > now_ms + MAX_SITE_TOKEN_LIFETIME_MS + LEEWAY_MS:
        raise msgspec.ValidationError(
            "`exp` is more than 5 minutes ahead (is it in milliseconds instead of seconds?)"
        )


def _read_cluster_token[Token: (UserToken, FileToken, Ticket)](
    text: str, key: bytes, kind: type[Token]
) -> Token:
    try:
        signed, _, signature = _check_length(text, MAX_TOKEN_CHARS).encode("ascii").rpartition(b".")
        if not hmac.compare_digest(signature, _signature(signed, key)):
            raise jwt.InvalidSignatureError
        if not signed.startswith(_HEADER):
            raise jwt.InvalidAlgorithmError
        claims = base64.urlsafe_b64decode(signed[len(_HEADER) :] + b"==")
        return msgspec.json.decode(claims, type=kind)
    except (jwt.InvalidTokenError, msgspec.DecodeError, ValueError) as error:
        raise _invalid_token(error) from None


def _signature(signed: bytes, key: bytes) -> bytes:
    return _base64(hmac.digest(key, signed, "sha256"))


def _base64(data: bytes) -> bytes:
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def _read_site_token(text: str, key: bytes) -> SiteClaims:
    try:
        claims = jwt.decode(
            _check_length(text, MAX_SITE_TOKEN_CHARS),
            jwt.Key.load(key, ALGORITHM),
            # PyJWT checks only the signature; `_check_times` uses the database's clock.
            options={
                "verify_exp": False,
                "verify_iat": False,
                "verify_nbf": False,
                "verify_aud": False,
                "verify_sub": False,
                "verify_jti": False,
            },
        )
        return msgspec.convert(claims, SiteClaims, strict=False)  # accepts numbers as text
    except msgspec.ValidationError as error:  # its message names the claim but omits the value
        raise msgspec.ValidationError(str(error).replace("`$.", "`")) from None
    except (jwt.InvalidTokenError, ValueError, RecursionError) as error:
        raise _invalid_token(error) from None


def _unverified_issuer(text: str) -> str:
    """Read a token's issuer without verifying it, in order to look up the signing secret."""
    try:
        claims = jwt.decode(
            _check_length(text, MAX_SITE_TOKEN_CHARS), options={"verify_signature": False}
        )
    except (jwt.InvalidTokenError, ValueError, RecursionError) as error:
        raise _invalid_token(error) from None
    issuer = claims.get("iss")
    return issuer if isinstance(issuer, str) else ""


def _invalid_token(error: Exception) -> BadToken:
    # Report only the error type: the message could quote the untrusted token.
    return BadToken(f"invalid token: {type(error).__name__}")


def _check_length(text: str, max_chars: int) -> str:
    if len(text) > max_chars:
        raise BadToken(f"token has {len(text)} characters; expected at most {max_chars}")
    return text
