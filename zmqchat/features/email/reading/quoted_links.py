"""Describes the tokens that were removed from a mail, so that they can be revoked."""

import base64
import contextlib

import msgspec

from zmqchat.protocol.tokens import NOTICES_ROLE, RATING_ROLE, UserToken, to_revocation_key

MAX_LINKS = 100


class QuotedLink(msgspec.Struct, frozen=True):
    """A token that was removed from a mail."""

    key: str  # by which it is revoked
    address_key: str  # of the chat mail's recipient


class QuotedLinks:
    """Collects tokens without verifying them: the key of a forged one matches no real link."""

    def __init__(self) -> None:
        self.found: dict[QuotedLink, None] = {}

    def add(self, token: str) -> None:
        if len(self.found) < MAX_LINKS:
            with contextlib.suppress(ValueError, msgspec.DecodeError):
                data = base64.urlsafe_b64decode(token.split(".")[-2] + "==")
                claims = msgspec.json.decode(data, type=UserToken)
                if claims.role not in (RATING_ROLE, NOTICES_ROLE):  # these sign nobody in
                    self.found[QuotedLink(to_revocation_key(token), claims.jti)] = None
