"""Origins that may call this node, and origins that may embed the chat in a frame.

A request without an Origin header is not a cross-site request. A node on a loopback address can be
reached by several host names, and a page opened under one of them may use any of the others.

The nodes' own origins and ``allowed_origins`` may call every operation, though CORS carries no
cookies. An origin that only sites list is restricted to those sites' customers: a script on a
shop's page must never reach the desk.

The image's node may lack a public URL. Its only own origin is then the one that a request is for.
"""

import logging
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import NamedTuple
from urllib.parse import urlsplit

from tornado.httputil import HTTPServerRequest

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.config.image import lacks_url
from zmqchat.config.team_rules import www_alias
from zmqchat.errors import ErrorCode, Refused
from zmqchat.log import RateLimitedLog
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import MAX_NAME_CHARS, get_customer_site
from zmqchat.settings.live import LiveSettings
from zmqchat.web.auth.requested_origin import URL_ADVICE, origin_from_host
from zmqchat.web.limits.proxies import Proxies

log = logging.getLogger(__name__)

NO_SITE = ""  # without a site, only the node's own pages may embed the chat


class FrameAncestors:
    """The origins that may embed the chat.

    In auth mode "accounts", each site has its own list. Mode "open" has no sites: ``by_site`` is
    None, and every origin in ``allowed`` may embed the chat.
    """

    def __init__(
        self, by_site: Mapping[str, Sequence[str]] | None, allowed: Sequence[str] = ()
    ) -> None:
        self._by_site = by_site
        self._allowed = allowed

    def update(self, by_site: Mapping[str, Sequence[str]]) -> None:
        self._by_site = by_site

    def for_site(self, site: str) -> Sequence[str] | None:
        """Return the origins that may embed a site's chat, or None for an unknown site."""
        if self._by_site is None:
            return self._allowed
        return () if site == NO_SITE else self._by_site.get(site)

    def for_all_sites(self) -> Sequence[str]:
        return [origin for origins in (self._by_site or {}).values() for origin in origins]


LOOPBACK_NAMES = ("127.0.0.1", "localhost", "[::1]")


def origin_from_url(url: str) -> str:
    """Return scheme, host and port of a URL, in the format of the Origin header."""
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.netloc}".lower()


def origin_aliases(url: str) -> list[str]:
    """Return the origins of a node's URL: a loopback URL has one for each loopback name."""
    origin = origin_from_url(url)
    scheme, _, host = origin.partition("://")
    name, colon, port = host.rpartition(":")
    if not colon or name not in LOOPBACK_NAMES:
        return [origin]
    return [f"{scheme}://{alias}:{port}" for alias in LOOPBACK_NAMES]


def list_site_origins(settings: LiveSettings) -> dict[str, dict[str, str]]:
    """Return each site's allowed origins, mapped to the configured origin that allows them.

    Origins added on the Settings page also allow their www alias; those in nodes.yaml do not.
    """
    by_site = {}
    auth = settings.config.auth
    for site in auth.sites if auth.mode == "accounts" else ():
        allowed = {origin: origin for origin in site.origins}
        if not settings.is_locked("site", site.name, "origins"):
            for origin in site.origins:
                allowed.setdefault(www_alias(origin), origin)
        by_site[site.name] = allowed
    return by_site


class ListedOrigin(NamedTuple):
    """An origin that may act only for customers of ``sites``. The checks raise `Refused`."""

    origin: str
    sites: list[str]

    def check_identity(self, identity: Identity) -> None:
        if identity.role is not Role.CUSTOMER:
            raise self.refusal("staff and bots need an origin in allowed_origins")
        self.check_customer(identity.user)

    def check_customer(self, name: str) -> None:
        site = get_customer_site(name)
        if site not in self.sites:
            owner = repr(site) if site else "no site"
            raise self.refusal(f"this customer belongs to {owner}")

    def check_site(self, site: str | None) -> None:
        if not site:
            raise self.refusal("`site` is missing")
        if site not in self.sites:
            raise self.refusal(f"`site` is {site[:MAX_NAME_CHARS]!r}")

    def refusal(self, cause: str) -> Refused:
        sites = " or ".join(map(repr, self.sites))
        rule = f"origin {self.origin!r} may act only for customers of the site {sites}"
        return Refused(ErrorCode.FORBIDDEN, f"{rule}; {cause}")


