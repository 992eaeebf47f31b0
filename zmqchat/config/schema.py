"""The keys of nodes.yaml: their types, formats, defaults and descriptions.

Each key is defined once, by its field's annotations and its section's docstring. Validation,
`zmqchat config default` and docs/reference/configuration.md are all derived from these. Keys marked
`EDITABLE` can also be set in the browser; see `cards`.
"""

from typing import Annotated
from urllib.parse import urlsplit

import msgspec

from zmqchat.config.formats import (
    DATABASE,
    FILE,
    HTTP_URL,
    IDENTIFIER,
    KEY_NAME,
    NETWORK,
    ORIGIN,
)
from zmqchat.config.key_specs import MapOf
from zmqchat.config.sections.acme import Acme
from zmqchat.config.sections.alerts import Alerts
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.config.sections.auth import Auth, SessionRules
from zmqchat.config.sections.data import Files, Masking, Retention
from zmqchat.config.sections.desk import DeskConfig
from zmqchat.config.sections.group_chats import GroupChatConfig
from zmqchat.config.sections.limits import Limits
from zmqchat.config.sections.log import Log
from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.config.sections.messengers import MessengerConfig
from zmqchat.config.sections.network import Forwarder, Join, Mesh, Node, Tls
from zmqchat.config.sections.orders import OrdersConfig
from zmqchat.config.sections.outbound import Mail, OutgoingProxy, Webhook
from zmqchat.config.sections.sites import Site
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.config.sections.suggestions import SuggestionsConfig
from zmqchat.config.sections.support import Support
from zmqchat.config.sections.teams import ReadLog, Routing, TeamConfig
from zmqchat.config.sections.texts import CustomText, custom_phrases
from zmqchat.i18n.catalogues import CustomPhrases
from zmqchat.protocol.client_events import Role


