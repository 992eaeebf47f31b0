"""The routes."""

from __future__ import annotations

from tornado.web import Application

from zmqchat.web import api, customers, desk, messages, ops, staff, trace
from zmqchat.web.auth.api import Identities, MailStop, Me, SignIn, SignOut
from zmqchat.web.auth.authentication import Right
from zmqchat.web.auth.visitor_cookie import VisitorCookie
from zmqchat.web.bundle import FOLDER
from zmqchat.web.chat_socket import ChatSocket
from zmqchat.web.files import FileDownload, FileUpload
from zmqchat.web.handler import ApiHandler
from zmqchat.web.html_pages import NotFound, PageHandler, SitePageHandler, looks_of
from zmqchat.web.open_sockets import OpenSockets
from zmqchat.web.other_versions import OtherVersions
from zmqchat.web.server.http import UPLOADS, Compression, count_refusals
from zmqchat.web.services import Services
from zmqchat.web.static import (
    IconHandler,
    OtherVersion,
    OtherVersionHandler,
    PageFileHandler,
    PageScriptHandler,
    WidgetHandler,
)
from zmqchat.web.statistics import Numbers

PREFIX = r"(?:/test/mq)?"  # the original's servlet context, which its clients may use

# Only names that page files have: other paths, such as one with a null byte, get no file.
_PAGES = r"/pages/(?:v[0-9a-f]{12}/)?"
PAGE_FILE = _PAGES + r"((?:[a-z0-9]+/)?[a-z0-9-]+\.(?:js|css|svg))"

PAGE_SCRIPT = _PAGES + r"page-([a-z-]+\.js)"

Rest = tuple[tuple[str, type[ApiHandler], Right], ...]

REST: Rest = (
    (rf"{PREFIX}/chatMsg/getWebSocketAddress/([^/]+)", api.WebSocketAddress, Right.SIGNED_IN),
    (rf"{PREFIX}/chatMsg/getHistoryChat/([^/]+)", api.History, Right.SIGNED_IN),
    (rf"{PREFIX}/chatMsg/getUserList", api.UserList, Right.AGENT),
    (r"/api/online", api.Online, Right.AGENT),
    (r"/api/conversations", api.Conversations, Right.AGENT),
    (r"/api/conversations/([^/]+)/case", desk.CaseActs, Right.AGENT),
    (r"/api/conversations/([^/]+)/entries", desk.CaseEntries, Right.AGENT),
    (r"/api/customers/([^/]+)", customers.Customer, Right.SIGNED_IN),
    (r"/api/announcements", messages.Announcements, Right.ADMIN),
    (r"/api/messages", messages.Messages, Right.SIGNED_IN),
    (r"/api/messages/scheduled", messages.ScheduledMessages, Right.SIGNED_IN),
    (r"/api/messages/scheduled/([^/]+)", messages.ScheduledMessageActs, Right.SIGNED_IN),
    (r"/api/team", desk.Team, Right.AGENT),
    (r"/api/team/mentions", desk.Mentions, Right.AGENT),
    (r"/api/team/accounts", staff.Accounts, Right.ADMIN),
    (r"/api/team/accounts/([^/]+)", staff.AccountChanges, Right.ADMIN),
    (r"/api/team/accounts/([^/]+)/link", staff.AccountLink, Right.ADMIN),
    (r"/api/replies", desk.Replies, Right.AGENT),
    (r"/api/numbers", Numbers, Right.ADMIN),
    (r"/api/search", api.Search, Right.AGENT),
    (r"/api/conversations/([^/]+)", api.Watermarks, Right.SIGNED_IN),
    (rf"{UPLOADS}([^/]+)", FileUpload, Right.SIGNED_IN),
    (rf"{UPLOADS}([^/]+)/([0-9a-f]{{32}})", FileDownload, Right.SIGNED_IN),
    (r"/api/node", ops.NodeStatus, Right.OPERATOR),
    (r"/api/node/sessions", ops.NodeSessions, Right.COMMAND),
    (r"/api/node/drain", ops.NodeDrain, Right.COMMAND),
    (r"/api/cluster", ops.ClusterStatus, Right.OPERATOR),
    (r"/api/cluster/sessions", ops.ClusterSessions, Right.COMMAND),
    (r"/api/cluster/drain", ops.ClusterDrain, Right.COMMAND),
    (r"/api/trace/([^/]+)/([0-9]+)", trace.Trace, Right.COMMAND),
    (r"/livez", api.Live, Right.ANYBODY),
    (r"/readyz", api.Ready, Right.KNOWN_OR_NEW),
    (r"/metrics", api.Metrics, Right.OPERATOR),
)
AUTH: Rest = (  # only in accounts mode
    (r"/api/sign-in", SignIn, Right.ANYBODY),
    (r"/api/sign-out", SignOut, Right.KNOWN_OR_NEW),
    (r"/api/me", Me, Right.KNOWN_OR_NEW),
    (r"/api/identity", Identities, Right.KNOWN_OR_NEW),
    (r"/api/visitor-cookie", VisitorCookie, Right.ANYBODY),
    (r"/api/mail/stop", MailStop, Right.ANYBODY),
)
PAGES = {"/desk": "desk.html", "/look": "look.html"}
AUTH_PAGES = {
    "/sign-in": "sign-in.html",
    "/team": "team.html",
    "/numbers": "statistics.html",
    "/ops": "ops.html",
    "/mail": "mail.html",
}


def make_app(services: Services, sockets: OpenSockets) -> Application:
    rest, pages = REST, PAGES
    if services.access.sign_ins is not None:
        rest, pages = REST + AUTH, PAGES | AUTH_PAGES
    versions = OtherVersions(services.cluster, services.config.tls)
    app = Application(
        [
            (
                rf"{PREFIX}/websocket/(?:mq/)?chat/([^/]+)",
                ChatSocket,
                {"services": services, "sockets": sockets},
            ),
            *((path, kind, {"services": services, "right": right}) for path, kind, right in rest),
            *((path, PageHandler, {"services": services, "page": pages[path]}) for path in pages),
            (r"/", PageHandler, {"services": services, "page": "customer.html", "framed": True}),
            (r"/chat", SitePageHandler, {"services": services, "page": "framed.html"}),
            (
                r"/widget\.js",
                WidgetHandler,
                {"urls": services.cluster.peers.all_urls, "looks": looks_of(services.config)},
            ),
            (r"/favicon\.ico", IconHandler),
            (OtherVersion(), OtherVersionHandler, {"versions": versions}),
            (PAGE_SCRIPT, PageScriptHandler),
            (PAGE_FILE, PageFileHandler, {"path": str(FOLDER)}),
        ],
        default_handler_class=NotFound,
        default_handler_args={"services": services},
        limiter=services.limiter,
        origins=services.access.origins,
        versions=versions,
        log_function=count_refusals,  # instead of an access log
    )
    app.add_transform(Compression)
    return app
