"""The ``limits`` section of nodes.yaml; see `schema`."""

from typing import Annotated, Any

import msgspec
from msgspec import Meta

from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES

MAX_FILE_BYTES = 100 * 1024 * 1024  # upper bound for the file_bytes key
DEFAULT_FILE_BYTES = 10 * 1024 * 1024
DEFAULT_MAIL_FILE_BYTES = 25 * 1024 * 1024
DEFAULT_CONVERSATION_BYTES = 100 * 1024 * 1024
_MILLION = 1_000_000
_PETABYTE = 10**15

_Count = Annotated[int, Meta(ge=1, le=_MILLION)]
_Quota = Annotated[int, Meta(ge=1, le=_PETABYTE)]
_Rate = Annotated[float, Meta(ge=0.1, le=_MILLION)]
_Seconds = Annotated[float, Meta(ge=0.1, le=3600)]

_MessagesPerS = Annotated[
    _Rate,
    "Average number of events, including messages, that a session may send per second. Every 8"
    " KiB of payload counts as an additional event. Excess events are rejected with rate_limited"
    " for at least a second. Once the rejected events reach ten times the burst size, the session"
    " is closed with code 4005.",
]
_MessageBurst = Annotated[_Count, "Maximum burst of events that a session may send after a pause."]
_ConnectionsPerUser = Annotated[
    int,
    Meta(ge=2, le=_MILLION),
    "Maximum open WebSockets per user on a node; each page uses one. The minimum is 2, because a"
    " page may reconnect before its previous connection has closed.",
]
_ScheduledMessages = Annotated[
    int,
    Meta(ge=0, le=_MILLION),
    "Maximum pending messages per user: scheduled messages, and those that an API client has"
    " stored but not yet released for delivery. E-mails that only wait for Undo do not count.",
]


