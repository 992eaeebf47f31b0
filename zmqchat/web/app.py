"""The Tornado application: routes of the WebSocket, the REST API, pages and static files."""

import asyncio
import itertools
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from tornado.web import Application, RequestHandler

from zmqchat.web.assets.bundle import PAGE_CATALOGUES, PAGES_DIR
from zmqchat.web.assets.embedding import (
    SiteOrigins,
    SitePageHandler,
    WidgetCardHandler,
    WidgetHandler,
    WidgetLookHandler,
)
from zmqchat.web.assets.html_pages import NotFoundHandler, PageHandler, PreviewHandler
from zmqchat.web.assets.other_versions import OtherVersions
from zmqchat.web.assets.static import (
    FILE_NAME,
    CatalogueHandler,
    ClientScriptHandler,
    IconHandler,
    OtherVersionHandler,
    OtherVersionMatcher,
    PageFileHandler,
    PageScriptHandler,
)
from zmqchat.web.assets.widget_admission import WidgetAdmission
from zmqchat.web.chat_socket import ChatSocketHandler
from zmqchat.web.openapi import OpenApiHandler
from zmqchat.web.request_metrics import RequestMetrics
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.services import Services
from zmqchat.web.routes import PREFIX, Routes
from zmqchat.web.server.compression import Compression
from zmqchat.web.server.http import count_rate_limited
from zmqchat.web.server.open_sockets import OpenSockets

_PAGES = r"/pages/(?:v[0-9a-f]{12}/)?"  # the version hash is optional
PAGE_FILE = _PAGES + rf"({FILE_NAME}\.(?:js|css|svg|png))"
CATALOGUE = _PAGES + rf"i18n/(?:({'|'.join(PAGE_CATALOGUES)})-)?([a-z0-9-]+)\.js"
PAGE_SCRIPT = _PAGES + r"page-([a-z-]+)\.js"
# These files keep their URLs across versions. They are served from the root because a service
# worker only controls pages below its own path.
APP_FILE = r"/(notification-worker\.js|desk\.webmanifest)"

_DESK = "/desk(?:/c/[^/]+)?"
# Pages by path, for each auth mode: "open" has no sign-in, and "accounts" authenticates users.
OPEN_MODE_PAGES = {_DESK: "desk", "/look": "look"}
_SETTINGS_PAGES = (
    "channels|website|mail|mailbox|messenger|webhooks|appearance|hours|replies|teams|rules|alerts"
    "|integrations|sign-in|data|import"
)
ACCOUNTS_MODE_PAGES = {
    _DESK: "desk",
    "/sign-in": "sign-in",
    "/team": "team",
    "/numbers": "statistics",
    "/ops": "ops",
    "/mail": "mail",
    f"/settings(?:/(?:{_SETTINGS_PAGES}))?": "settings",
    "/read-log": "read-log",
    "/welcome": "welcome",
    "/profile": "profile",
}


def make_app(
    services: Services,
    sockets: OpenSockets,
    routes: Routes,
    feature_pages: Mapping[str, type[ApiHandler]],
) -> Application:
    has_accounts = services.access.sign_ins is not None
    pages = ACCOUNTS_MODE_PAGES if has_accounts else OPEN_MODE_PAGES
    versions = OtherVersions(services.cluster, services.config.tls)
    preview = ("/preview", PreviewHandler, {"services": services, "page": "preview"})
    account_routes: list[Any] = [preview] if has_accounts else []
    metrics = RequestMetrics(routes, services.registry)

    def on_response(handler: RequestHandler) -> None:
        count_rate_limited(handler)
        metrics.observe(handler)

    app = Application(
        [
            (
                rf"{PREFIX}/websocket/(?:mq/)?chat/([^/]+)",
                ChatSocketHandler,
                {"services": services, "sockets": sockets},
            ),
            *_group_by_prefix(
                (
                    route.pattern,
                    route.handler,
                    {"services": services, "operations": route.by_method},
                )
                for route in routes
                if has_accounts or not route.accounts_only
            ),
            *((path, PageHandler, {"services": services, "page": pages[path]}) for path in pages),
            (
                r"/",
                PageHandler,
                {"services": services, "page": "customer", "embeddable": True},
            ),
            (r"/chat", SitePageHandler, {"services": services, "page": "framed"}),
            (r"/widget\.js", WidgetHandler, {"services": services}),
            (r"/widget-card\.js", WidgetCardHandler, {"services": services}),
            (r"/widget-look\.js", WidgetLookHandler, {"services": services}),
            (r"/client\.js", ClientScriptHandler),
            (r"/openapi\.json", OpenApiHandler, {"routes": routes, "building": asyncio.Lock()}),
            *account_routes,
            *((path, handler, {"services": services}) for path, handler in feature_pages.items()),
            (r"/favicon\.ico", IconHandler),
            (OtherVersionMatcher(), OtherVersionHandler, {"versions": versions}),
            (CATALOGUE, CatalogueHandler),
            (PAGE_SCRIPT, PageScriptHandler),
            (APP_FILE, PageFileHandler, {"path": str(PAGES_DIR / "desk")}),
            (PAGE_FILE, PageFileHandler, {"path": str(PAGES_DIR)}),
        ],
        default_handler_class=NotFoundHandler,
        default_handler_args={"services": services},
        limiter=services.limiter,
        find_max_body=routes.find_max_body,
        origins=services.access.origins,
        versions=versions,
        site_origins=SiteOrigins(services),
        widget_admission=WidgetAdmission(services),
        log_function=on_response,  # there is no access log
    )
    app.add_transform(Compression)
    return app


def _group_by_prefix(rules: Iterable[tuple[Any, ...]]) -> Iterator[Any]:
    """Nest sorted rules by their first letter, since Tornado tries all rules in turn."""
    for prefix, group in itertools.groupby(rules, lambda rule: rule[0][: len("/api/x")]):
        if prefix.startswith("/api/"):
            yield f"{prefix}.*", list(group)
        else:
            yield from group
