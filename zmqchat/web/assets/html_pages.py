"""The HTML pages: templates rendered for each request, since the list of nodes changes."""

import json
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, NamedTuple, override

import msgspec
from tornado.template import Loader

from zmqchat.config import Appearance, Config, Site
from zmqchat.config.sections.limits import get_mail_file_limit
from zmqchat.config.site_hours import find_first_weekday, site_open_periods
from zmqchat.config.team_rules import page_parts
from zmqchat.config.time_zones import list_time_zones
from zmqchat.errors import ErrorCode, Refused
from zmqchat.i18n.catalogues import languages
from zmqchat.protocol.file_types import PROGRAM_NAME
from zmqchat.web.assets.bundle import PAGES_DIR
from zmqchat.web.assets.localization import Localizer
from zmqchat.web.assets.other_versions import OtherVersions
from zmqchat.web.assets.static import LimitedHandler, version
from zmqchat.web.auth.origins import NO_SITE, origin_from_url
from zmqchat.web.auth.shared_customer import make_mark_prefix, read_shared_customer
from zmqchat.web.monitoring import problem_entries
from zmqchat.web.rest.handler import ApiHandler, build_page_csp, set_security_headers
from zmqchat.web.rest.services import Services

_MAX_FEATURED_AGENTS = 3
_LOGO_PREVIEW_PAGES = ("settings", "welcome", "preview")  # these show unsaved logos
_STANDALONE_PAGES = ("customer", "mail", "no-site", "not-found")

_templates = Loader(str(PAGES_DIR))


class ArticleCheck(NamedTuple):
    """A feature's component that decides whether the chat requests help articles."""

    may_have_articles: Callable[[], Awaitable[bool]]


class PageHandler(LimitedHandler):
    """One HTML page. If ``embeddable`` is set, the configured sites may embed it."""

    @override
    def initialize(self, services: Services, page: str, *, embeddable: bool = False) -> None:
        self.services = services
        self._page = page
        self._is_embeddable = embeddable

    @override
    def set_default_headers(self) -> None:
        set_security_headers(self)
        # A CDN may otherwise rewrite the page, and add a script that the CSP blocks.
        self.set_header("Cache-Control", "no-transform")

    @override
    async def get(self) -> None:
        if self._is_embeddable:
            sites = self.services.access.frame_ancestors.for_all_sites()
            await render_page(self, self._page, frame_ancestors=["'self'", *sites])
        else:  # protects agents from clickjacking
            await render_page(self, self._page, frame_ancestors=["'none'"])


class PreviewHandler(PageHandler):
    """``/preview``: an offline copy of the chat, which the settings pages show in a frame."""

    @override
    async def get(self) -> None:
        await render_page(self, self._page, frame_ancestors=["'self'"])


def site_appearances(config: Config) -> dict[str, dict[str, Any]]:
    """Return each site's appearance settings that differ from the defaults."""
    default = Appearance()
    return {
        site.name: {
            name: msgspec.to_builtins(value)
            for name in Appearance.__struct_fields__
            if (value := getattr(site.look, name)) != getattr(default, name)
        }
        for site in config.auth.sites
    }


class NotFoundHandler(ApiHandler):
    """Any path without a route: an HTML page for browsers, JSON for programs."""

    @override
    async def prepare(self) -> None:
        if self.request.method == "OPTIONS" and "Origin" in self.request.headers:
            await super().prepare()  # the preflight must pass, or the page cannot read the 404
        else:
            await respond_not_found(self)


async def respond_not_found(handler: ApiHandler) -> None:
    request = handler.request
    if request.method != "GET" or "text/html" not in request.headers.get("Accept", ""):
        raise Refused(ErrorCode.NOT_FOUND, f"nothing at {request.path}")
    await handler.services.limiter.requests.check_page(request)
    handler.set_status(404)
    handler.set_header("Content-Type", "text/html; charset=utf-8")
    handler.set_header("Cache-Control", "no-store, no-transform")
    await render_page(handler, "not-found", frame_ancestors=["'none'"])