class Config(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The complete contents of nodes.yaml."""

    nodes: Annotated[list[Node], "All nodes of the cluster, 1 to 1,023; optional with join."]
    url: Annotated[
        str | None,
        ORIGIN,
        "Public URL of every node that has no separate url. With several nodes, it is the address"
        " of their load balancer, which needs no sticky sessions.",
    ] = None
    cluster: Annotated[str, IDENTIFIER, "Cluster name. Frames from other clusters are dropped."] = (
        "zmqchat"
    )
    database: Annotated[
        str,
        DATABASE,
        "Database for all data: an SQLite file if all nodes run on one machine, otherwise a MySQL"
        " or MariaDB server, whose password is in the variable ZMQCHAT_DB_PASSWORD. An SQLite path"
        " is relative to nodes.yaml. The variable ZMQCHAT_DATABASE overrides this key.",
    ] = "sqlite:///zmqchat.db"
    daily_backup_folder: Annotated[
        str | None,
        FILE,
        "Folder for the files of zmqchat daily-backup, relative to nodes.yaml. If it is set, nodes"
        " report a missing backup. A server's own daily backups do not use it.",
    ] = None
    support: Support = Support()
    auth: Auth = Auth()
    sso: SsoConfig = SsoConfig()
    sessions: SessionRules = SessionRules()
    join: Join = Join()
    mesh: Mesh = Mesh()
    forwarders: Annotated[
        list[Forwarder],
        "Processes that relay frames. The 'forwarder' topology requires at least one.",
    ] = []
    allowed_origins: Annotated[
        list[Annotated[str, ORIGIN]],
        "Origins of other pages that may use the REST API and WebSockets.",
    ] = []
    webhooks: Annotated[
        list[Webhook], "URLs that receive conversation events; see docs/developers/webhooks.md."
    ] = []
    mail: Mail = Mail()
    mailboxes: Annotated[
        list[MailboxConfig],
        "E-mail addresses whose mail arrives in the inbox; see docs/owners/mailboxes.md.",
    ] = []
    messengers: Annotated[
        list[MessengerConfig],
        "Messenger accounts whose messages arrive in the inbox; see docs/owners/messengers.md.",
    ] = []
    messenger_urls: Annotated[
        dict[str, str],
        MapOf(KEY_NAME, "a map of kind to URL"),
        HTTP_URL,
        "Replaces the address of a messenger's API, for example with a relay. Accounts of that"
        " kind may use this host and port even in the internal network.",
    ] = {}
    group_chats: Annotated[
        list[GroupChatConfig],
        "Group chats that receive alerts; see docs/owners/group-chats.md.",
    ] = []
    outgoing_proxy: OutgoingProxy = OutgoingProxy()
    tls: Tls = Tls()
    acme: Acme = Acme()
    trusted_proxies: Annotated[
        list[Annotated[str, NETWORK]],
        "Addresses of the proxies in front of the nodes. X-Forwarded-For and X-Forwarded-Proto are"
        " ignored from all others.",
    ] = []
    operators: Annotated[
        list[Annotated[str, NETWORK]] | None,
        "IP addresses of monitoring systems, which may read /metrics and the details of /readyz"
        " without an account. By default 127.0.0.1 and ::1, or none if a proxy ends TLS."
        " The request must be for localhost, an IP address, or the host of a"
        " node's url. A forwarded request is accepted only from a trusted proxy, and if its address"
        " lies in a network of trusted_proxies, only if operators lists it singly.",
    ] = None
    teams: Annotated[list[TeamConfig], "Teams of agents; see docs/owners/teams.md."] = []
    routing: Routing = Routing()
    read_log: ReadLog = ReadLog()
    alerts: Alerts = Alerts()
    desk: DeskConfig = DeskConfig()
    suggestions: SuggestionsConfig = SuggestionsConfig()
    assist: AssistConfig = AssistConfig()
    orders: OrdersConfig = OrdersConfig()
    texts: Annotated[
        list[CustomText], "Replacements for built-in texts; see docs/owners/languages.md."
    ] = []
    files: Files = Files()
    masking: Masking = Masking()
    retention: Retention = Retention()
    limits: Limits = Limits()
    log: Log = Log()

    @property
    def phrases(self) -> CustomPhrases:
        """The overrides in ``texts``, by language and key."""
        return custom_phrases(self.texts)

    @property
    def is_only_for_forwarders(self) -> bool:
        """Whether this is the file of a forwarder's own machine."""
        return bool(self.forwarders) and not (self.nodes or self.join.enabled)

    @property
    def serves_https(self) -> bool:
        """Whether the nodes themselves use TLS, as opposed to a proxy."""
        return self.tls.is_enabled or self.acme.enabled

    @property
    def operator_networks(self) -> list[str]:
        """The effective ``operators``. A local proxy can make every visitor look like loopback."""
        if self.operators is not None:
            return self.operators
        urls = (self.url, *(node.url for node in self.nodes))
        is_https = any(urlsplit(url or "").scheme == "https" for url in urls)
        proxy_ends_tls = is_https and (self.trusted_proxies or not self.serves_https)
        return [] if proxy_ends_tls else ["127.0.0.1", "::1"]

    def node_host(self, node: Node) -> str:
        """Return the host of a node's public URL."""
        return urlsplit(self.node_url(node)).hostname or ""

    def node_url(self, node: Node, port: int | None = None) -> str:
        """Return a node's public URL. ``port`` is the port that it has bound, if that is known."""
        if self.url and not node.url:
            return self.url
        return node.public_url(port or node.http_address.port, secure=self.serves_https)

    def public_hosts(self, link_url: str | None) -> list[str]:
        """Return the hosts of the configured URLs and of ``link_url``, the base of mailed links."""
        urls = (link_url, self.url, *(node.url for node in self.nodes))
        return sorted({host for url in urls if (host := urlsplit(url or "").hostname)})

    def find_site(self, name: str | None) -> Site | None:
        return next((site for site in self.auth.sites if site.name == name), None)

    def find_site_or_only(self, name: str | None) -> Site | None:
        """Return the site with this name, or else the only site."""
        sites = self.auth.sites
        return self.find_site(name) or (sites[0] if len(sites) == 1 else None)

    def website(self, name: str | None) -> str:
        """Return the web address of a site, or else of the only site; "" if there is none."""
        site = self.find_site_or_only(name)
        return site.website if site else ""

    def site_languages(self, name: str | None) -> list[str]:
        """Return a site's fallback languages, used if a customer's language is unavailable."""
        site = self.find_site_or_only(name) or Site(name="")
        return [tag for tag in (site.chat_language, site.language) if tag]

    def offered_teams(self, site: str) -> list[TeamConfig]:
        """Return the teams that a site's customers choose from. A single team is no choice."""
        teams = [
            team for team in self.teams if team.offered and (not team.sites or site in team.sites)
        ]
        return teams if self.routing.ask_customer and len(teams) > 1 else []

    def has_single_session(self, role: Role) -> bool:
        """Whether a new login with this role closes the user's previous session."""
        rule = self.sessions.agent if role.is_agent else self.sessions.customer
        if rule == "auto":
            return role is Role.BOT or self.auth.mode == "open"
        return rule == "one"
