"""Reads the Authorization header, which a proxy may remove, replace or use for its own password."""

import base64
from typing import NamedTuple

from tornado.httputil import HTTPServerRequest

from zmqchat.protocol.tokens import COMMAND_SCHEME

TOKEN_END_CHARS = 4
# An invalid token, whose refusal shows `zmqchat doctor` whether the header arrives.
PROBE_TOKEN = "zmqchat-doctor"  # noqa: S105
# Once a proxy has asked for one of these, a browser adds it to requests by itself.
_BROWSER_SCHEMES = ("basic", "digest", "negotiate", "ntlm")


class Authorization(NamedTuple):
    """What a request's Authorization header contains."""

    is_for_node: bool  # if so, it decides who the caller is, and the cookie does not count
    bearer: str | None = None
    command: str | None = None
    basic_password: str = ""

    @property
    def token_end(self) -> str:
        """The end of the Bearer token, by which its sender recognizes it. Never log it."""
        return (self.bearer or "")[-TOKEN_END_CHARS:]


def read_authorization(request: HTTPServerRequest) -> Authorization:
    """Parse the header. An unknown scheme counts as a wrong token, so that its sender notices."""
    header = request.headers.get("Authorization", "")
    scheme, _, value = header.partition(" ")
    is_repeated = len(request.headers.get_list("Authorization")) > 1  # one may be a token of ours
    return Authorization(
        is_for_node=is_repeated or (bool(header) and scheme.lower() not in _BROWSER_SCHEMES),
        bearer=value.strip() if scheme.lower() == "bearer" else None,
        command=value if scheme == COMMAND_SCHEME else None,
        basic_password=_decode_password(value) if scheme.lower() == "basic" else "",
    )


def _decode_password(credentials: str) -> str:
    try:
        return base64.b64decode(credentials).decode().partition(":")[2]
    except ValueError:
        return ""