async def render_page(
    handler: PageHandler | ApiHandler,
    page: str,
    *,
    frame_ancestors: Sequence[str],
    hosts: Sequence[str] = (),
) -> None:
    """Render a page. The origins in ``hosts`` may embed it and exchange messages with it.

    The page may also load images from these origins.
    """
    services = handler.services
    origins = services.access.origins
    try:
        origins.check_host(handler.request)
    except Refused as refused:  # the page would load, and then fail without naming the cause
        handler.set_status(403)
        handler.set_header("Content-Type", "text/plain; charset=utf-8")
        handler.finish(refused.text)
        return
    site = handler.get_query_argument("site", NO_SITE)
    appearance = _page_appearance(services.config, page, site)
    asset_origin = await _asset_origin(handler)
    policy = build_page_csp(
        connect_to=" ".join(origins.connect_sources(handler.request)),
        frame_ancestors=" ".join(frame_ancestors),
        images=[*hosts, *_logo_sources(page, appearance.get("logo", ""))],
        asset_origin=asset_origin,
    )
    handler.set_header("Content-Security-Policy", policy)
    limits, files, is_desk = services.limiter.limits, services.config.files, page == "desk"
    text = _templates.load(f"{page}/{page}.html").generate(
        version=version(),
        localizer=Localizer.for_request(handler, services.config, services.config.find_site(site)),
        chat_languages=" ".join(languages()),
        time_zones=_time_zones_text() if page == "settings" else "",
        desk=services.config.support.account,
        nodes=" ".join(origins.urls_for(handler.request, services.cluster.peers.all_urls())),
        outages=json.dumps(problem_entries.OUTAGES) if page == "ops" else "",
        auth="open" if services.access.sign_ins is None else "accounts",
        identity=services.config.auth.identity,
        returns="yes" if _is_returning_visitor(handler) else "no",
        customer=_customer_json(handler, site),
        message_bytes=limits.message_bytes,
        file_bytes=get_mail_file_limit(limits) if is_desk else limits.file_bytes,
        file_types=" ".join(sorted(files.with_other_types() if is_desk else files.types)),
        program_name=PROGRAM_NAME.pattern if is_desk else "",
        hosts=" ".join(hosts),
        look=json.dumps(appearance),
        site_settings=_site_settings_json(services.config.find_site(site)),
        website=services.config.website(site),
        agents=_featured_agents_json(services),
        routing=_routing_json(services.config, site),
        sites=[site.name for site in services.config.auth.sites],
        looks=site_appearances(services.config),
        sso="yes" if services.config.sso.active_issuer else "no",
        sso_name=services.config.sso.name or "",
        passwords="yes" if services.config.sso.allows_passwords else "no",
        sends_mail="yes" if services.outbound.can_send_mail else "no",
        mailboxes="yes" if services.config.mailboxes else "no",
        channels=_channel_kinds_json(services, page),
        articles="yes" if await _may_have_articles(services, page) else "no",
        visits="yes" if services.config.support.visits else "no",
        openings=json.dumps(site_open_periods(services.config, site, services.clock.now_ms())),
        first_weekday=find_first_weekday(services.config) if is_desk or page == "statistics" else 0,
    )
    handler.finish(text.replace(b'"/pages/', f'"{asset_origin}/pages/'.encode()))


def _channel_kinds_json(services: Services, page: str) -> str:
    is_needed = page in ("desk", "statistics", "settings")
    return json.dumps(services.outbound.channels.describe_kinds()) if is_needed else ""


async def _may_have_articles(services: Services, page: str) -> bool:
    check: ArticleCheck | None = services.components.get(ArticleCheck)
    return page in ("customer", "framed") and check is not None and await check.may_have_articles()


def _page_appearance(config: Config, page: str, site: str) -> dict[str, Any]:
    """Return a site's appearance. A customer's page that names none gets that of the only site."""
    appearances = site_appearances(config)
    if site not in appearances and len(appearances) == 1 and page in _STANDALONE_PAGES:
        (site,) = appearances
    return appearances.get(site, {})


def _logo_sources(page: str, logo: str) -> list[str]:
    """Return the ``img-src`` sources for a logo. Uploaded logos need no extra source."""
    if page in _LOGO_PREVIEW_PAGES:
        return ["https:", "http:"]
    return [origin_from_url(logo)] if "://" in logo else []


def _site_settings_json(site: Site | None) -> str:
    """Return the JSON for ``customer/site-settings.js``."""
    if site is None:
        return "{}"
    return msgspec.json.encode(
        {
            "awayMessage": site.away_message,
            "contact": site.contact,
            "language": site.language,
            "privacyUrl": site.privacy_url,
            "questions": site.questions,
        }
    ).decode()


def _featured_agents_json(services: Services) -> str:
    """Return the JSON for ``customer/intro.js``; agents with a picture come first."""
    if not services.config.support.show_agents:
        return "null"
    profiles = services.settings.teams.public_profiles.values()
    featured = sorted(profiles, key=lambda profile: profile.picture is None)
    return msgspec.json.encode(featured[:_MAX_FEATURED_AGENTS]).decode()


def _time_zones_text() -> str:
    return " ".join(",".join([name, *former]) for name, former in list_time_zones().items())


def _routing_json(config: Config, site: str) -> str:
    """Return the JSON for ``customer/routing.js``; it names only the teams offered on the site."""
    if not config.teams:
        return "null"
    offered_teams = [
        {"id": team.id, "name": team.name, "label": team.label}
        for team in config.offered_teams(site)
    ]
    rules = [rule for team in config.teams for rule in team.pages]
    parts = page_parts(rules) if rules else None
    return msgspec.json.encode({"topics": offered_teams, "pageParts": parts}).decode()


async def _asset_origin(handler: PageHandler | ApiHandler) -> str:
    """Return the origin that a page loads its files from, or "" for the page's own origin.

    During an upgrade, a load balancer may route asset requests to a node running a different
    version. In that case, the page loads its assets directly from this node.
    """
    node_origin = origin_from_url(handler.services.cluster.peers.own.url)
    if node_origin.endswith(f"//{handler.request.host}".lower()):
        return ""
    versions: OtherVersions = handler.settings["versions"]
    return node_origin if await versions.any_peer_differs_from(version()) else ""


def _customer_json(handler: PageHandler | ApiHandler, named_site: str) -> str:
    """Return the JSON for ``customer/this-browser.js``."""
    services = handler.services
    found = services.config.find_site_or_only(named_site)
    site, sign_ins = found.name if found else NO_SITE, services.access.sign_ins
    shared = sign_ins and read_shared_customer(sign_ins.authenticator, handler.request, site)
    prefix = make_mark_prefix(services.store) if sign_ins else ""
    return json.dumps({"markPrefix": prefix, "site": site, "label": shared.label if shared else ""})


def _is_returning_visitor(handler: PageHandler | ApiHandler) -> bool:
    """Whether the browser has a cookie with a visitor's identity."""
    sign_ins = handler.services.access.sign_ins
    return (
        sign_ins is not None
        and sign_ins.authenticator.read_visitor_cookie(handler.request) is not None
    )
