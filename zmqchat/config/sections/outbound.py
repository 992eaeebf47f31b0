"""The ``webhooks``, ``mail`` and ``outgoing_proxy`` sections of nodes.yaml; see `schema`."""

import re
from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from zmqchat.config.formats import (
    COLOUR,
    EMAIL,
    FILE,
    HOST_PORT,
    HTTP_URL,
    ORIGIN,
    SLUG,
    TEXT,
    TITLE,
    WEBHOOK_EVENT,
    ValueFormat,
    parse_address,
)
from zmqchat.config.key_specs import EDITABLE
from zmqchat.protocol.webhooks import DEFAULT_WEBHOOK_KINDS

PROXY_PASSWORD_VARIABLE = "ZMQCHAT_PROXY_PASSWORD"  # noqa: S105 - the variable's name


def _is_proxy_url(text: str) -> bool:
    match = re.fullmatch(r"http://(?:[A-Za-z0-9._~%+-]{1,255}@)?([^@/]+)/?", text)
    address = match and parse_address(match[1])
    return address is not None and address.port > 0


_PROXY_URL = ValueFormat(
    f"http://[user@]host:port, without a password (set {PROXY_PASSWORD_VARIABLE} instead)",
    _is_proxy_url,
    secret=True,
)


class OutgoingProxy(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """HTTP proxy for requests to outside services, such as webhooks and messengers.

    See docs/developers/webhooks.md.
    """

    url: Annotated[
        str | None,
        _PROXY_URL,
        "Proxy for connections to public addresses. SMTP, IMAP and internal addresses do not use "
        "it; e-mail that is sent through Microsoft Graph does.",
    ] = None
    send_host_names: Annotated[
        bool,
        "Ask the proxy for host names instead of checked IP addresses, also if the node cannot"
        " resolve them. The proxy itself must then refuse internal addresses.",
    ] = False
    backups: Annotated[bool, "Use the proxy for backups to a public S3 server too."] = False


class Webhook(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A URL that receives conversation events; see docs/developers/webhooks.md."""

    url: Annotated[
        str,
        HTTP_URL,
        EDITABLE,
        "URL that each event is posted to.",
        Meta(examples=["https://shop.example.com/chat-events"]),
    ]
    secret_file: Annotated[
        str,
        FILE,
        "File containing the secret that signs the events, at least 32 bytes long. The path is"
        " relative to nodes.yaml.",
        Meta(examples=["webhook.secret"]),
    ]
    events: Annotated[
        list[Annotated[str, WEBHOOK_EVENT]],
        EDITABLE,
        "Events to send. message: any message; opened: a conversation was started or reopened;"
        " waiting: a customer started to wait for an answer; done: a conversation was marked as"
        " done; rated: a customer rated a conversation; edited: a message was edited or withdrawn;"
        " delivery: an answer was e-mailed, or an attempt failed; customer: an agent edited the"
        " customer's name or e-mail address; case: the labels, the assignee, the team or the"
        " urgency changed.",
    ] = msgspec.field(default_factory=lambda: list(DEFAULT_WEBHOOK_KINDS))
    internal: Annotated[
        bool,
        "Allow http://, and hosts on this machine or in a private network. Otherwise such addresses"
        " are rejected, even if the host name resolves to one only at connection time.",
    ] = False
    paused: Annotated[bool, EDITABLE, "Suspend deliveries to this webhook."] = False
    teams: Annotated[
        list[Annotated[str, SLUG]],
        EDITABLE,
        "Send events only for conversations of these teams. If empty, all events are sent.",
    ] = []


class Mail(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """E-mail notifications of replies that customers have not read; see docs/owners/mail.md."""

    server: Annotated[
        str | None,
        HOST_PORT,
        EDITABLE,
        "SMTP server that sends the mail. Defaults to that of the first mailbox; without one, no"
        " mail is sent.",
    ] = None
    security: Annotated[
        Literal["starttls", "tls", "none"],
        EDITABLE,
        "Usually 'tls' for port 465 and 'starttls' for port 587. 'none' is allowed only for a"
        " server on this machine.",
    ] = "starttls"
    user: Annotated[
        str | None, TEXT, EDITABLE, "User name, if the server requires authentication."
    ] = None
    password_file: Annotated[
        str | None,
        FILE,
        "File containing the password. The path is relative to nodes.yaml.",
    ] = None
    sender: Annotated[
        str | None, EMAIL, EDITABLE, "Sender address, such as chat@shop.example.com."
    ] = None
    name: Annotated[str | None, TITLE, EDITABLE, "Sender name, for sites without a look.name."] = (
        None
    )
    colour: Annotated[
        str | None, COLOUR, EDITABLE, "Accent colour for e-mails, for sites without a look.colour."
    ] = None
    after_s: Annotated[
        float, Meta(ge=1, le=86_400), EDITABLE, "Seconds before an unread reply is sent by e-mail."
    ] = 600
    url: Annotated[
        str | None,
        ORIGIN,
        EDITABLE,
        "Base URL for links in e-mails and alerts. Defaults to the sending node's url.",
    ] = None
    internal: Annotated[
        bool,
        "Allow admins to enter a server on this machine or in a private network in the browser,"
        " also for a mailbox. A server in nodes.yaml does not need this.",
    ] = False
    oauth_url: Annotated[
        str, ORIGIN, "Microsoft's sign-in service, for mailboxes with a client_id."
    ] = "https://login.microsoftonline.com"
    graph_url: Annotated[
        str, ORIGIN, "Microsoft Graph, for mailboxes whose smtp_server is graph.microsoft.com:443."
    ] = "https://graph.microsoft.com"
