"""The ways in which a client can log in."""

import dataclasses
from collections.abc import Awaitable, Callable

import msgspec

from zmqchat.client.connection import error_text
from zmqchat.errors import Unreachable


class LoginResult(msgspec.Struct, frozen=True):
    """The account name and a token that is valid on all nodes.

    ``token`` is None if the node set a cookie instead, which POST requests prove with ``xsrf``.
    """

    user: str
    token: str | None = None
    xsrf: str | None = None


LoginRequest = Callable[[str, object, str | None], Awaitable[LoginResult]]  # path, body, token


@dataclasses.dataclass(frozen=True)
class Visitor:
    """A new visitor. To log in as the same visitor later, use `Client.token` with `Token`."""

    display_name: str
    site: str | None = None  # the site that the visitor comes from

    async def log_in(self, request: LoginRequest) -> LoginResult:
        return await request(
            "/api/identity", {"displayName": self.display_name, "site": self.site}, None
        )


@dataclasses.dataclass(frozen=True)
class SiteUser:
    """A user identified by a site's token.

    If ``token`` is a function, it is called for a fresh token at each login. A login lasts 12
    hours.
    """

    token: str | Callable[[], str] = dataclasses.field(repr=False)

    async def log_in(self, request: LoginRequest) -> LoginResult:
        try:
            token = self.token if isinstance(self.token, str) else self.token()
        except Exception as error:  # a retry may succeed
            raise Unreachable(f"cannot get a token from the site: {error_text(error)}") from error
        return await request("/api/identity", {"token": token.strip()}, None)


@dataclasses.dataclass(frozen=True)
class Account:
    """An agent with a password and no second factor."""

    name: str
    password: str = dataclasses.field(repr=False)

    async def log_in(self, request: LoginRequest) -> LoginResult:
        return await request("/api/sign-in", {"name": self.name, "password": self.password}, None)


@dataclasses.dataclass(frozen=True)
class Token:
    """A user with a token: a bot, or a returning visitor."""

    token: str = dataclasses.field(repr=False)

    async def log_in(self, request: LoginRequest) -> LoginResult:
        token = self.token.strip()  # a token read from a file ends with a newline
        return LoginResult((await request("/api/me", None, token)).user, token)


@dataclasses.dataclass(frozen=True)
class Name:
    """A user identified by name only, for nodes with ``auth: {mode: open}``."""

    name: str

    async def log_in(self, request: LoginRequest) -> LoginResult:  # noqa: ARG002
        return LoginResult(self.name)


Login = Visitor | SiteUser | Account | Token | Name
