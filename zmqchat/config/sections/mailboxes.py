"""The ``mailboxes`` section of nodes.yaml; see `schema`."""

import datetime
import re
from collections.abc import Iterator
from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from zmqchat.config.formats import (
    EMAIL,
    FILE,
    HOST_PORT,
    IDENTIFIER,
    SLUG,
    ValueFormat,
    parse_address,
)
from zmqchat.config.key_specs import EDITABLE

MAX_MAILBOXES = 50  # each has a thread and a connection
MAX_ID_CHARS = 24  # `MailboxConfig.channel` must fit the receiver column of the event queue
MAX_LINE_CHARS = 255
MAX_ALIASES = 20
MAX_SIGNATURE_CHARS = 2000
CHANNEL_PREFIX = "mailbox-"
GRAPH_HOST = "graph.microsoft.com"


def _is_date(text: str) -> bool:
    try:
        return datetime.date.fromisoformat(text).isoformat() == text and "1970" < text < "3000"
    except ValueError:
        return False


def _lower(text: str) -> str:
    return text.strip().lower()


MAILBOX_ID = ValueFormat(
    f"1 to {MAX_ID_CHARS} lower-case letters, digits or dashes, starting with a letter or digit",
    lambda text: len(text) <= MAX_ID_CHARS and SLUG.is_valid(text),
)
IMAP_SERVER = HOST_PORT._replace(expected="host:port, such as imap.example.com:993")
_ADDRESS = EMAIL._replace(normalize=_lower)
_DATE = ValueFormat("a date such as 2026-12-01", _is_date)
_LINE = ValueFormat(
    f"1 to {MAX_LINE_CHARS} characters, without control characters",
    lambda text: 1 <= len(text) <= MAX_LINE_CHARS and text.isprintable(),
)
_SIGNATURE = ValueFormat(
    f"at most {MAX_SIGNATURE_CHARS} characters, without control characters",
    lambda text: len(text) <= MAX_SIGNATURE_CHARS and not re.search(r"[\0-\b\v-\x1f]", text),
    normalize=lambda text: "\n".join(text.strip().splitlines()),
)
_TENANT = ValueFormat(
    "a directory (tenant) ID, a domain name, organizations, consumers or common",
    lambda text: re.fullmatch(r"[a-z0-9][a-z0-9.-]{0,252}", text) is not None,
    normalize=_lower,
)


class MailboxConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An e-mail address whose mail arrives in the inbox; see docs/owners/mailboxes.md."""

    id: Annotated[
        str,
        MAILBOX_ID,
        "Permanent identifier of the mailbox. Its conversations refer to it.",
        Meta(examples=["support"]),
    ]
    address: Annotated[
        str,
        _ADDRESS,
        EDITABLE,
        "Address that customers write to, and that answers are sent from.",
        Meta(examples=["support@shop.example.com"]),
    ]
    provider: Annotated[
        Literal["gmail", "microsoft", "fastmail", "qq", "netease", "other", "forwarding"],
        EDITABLE,
        "Selects the instructions in the settings. It does not set the servers.",
    ] = "other"
    imap_server: Annotated[
        str | None,
        IMAP_SERVER,
        EDITABLE,
        "IMAP server that is read. Without it, mail arrives only through the REST API.",
    ] = None
    imap_security: Annotated[
        Literal["tls", "starttls", "none"],
        EDITABLE,
        "Usually 'tls' for port 993 and 'starttls' for port 143. 'none' is allowed only for a"
        " server on this machine.",
    ] = "tls"
    smtp_server: Annotated[
        str | None,
        HOST_PORT,
        EDITABLE,
        "SMTP server that sends the answers. Defaults to mail.server. With a client_id,"
        " graph.microsoft.com:443 sends through Microsoft Graph instead.",
    ] = None
    smtp_security: Annotated[
        Literal["starttls", "tls", "none"], EDITABLE, "Like mail.security, for smtp_server."
    ] = "starttls"
    user: Annotated[
        str | None, _LINE, EDITABLE, "User name for both servers. Defaults to the address."
    ] = None
    password_file: Annotated[
        str | None,
        FILE,
        "File containing the password for both servers. The path is relative to nodes.yaml.",
    ] = None
    client_id: Annotated[
        str | None,
        IDENTIFIER,
        EDITABLE,
        "Application (client) ID at Microsoft. If it is set, an admin signs in to the mailbox in"
        " the settings, with OAuth instead of a password.",
    ] = None
    tenant: Annotated[
        str | None, _TENANT, EDITABLE, "Directory of that application. Defaults to organizations."
    ] = None
    folder: Annotated[str, _LINE, EDITABLE, "IMAP folder that is read."] = "INBOX"
    site: Annotated[str | None, IDENTIFIER, EDITABLE, "Site of its conversations."] = None
    team: Annotated[str | None, SLUG, EDITABLE, "Team that gets its new conversations."] = None
    since: Annotated[
        str | None,
        _DATE,
        EDITABLE,
        "Also read the mail that arrived from this day on. Otherwise only new mail is read.",
    ] = None
    enabled: Annotated[bool, EDITABLE, "Receive and send mail through this mailbox."] = True
    plus_addressing: Annotated[
        bool, EDITABLE, "The mailbox also receives mail to name+anything@domain."
    ] = False
    trusted_server: Annotated[
        str | None,
        _LINE._replace(normalize=_lower),
        EDITABLE,
        "Name of the server whose topmost Authentication-Results header verifies senders, or"
        " 'microsoft', or 'messagingengine.com' for Fastmail. Without it, and at QQ and NetEase, no"
        " sender counts as verified.",
    ] = None
    conversation_per: Annotated[
        Literal["sender", "thread"],
        EDITABLE,
        "'thread' gives each matter its own conversation. With 'sender', all mail of an address"
        " shares one. A change splits no stored conversation.",
    ] = "thread"
    aliases: Annotated[
        list[Annotated[str, _ADDRESS]],
        EDITABLE,
        "Your other addresses whose mail arrives in this mailbox. Answers leave from the one"
        " that the customer wrote to.",
    ] = []
    away_reply: Annotated[
        bool, EDITABLE, "Outside the opening hours, reply once with the next opening."
    ] = False
    signature: Annotated[
        str | None,
        _SIGNATURE,
        EDITABLE,
        "Text below each answer; {agent} becomes its author's name. Defaults to the names of the"
        " author and the shop.",
    ] = None
    sent_folder: Annotated[
        bool,
        EDITABLE,
        "Copy answers to the Sent folder, and show the answers that mail programs file there."
        " It needs imap_server.",
    ] = False
    ask_for_rating: Annotated[
        bool,
        EDITABLE,
        "Add thumbs for a rating to an answer that closes its conversation, unless it has Cc or"
        " Bcc.",
    ] = False

    @property
    def channel(self) -> str:
        """The id of its channel, which is also its receiver in the event queue."""
        return CHANNEL_PREFIX + self.id

    @property
    def login(self) -> str:
        return self.user or self.address

    @property
    def uses_oauth(self) -> bool:
        return self.client_id is not None

    @property
    def uses_graph(self) -> bool:
        return self.uses_oauth and (self.smtp_server or "").lower().startswith(f"{GRAPH_HOST}:")

    @property
    def is_personal(self) -> bool:
        """Whether it belongs to a personal Microsoft account, which has no shared mailboxes."""
        return self.tenant == "consumers"

    @property
    def secret_recipients(self) -> str:
        """Names everything that its secret is sent to. A corrected port keeps the secret."""
        servers = (self.imap_server, self.smtp_server)
        hosts = [(server or "").rpartition(":")[0] for server in servers]
        return " ".join([*hosts, self.client_id or ""])

    def choose_sender(self, alias: str) -> str:
        """Return the alias, or the mailbox's address if it has no such alias."""
        return alias if alias in self.aliases else self.address

    def violations(self) -> Iterator[tuple[str, str, str]]:
        """Yield the key, reason and text of each invalid combination of values."""
        for key, security, server in (
            ("imap_security", self.imap_security, self.imap_server),
            ("smtp_security", self.smtp_security, self.smtp_server),
        ):
            address = parse_address(server or "")
            if security == "none" and address is not None and not address.is_loopback:
                yield key, "encryption_required", "must be starttls or tls for a remote server"
        if len(self.aliases) > MAX_ALIASES:
            yield "aliases", "invalid", f"expected at most {MAX_ALIASES} addresses"
        if self.uses_oauth and self.password_file is not None:
            yield "client_id", "invalid", "cannot be combined with password_file"