class CustomerLimits(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Limits for each customer."""

    messages_per_s: _MessagesPerS = 20
    message_burst: _MessageBurst = 60
    connections_per_user: _ConnectionsPerUser = 20
    scheduled_messages: _ScheduledMessages = 20


class AgentLimits(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Limits for each agent or admin. In open mode, all agents count as one user."""

    messages_per_s: _MessagesPerS = 100
    message_burst: _MessageBurst = 300
    connections_per_user: _ConnectionsPerUser = 100
    scheduled_messages: _ScheduledMessages = 1000


class Limits(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Client limits, enforced separately by each node.

    All clients behind one IP address, such as an office behind a router, share the per-address
    limits. IPv6 addresses are grouped by /64 prefix, the usual allocation for one subscriber.
    """

    customer: CustomerLimits = CustomerLimits()
    agent: AgentLimits = AgentLimits()
    message_bytes: Annotated[
        int,
        Meta(ge=1, le=MAX_MESSAGE_BYTES),
        "Maximum size of a message text, in bytes of UTF-8. Longer messages are rejected.",
    ] = MAX_MESSAGE_BYTES
    file_bytes: Annotated[
        int,
        Meta(ge=1, le=MAX_FILE_BYTES),
        "Maximum size of an uploaded file, in bytes. Larger ones are rejected as too large.",
    ] = DEFAULT_FILE_BYTES
    mail_file_bytes: Annotated[
        Annotated[int, Meta(ge=1, le=MAX_FILE_BYTES)] | None,
        "Replaces `file_bytes` for files from e-mail, agents and imports. If unset, 25 MiB, or"
        " `file_bytes` if you have set that.",
    ] = None
    file_bytes_per_conversation: Annotated[
        _Quota | None,
        "Maximum total size in bytes of all files in a conversation. Each file counts"
        " as at least 4 KiB. Further files are rejected until some are purged or erased."
        " If unset, 100 MiB for a chat, and only weekly limits for e-mail and messengers.",
    ] = None
    sender_bytes_per_week: Annotated[
        _Quota | None,
        "Bytes that one sender may store by e-mail or messenger within 7 days. Further files are"
        " replaced by their names. If unset, 200 MiB, or twice `file_bytes_per_conversation` if"
        " that is more.",
    ] = None
    free_disk_bytes: Annotated[
        int,
        Meta(ge=0, le=_PETABYTE),
        "Disk space, in bytes, that uploads must leave free so that an SQLite database can still"
        " store messages. E-mail and files from messengers wait while less is free."
        " Visitors whom no agent has answered must leave twice as much, but at most 512 MiB more."
        " With a database server, it only sets when a node warns about its machine's disk.",
    ] = 512 * 1024 * 1024
    files_per_min: Annotated[
        _Rate,
        "Uploads per user per minute; also the burst size. Excess uploads get status 429.",
    ] = 20
    files_per_address_per_min: Annotated[
        _Rate, "Uploads per IP address per minute, across all users."
    ] = 60
    upload_timeout_s: Annotated[
        _Seconds, "Time limit for an upload, in seconds. Slower ones get status 408."
    ] = 300
    connections_per_address: Annotated[
        _Count,
        "Maximum open connections per IP address on a node; excess connections are closed"
        " immediately. An open page uses one, plus up to six more for a minute after loading."
        " Connections from a trusted proxy are exempt, but proxied WebSockets count against the"
        " client address that the proxy reports.",
    ] = 1000
    half_open_per_address: Annotated[
        _Count,
        "Maximum half-open connections per IP address: those that have not yet sent their first"
        " request headers. A stalled TLS handshake uses more memory than an active connection.",
    ] = 100
    half_open: Annotated[
        _Count,
        "Maximum half-open connections in total. At the limit, a new connection either waits or"
        " evicts an older one from the address that holds the most, so that no client can lock out"
        " the others. A stalled TLS handshake can use 160 KiB.",
    ] = 200
    handshakes_per_s: Annotated[
        float,
        Meta(ge=1, le=_MILLION),
        "New WebSockets per second on a node; also the burst size. Excess handshakes get status"
        " 503, and clients retry shortly afterwards.",
    ] = 500
    handshakes_per_address_per_s: Annotated[
        _Rate,
        "New WebSockets per IP address per second, with bursts of up to four times this value."
        " Prevents one client from exhausting the node's limit. Excess handshakes get status 429.",
    ] = 50
    tls_connections_per_address_per_s: Annotated[
        _Rate,
        "New TLS connections per IP address per second on a node, with bursts of up to four times"
        " this value. Excess connections are closed immediately, because each handshake costs a"
        " few milliseconds of CPU time.",
    ] = 100
    requests_per_address_per_s: Annotated[
        _Rate,
        "REST requests per IP address per second on a node; also the burst size. Above this rate,"
        " responses are delayed, except for agents. In a burst of more than ten times this value,"
        " requests get status 429, and pages retry shortly afterwards. Monitoring requests from"
        " the addresses in the operators key are exempt.",
    ] = 100
    pages_per_address_per_s: Annotated[
        _Rate,
        "Like requests_per_address_per_s, but for pages and static files. A first visit loads"
        " about ten files; later visits load only the page.",
    ] = 100
    identities_per_address_per_min: Annotated[
        _Rate,
        "New visitors per IP address per minute on a node; also the burst size. The same rate"
        " applies to renewing a visitor's identity, and to name changes. Excess requests get"
        " status 429.",
    ] = 60
    header_timeout_s: Annotated[
        _Seconds,
        "Time limit for the TLS handshake and the headers of the first request on a connection, in"
        " seconds. Slower connections are closed. A trusted proxy's connection counts as idle until"
        " the first byte of that request.",
    ] = 10
    idle_timeout_s: Annotated[
        _Seconds,
        "Seconds to wait for the next request's headers before closing an idle connection. A"
        " proxy should use a shorter idle timeout.",
    ] = 75
    body_timeout_s: Annotated[
        _Seconds,
        "Time limit for receiving a request body, in seconds. Slower requests get status 408.",
    ] = 20
    answer_timeout_s: Annotated[
        _Seconds,
        "Time limit for a client to receive a response, in seconds; then the connection is closed."
        " WebSockets have their own limits.",
    ] = 120


def get_mail_file_limit(limits: Limits) -> int:
    """Return the maximum size of a file from e-mail, an agent or an import."""
    is_chosen = limits.file_bytes != DEFAULT_FILE_BYTES
    return limits.mail_file_bytes or (limits.file_bytes if is_chosen else DEFAULT_MAIL_FILE_BYTES)


def with_implied_mail_file_limit(limits: dict[str, Any]) -> dict[str, Any]:
    """Record that an operator has chosen the default of file_bytes, which the value cannot show."""
    is_chosen = limits.get("file_bytes") == DEFAULT_FILE_BYTES
    return {"mail_file_bytes": DEFAULT_FILE_BYTES} | limits if is_chosen else limits
