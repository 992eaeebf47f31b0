"""The cookie through which the widget, the full-page chat and a link share one site's customer.

It holds an identity token and a *label*. Only pages interpret the label: they compare it with the
*mark*, a cookie that scripts write. See ``pages/customer/browser-customer.js``.
"""

from typing import NamedTuple

from tornado.httputil import HTTPServerRequest

from zmqchat.protocol.tokens import BadToken, Purpose, UserToken
from zmqchat.store.database import Store
from zmqchat.web.auth.token_authentication import TokenAuthenticator

LABEL_PATTERN = r"^[A-Za-z0-9._-]{0,100}\Z"
_SEPARATOR = "~"


class SharedCustomer(NamedTuple):
    """The cookie's content. The account has not been checked."""

    label: str
    token: str
    claims: UserToken


def make_cookie_suffix(site: str) -> str:
    return f"-{site}"


def make_cookie_value(label: str, token: str) -> str:
    return f"{label}{_SEPARATOR}{token}"


def read_shared_customer(
    authenticator: TokenAuthenticator, request: HTTPServerRequest, site: str
) -> SharedCustomer | None:
    value = authenticator.cookie_value(Purpose.IDENTITY, request, make_cookie_suffix(site))
    label, _, token = value.partition(_SEPARATOR)
    try:
        return SharedCustomer(label, token, authenticator.read_token(Purpose.IDENTITY, token))
    except BadToken:
        return None


def make_mark_prefix(store: Store) -> str:
    """Return the start of the marks' names. Two clusters under one domain must not share them."""
    return f"zmqchat-mark-{store.name_hash('/mark')[:6]}-"
