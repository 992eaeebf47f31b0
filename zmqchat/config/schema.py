"""The keys of nodes.yaml: their types, formats, defaults and descriptions.

The annotations of a field and the docstring of its section are the only source: validation,
`zmqchat config default` and docs/configuration.md read them.
"""

from __future__ import annotations

import functools
from typing import Annotated, Any, Literal, NamedTuple, get_args, get_origin

import msgspec
from msgspec import Meta

from zmqchat.config.formats import (
    ACCOUNT,
    COLOUR,
    DATABASE,
    DATE,
    ENDPOINT,
    FILE,
    FILE_TYPE,
    IMAGE_URL,
    LABEL,
    LISTENER,
    MESH_KEY,
    NETWORK,
    ORIGIN,
    SHIFTS,
    TEXT,
    TITLE,
    ZONE,
    Address,
    ValueFormat,
    parse_listener,
)
from zmqchat.config.limits import Limits
from zmqchat.config.log import Log
from zmqchat.config.outbound import Mail, Webhook
from zmqchat.protocol.file_types import FILE_TYPES
from zmqchat.protocol.names import DESK


class Hours(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Opening hours of the desk."""

    time_zone: Annotated[str, ZONE, "Time zone of all hours below."] = "UTC"
    weekdays: Annotated[str, SHIFTS, "Monday to Friday, except days with hours of their own."] = ""
    mon: Annotated[str, SHIFTS, "Monday."] = ""
    tue: Annotated[str, SHIFTS, "Tuesday."] = ""
    wed: Annotated[str, SHIFTS, "Wednesday."] = ""
    thu: Annotated[str, SHIFTS, "Thursday."] = ""
    fri: Annotated[str, SHIFTS, "Friday."] = ""
    sat: Annotated[str, SHIFTS, "Saturday."] = ""
    sun: Annotated[str, SHIFTS, "Sunday."] = ""
    closed: Annotated[
        list[Annotated[str, DATE]], "Dates on which the desk is closed, such as 2026-12-25."
    ] = []

    @property
    def week(self) -> list[str]:
        days = [self.mon, self.tue, self.wed, self.thu, self.fri]
        return [*(day or self.weekdays for day in days), self.sat, self.sun]


class Support(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The desk, which customers write to."""

    account: Annotated[
        str, ACCOUNT, "Account name of the desk; customers see it as the sender."
    ] = DESK
    hours: Annotated[
        Hours,
        "Opening hours of the desk. While no agent is available, customers see when it opens next;"
        " without hours, they see no time.",
    ] = Hours()
    visits: Annotated[
        bool,
        "Show agents the customer's current page, language, browser and local time. With false,"
        " browsers do not send them.",
    ] = True


class Greeting(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Greeting of the desk, in each language of the pages."""

    en: Annotated[str, TEXT, "In English."] = ""
    zh: Annotated[str, TEXT, "In Chinese."] = ""


class Look(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Appearance of the chat on a site. Attributes of the widget tag override it."""

    colour: Annotated[
        str | None,
        COLOUR,
        "Colour of the launcher, the header and the customer's own messages. Text on it, or in it,"
        " stays readable.",
    ] = None
    name: Annotated[str | None, TITLE, "Name of the chat, such as the name of the shop."] = None
    logo: Annotated[str | None, IMAGE_URL, "Picture for the header, square or round."] = None
    greeting: Greeting = Greeting()
    position: Annotated[Literal["right", "left"], "Corner of the page for the launcher."] = "right"
    theme: Annotated[
        Literal["system", "light", "dark"],
        "system follows the customer's device. Customers can change the theme in the settings.",
    ] = "system"


class Site(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A web site that embeds the chat, and can identify its signed-in users."""

    name: Annotated[
        str, LABEL, "Name of the site, and issuer of its identity tokens.", Meta(examples=["shop"])
    ]
    secret_file: Annotated[
        str | None,
        FILE,
        "File with the secret that signs the site's identity tokens, 32 bytes or more. Without it,"
        " the site cannot identify users. A relative path starts at the folder of nodes.yaml.",
    ] = None
    origins: Annotated[
        list[Annotated[str, ORIGIN]],
        "Origins of the pages that may embed the chat in a frame.",
    ] = []
    look: Look = Look()
    hours: Annotated[
        Hours, "Opening hours for customers of this site, instead of support.hours."
    ] = Hours()


class Auth(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Authentication of agents and customers."""

    mode: Annotated[
        Literal["accounts", "open"],
        "accounts authenticates agents by password, and customers by an identity that a node has"
        " signed. open trusts the user name in the URL, for development and for clients of the ATP"
        " tutorial; nodes then listen on loopback only, unless started with --insecure.",
    ] = "accounts"
    identity: Annotated[
        Literal["off", "optional", "required"],
        "Which customers are accepted: off, anonymous visitors only; optional, visitors and users"
        " that a site has identified; required, identified users only.",
    ] = "optional"
    sites: Annotated[
        list[Site], "Sites that embed the chat, and whose identity tokens are accepted."
    ] = []


class SessionRules(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Concurrent sessions per user, by role."""

    customer: Annotated[
        Literal["many", "one"],
        "Sessions of a customer. With one, a new login closes the previous session, on any node.",
    ] = "many"
    agent: Annotated[
        Literal["many", "one"],
        "Sessions of an agent. With auth.mode open, all desks are the same agent, so one allows a"
        " single open desk.",
    ] = "one"


class Mesh(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Connections between nodes."""

    topology: Annotated[
        Literal["direct", "forwarder"],
        "direct connects every node to every other node; forwarder connects every node to every"
        " forwarder in the list.",
    ] = "direct"
    insecure: Annotated[
        bool,
        "Allow mesh and forwarder endpoints beyond loopback without keys. Frames are then neither"
        " encrypted nor authenticated, so use this in an isolated network only.",
    ] = False
    keys: Annotated[
        list[Annotated[str, MESH_KEY]],
        "Secrets shared by all nodes and forwarders; zmqchat keygen creates them. Frames are then"
        " encrypted, and peers without one of the keys are rejected. The first key is in use; a"
        " second one is accepted while keys are replaced. The variable ZMQCHAT_MESH_KEYS overrides"
        " keys and keys_file.",
    ] = []
    keys_file: Annotated[
        str | None,
        FILE,
        "File with the keys, one per line, instead of keys. A relative path starts at the folder of"
        " nodes.yaml.",
    ] = None

    def __repr__(self) -> str:
        """Leave the keys out, since logs and errors show this."""
        summary = f"{len(self.keys)} keys" if self.keys else "no keys"
        return f"Mesh({self.topology}, insecure={self.insecure}, {summary})"


class Tls(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """HTTPS without a proxy. Set both cert and key, or neither."""

    cert: Annotated[
        str | None,
        FILE,
        "PEM file with the certificate of the nodes and the intermediate certificates. Nodes then"
        " accept only HTTPS. A relative path starts at the folder of nodes.yaml. On SIGHUP, a node"
        " reloads cert and key.",
    ] = None
    key: Annotated[
        str | None,
        FILE,
        "PEM file with the private key of the certificate, without a password.",
    ] = None
    ca: Annotated[
        str | None,
        FILE,
        "PEM file with the certificates of a private authority. Nodes, and commands such as zmqchat"
        " status, trust it in addition to the system's authorities when they connect to the url of"
        " a node. The certificate in cert is trusted without this.",
    ] = None

    @property
    def in_use(self) -> bool:
        return self.cert is not None


class Forwarder(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A process that relays frames: nodes publish to ``xsub`` and subscribe to ``xpub``."""

    name: Annotated[str, LABEL, "Name for logs and for --name.", Meta(examples=["f1"])]
    xsub: Annotated[
        str, ENDPOINT, "Endpoint that nodes publish to.", Meta(examples=["tcp://127.0.0.1:5559"])
    ]
    xpub: Annotated[
        str, ENDPOINT, "Endpoint that nodes subscribe to.", Meta(examples=["tcp://127.0.0.1:5560"])
    ]


class Node(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One server process."""

    name: Annotated[str, LABEL, "Name for logs and for --name.", Meta(examples=["n1"])]
    http: Annotated[
        str,
        LISTENER,
        "Address to listen on for browsers: an IP address or name of this machine, or * for all"
        " addresses, IPv4 and IPv6. [::] is the same as *; 0.0.0.0 is IPv4 only. Port 0 picks a"
        " free port.",
        Meta(examples=["127.0.0.1:8001"]),
    ]
    mesh: Annotated[
        str,
        ENDPOINT,
        "Endpoint for other nodes with mesh.topology direct, IPv4 or IPv6. Port 0 picks a free"
        " port. The port must be below 32768: with a higher one, a link that is down may connect to"
        " itself.",
    ] = "tcp://127.0.0.1:0"
    url: Annotated[
        str | None,
        ORIGIN,
        "Public URL of the node. The default is http:// and the address in http, or https:// with"
        " tls. Required when http is a wildcard; needed behind a proxy.",
    ] = None

    @property
    def http_address(self) -> Address:
        """Return the address to listen on for browsers.

        Raise ValueError for a text that `zmqchat.config.load` would have rejected.
        """
        if (address := parse_listener(self.http)) is None:
            raise ValueError(f"{self.name}: expected {LISTENER.expected}, got {self.http}")
        return address

    def url_on(self, port: int, *, secure: bool = False) -> str:
        """Return the URL for browsers, with the port actually bound; ``secure`` means TLS."""
        scheme = "https" if secure else "http"
        return self.url or f"{scheme}://{self.http_address._replace(port=port)}"


class Files(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Files that customers and agents may send."""

    types: Annotated[
        list[Annotated[str, FILE_TYPE]],
        "Allowed file types; an empty list disables files. The first bytes of a file determine its"
        " type.",
    ] = msgspec.field(default_factory=lambda: list(FILE_TYPES))


class Config(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The complete file."""

    nodes: Annotated[list[Node], "All nodes of the cluster, 1 to 1,023."]
    cluster: Annotated[str, LABEL, "Name of the cluster. Frames of other clusters are dropped."] = (
        "zmqchat"
    )
    database: Annotated[
        str,
        DATABASE,
        "Database for all data: an SQLite file if all nodes run on one machine, otherwise a MySQL"
        " or MariaDB server, whose password is in the variable ZMQCHAT_DB_PASSWORD. A relative path"
        " starts at the folder of nodes.yaml. The variable ZMQCHAT_DATABASE overrides it.",
    ] = "sqlite:///zmqchat.db"
    support: Support = Support()
    auth: Auth = Auth()
    sessions: SessionRules = SessionRules()
    mesh: Mesh = Mesh()
    forwarders: Annotated[
        list[Forwarder],
        "Processes that relay frames. mesh.topology forwarder requires at least one.",
    ] = []
    allowed_origins: Annotated[
        list[Annotated[str, ORIGIN]],
        "Origins of other pages that may use the REST API and WebSockets.",
    ] = []
    webhooks: Annotated[
        list[Webhook], "URLs that receive events of conversations, see docs/webhooks.md."
    ] = []
    mail: Mail = Mail()
    tls: Tls = Tls()
    trusted_proxies: Annotated[
        list[Annotated[str, NETWORK]],
        "Addresses of the proxies in front of the nodes. X-Forwarded-For and X-Forwarded-Proto are"
        " ignored from all others.",
    ] = []
    operators: Annotated[
        list[Annotated[str, NETWORK]],
        "Addresses that may read /metrics and the details of /readyz without an account. The"
        " request must be for localhost, an IP address, or the host of a node's url. A forwarded"
        " request is accepted only from a trusted proxy.",
    ] = msgspec.field(default_factory=lambda: ["127.0.0.1", "::1"])
    files: Files = Files()
    limits: Limits = Limits()
    log: Log = Log()


class KeySpec(NamedTuple):
    """The definition of a key, or of the items of a list."""

    kind: Any  # its type, without annotations
    value_format: ValueFormat | None = None
    description: str = ""
    default: Any = msgspec.NODEFAULT
    meta: Meta = Meta()

    @property
    def required(self) -> bool:
        return self.default is msgspec.NODEFAULT

    @property
    def range(self) -> tuple[float, float] | None:
        low, high = self.meta.ge, self.meta.le
        return None if low is None or high is None else (low, high)

    @property
    def is_section(self) -> bool:
        return isinstance(self.kind, type) and issubclass(self.kind, msgspec.Struct)

    @property
    def item(self) -> KeySpec | None:
        return key_spec(get_args(self.kind)[0]) if get_origin(self.kind) is list else None

    @property
    def expected(self) -> str:
        if self.value_format is not None:
            return self.value_format.expected
        if self.range is not None:
            low, high = self.range
            return f"a {'whole ' if self.kind is int else ''}number {low:,} to {high:,}"
        if self.is_section:
            return f"the keys {', '.join(keys(self.kind))}"
        if get_origin(self.kind) is Literal:
            *others, last = get_args(self.kind)
            return f"{', '.join(others)} or {last}"
        return "true or false" if self.kind is bool else "a list"


def key_spec(hint: Any, default: Any = msgspec.NODEFAULT) -> KeySpec:
    kind, *extras = get_args(hint) if get_origin(hint) is Annotated else (hint,)
    value_format = next((extra for extra in extras if isinstance(extra, ValueFormat)), None)
    description = next((extra for extra in extras if isinstance(extra, str)), "")
    meta = next((extra for extra in extras if isinstance(extra, Meta)), Meta())
    key = KeySpec(kind, value_format, description, default, meta)
    if key.is_section and not description:
        return key._replace(description=" ".join(kind.__doc__.split()))
    return key


@functools.cache
def keys(section: type[msgspec.Struct]) -> dict[str, KeySpec]:
    return {
        field.name: key_spec(
            field.type,
            field.default_factory() if callable(field.default_factory) else field.default,
        )
        for field in msgspec.structs.fields(section)
    }