class Origins:
    """The origins that may use REST and WebSockets: the nodes', the allowed ones and the sites'.

    The ``node_urls`` callback returns the current URLs of the nodes. Pages may also connect to
    ``expected_urls``, of nodes that may start later: an open page's policy cannot be extended.
    """

    def __init__(
        self,
        node_urls: Callable[[], Iterable[str]],
        settings: LiveSettings,
        proxies: Proxies,
        expected_urls: Sequence[str] = (),
    ) -> None:
        self._node_urls = node_urls
        self._lacks_url = lacks_url(settings.config)
        self._expected_urls = expected_urls
        self._allowed = frozenset(origin.lower() for origin in settings.config.allowed_origins)
        self._settings = settings
        self._proxies = proxies
        self._throttled_log = RateLimitedLog(log)
        self._listed: dict[str, ListedOrigin] = {}
        settings.on_change(self._reload)
        self._reload()

    def _reload(self) -> None:
        self._listed = {}
        for site, origins in list_site_origins(self._settings).items():
            for origin in origins:
                self._listed.setdefault(origin, ListedOrigin(origin, [])).sites.append(site)

    def check(self, request: HTTPServerRequest) -> ListedOrigin | None:
        """Return the restriction on a request's origin, if any; refuse an unknown origin."""
        origin = request.headers.get("Origin")
        if origin is None or self.allows(origin) or self._is_requested(origin, request):
            return None
        if origin.lower() in self._listed:
            return self._listed[origin.lower()]
        setting = "allowed_origins"
        if self._settings.config.auth.mode == "accounts":
            setting = f"a site's origins (auth.sites) for a customer's chat, or else to {setting}"
        text = f"origin {origin[:200]!r} is not allowed"
        if self._lacks_url:
            text += f"; if it is the chat's own, {URL_ADVICE}"
        address = self._proxies.client_address(request)
        action = "otherwise add it" if self._lacks_url else "add it"
        self._throttled_log.warn("request refused", address, f"{text}; {action} to {setting}")
        raise Refused(ErrorCode.FORBIDDEN, text, reason="unknown_origin")

    def is_known(self, origin: str, request: HTTPServerRequest) -> bool:
        """Whether an origin may read responses, which includes refusals."""
        return (
            origin.lower() in self._listed
            or self.allows(origin)
            or self._is_requested(origin, request)
        )

    def _is_requested(self, origin: str, request: HTTPServerRequest) -> bool:
        return self._lacks_url and origin.lower() == self._find_requested(request)

    def _find_requested(self, request: HTTPServerRequest) -> str | None:
        return origin_from_host(request.host, is_secure=self._proxies.is_secure(request))

    def check_host(self, request: HTTPServerRequest) -> None:
        """Raise `Refused` if the node has no URL to which this client could connect."""
        if self._lacks_url and self._find_requested(request) is None:
            text = f"the host name {request.host[:200]!r}; {URL_ADVICE}"
            self._throttled_log.warn("request refused", self._proxies.client_address(request), text)
            raise Refused(ErrorCode.FORBIDDEN, text, reason="unknown_origin")

    def urls_for(self, request: HTTPServerRequest, node_urls: list[str]) -> list[str]:
        """Return the URLs at which the requesting client can connect to these nodes."""
        if not self._lacks_url:
            return node_urls
        requested = self._find_requested(request)
        return [requested] if requested else []

    def allows(self, origin: str) -> bool:
        """Whether an origin has unrestricted access."""
        origin = origin.lower()
        if origin in self._allowed:
            return True
        if self._lacks_url:  # another program may have the port of the guessed URL
            return False
        return any(origin in origin_aliases(url) for url in self._node_urls())

    def connect_sources(self, request: HTTPServerRequest) -> list[str]:
        """Return the sources for ``connect-src``: every node, by HTTP and WebSocket.

        IPv6 addresses are left out: browsers reject each of them with a warning.
        """
        urls = dict.fromkeys(self.urls_for(request, [*self._node_urls(), *self._expected_urls]))
        origins = [origin for url in urls for origin in origin_aliases(url)]
        http = [origin for origin in origins if "[" not in origin]
        return [*http, *(origin.replace("http", "ws", 1) for origin in http)]
