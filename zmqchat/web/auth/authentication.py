"""The authentication interface, the customer policy, and the authenticator for open mode.

Open mode trusts the name that a client sends. Accounts mode authenticates every user; see
`zmqchat.web.auth.token_authentication`. A *ticket* is a single-use token that opens one WebSocket.
``desk`` is the name of the account that all agents share.
"""

from collections.abc import Callable, Iterable
from typing import Literal, Protocol

from tornado.httputil import HTTPServerRequest

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.accounts.devices import SHORT_TTL_MS
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AccountRecord, NodeRecord

# Lifetimes of renewal tokens, sign-in cookies and device cookies.
RENEWAL_TTL_S = 12 * 3600
COOKIE_TTL_S = SHORT_TTL_MS // 1000
DEVICE_TTL_S = 365 * 24 * 3600
MAX_SIGN_IN_S = 90 * 24 * 3600  # no cookie or renewal token is extended beyond this
SIGN_IN_WARNING_S = 7 * 24 * 3600  # the desk asks for a new sign-in this long before its end

type AgentRead = Callable[[Database, AccountRecord], None]


class AccountRefused(Refused):
    """The credentials are valid, but ``user`` is denied access."""

    def __init__(self, code: ErrorCode, user: str, detail: str = "") -> None:
        super().__init__(code, detail)
        self.user = user


class BadTicket(Exception):  # noqa: N818 - named like `BadToken`
    """A missing or invalid ticket. The exception message gives the reason for the log."""


class UsedTicket(BadTicket):
    """A ticket that is valid for this user, except that it was used before."""


class ClientAuthenticator(Protocol):
    """Authenticates requests and WebSockets."""

    async def identify(
        self,
        request: HTTPServerRequest,
        *,
        trust_customers: bool = False,
        also_read: AgentRead | None = None,
    ) -> Identity | None:
        """Return the caller's identity, or None for a request without credentials.

        Raises `Refused` for invalid credentials, and `StoreUnavailable` if the lookup fails.
        If ``trust_customers`` is set, customer accounts are not looked up; check them later.
        ``also_read`` may be called in the lookup's thread, if the token seems to be an agent's.
        """

    def websocket_query(self, identity: Identity, user: str, node: NodeRecord | None) -> str:
        """Return the query string for a user's WebSocket URL on a node, or "" if none is needed.

        ``node`` is None for a shared URL. Raise `Refused` if ``user`` does not match ``identity``.
        """

    async def identify_socket(self, user: str, ticket: str | None) -> Identity:
        """Return the identity for a new WebSocket, or raise `BadTicket`."""

    def renewal_token(self, identity: Identity) -> str | None:
        """Return a token that authenticates an agent on other nodes, or None for customers."""


class CustomerPolicy:
    """Access policy for customers without a password: visitors and site users."""

    def __init__(
        self, policy: Literal["off", "optional", "required"], sites: Iterable[str]
    ) -> None:
        self.update(policy, sites)

    def update(self, policy: Literal["off", "optional", "required"], sites: Iterable[str]) -> None:
        """Apply changed settings. ``sites`` lists the sites that have a secret."""
        self.policy = policy
        self._sites = frozenset(sites)

    def check(self, name: str) -> None:
        """Raise `Refused` if a customer has no access. Site users are named ``site:id``."""
        if get_customer_channel(name):
            raise Refused(
                ErrorCode.UNAUTHENTICATED, "this conversation is not available in the chat"
            )
        site, colon, _ = name.partition(":")
        if not colon:
            self.check_visitors()
        elif self.policy == "off" or site not in self._sites:
            raise Refused(ErrorCode.UNAUTHENTICATED, f"the site {site!r} cannot sign in users here")

    def check_visitors(self) -> None:
        """Raise `Refused` unless anonymous visitors have access."""
        if self.policy == "required":
            raise Refused(ErrorCode.UNAUTHENTICATED, "sign in to the website to use this chat")


class OpenAuthenticator:
    """Trusts the name in the URL and allows everything."""

    def __init__(self, desk: str) -> None:
        self._desk = desk

    async def identify(
        self,
        request: HTTPServerRequest,  # noqa: ARG002
        *,
        trust_customers: bool = False,  # noqa: ARG002
        also_read: AgentRead | None = None,  # noqa: ARG002
    ) -> Identity | None:
        return self.trust(self._desk)

    def websocket_query(self, identity: Identity, user: str, node: NodeRecord | None) -> str:  # noqa: ARG002
        return ""

    async def identify_socket(self, user: str, ticket: str | None) -> Identity:  # noqa: ARG002
        return self.trust(user)

    def trust(self, user: str) -> Identity:
        """Trust the name. Only the desk's account counts as an agent."""
        role = Role.AGENT if user == self._desk else Role.CUSTOMER
        return Identity(user, role, self._desk, user)

    def renewal_token(self, identity: Identity) -> str | None:  # noqa: ARG002
        return None
