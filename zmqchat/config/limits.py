"""The ``limits`` section of nodes.yaml; see `schema`."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta

from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES

MAX_FILE_BYTES = 100 * 1024 * 1024  # the largest value that databases must store
_MILLION = 1_000_000
_PETABYTE = 10**15

_Number = Annotated[int, Meta(ge=1, le=_MILLION)]
_Rate = Annotated[float, Meta(ge=0.1, le=_MILLION)]
_Seconds = Annotated[float, Meta(ge=0.1, le=3600)]

_MessagesPerS = Annotated[
    _Rate,
    "Events per second that a session may send on average, messages and all others. Each 8 KiB"
    " of an event count as another event. Excess events get the error rate_limited, for at least a"
    " second. A session that continues until ten times its burst was rejected is closed with 4005.",
]
_MessageBurst = Annotated[_Number, "Events that a session may send at once after a pause."]
_ConnectionsPerUser = Annotated[
    int,
    Meta(ge=2, le=_MILLION),
    "Open WebSockets per user on a node; a page has one. At least 2, since a page may reconnect"
    " before its previous connection has ended.",
]
_ScheduledMessages = Annotated[
    int,
    Meta(ge=0, le=_MILLION),
    "Pending messages per user, scheduled for a time or held until their release.",
]


class CustomerLimits(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Limits for each customer."""

    messages_per_s: _MessagesPerS = 20
    message_burst: _MessageBurst = 60
    connections_per_user: _ConnectionsPerUser = 20
    scheduled_messages: _ScheduledMessages = 20


class AgentLimits(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Limits for each agent or admin. With auth.mode open, all desks are one user."""

    messages_per_s: _MessagesPerS = 100
    message_burst: _MessageBurst = 300
    connections_per_user: _ConnectionsPerUser = 100
    scheduled_messages: _ScheduledMessages = 1000


class Limits(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Limits for clients, which each node counts for itself.

    All clients behind one address, such as an office behind a router, share the limits of the
    address. IPv6 addresses are grouped by /64 prefix, which a provider gives to one customer.
    """

    customer: CustomerLimits = CustomerLimits()
    agent: AgentLimits = AgentLimits()
    message_bytes: Annotated[
        int,
        Meta(ge=1, le=MAX_MESSAGE_BYTES),
        "Maximum size of a message text, in bytes of UTF-8. Longer ones are rejected as too large.",
    ] = MAX_MESSAGE_BYTES
    file_bytes: Annotated[
        int,
        Meta(ge=1, le=MAX_FILE_BYTES),
        "Maximum size of an uploaded file, in bytes. Larger ones are rejected as too large.",
    ] = 10 * 1024 * 1024
    file_bytes_per_conversation: Annotated[
        int,
        Meta(ge=1, le=_PETABYTE),
        "Maximum total size of the files in a conversation, in bytes, from all users. A file counts"
        " as at least 4 KiB. Further files are rejected until some are purged or erased.",
    ] = 100 * 1024 * 1024
    free_disk_bytes: Annotated[
        int,
        Meta(ge=0, le=_PETABYTE),
        "Free space that files must leave on the disk of an SQLite database, in bytes, so that"
        " messages can still be stored. On a database server, monitor the disk yourself.",
    ] = 512 * 1024 * 1024
    files_per_min: Annotated[
        _Rate,
        "Uploads per minute and user, and as many at once. Further ones get status 429.",
    ] = 20
    files_per_address_per_min: Annotated[
        _Rate, "Uploads per minute and address, of all its users."
    ] = 60
    upload_timeout_s: Annotated[
        _Seconds, "Time limit for an upload, in seconds. Slower ones get status 408."
    ] = 300
    connections_per_address: Annotated[
        _Number,
        "Open connections per address on a node; further ones are closed immediately. An open page"
        " has one, and up to six more for a minute after loading. Connections of a trusted proxy"
        " are not counted, but their WebSockets are, by the client addresses that the proxy"
        " reports.",
    ] = 1000
    half_open_per_address: Annotated[
        _Number,
        "Connections per address that have not sent the headers of their first request yet. A"
        " stalled TLS handshake takes more memory than an active connection.",
    ] = 100
    half_open: Annotated[
        _Number,
        "The same for all addresses together. Above that, a new connection replaces an older one of"
        " the address with the most, so that no client can lock out others, or waits until others"
        " proceed. A stalled TLS handshake can take 160 KiB.",
    ] = 200
    handshakes_per_s: Annotated[
        float,
        Meta(ge=1, le=_MILLION),
        "New WebSockets per second on a node, and as many at once. Further ones get status 503, and"
        " clients retry a little later.",
    ] = 500
    handshakes_per_address_per_s: Annotated[
        _Rate,
        "New WebSockets per second and address, and four times as many at once, so that no client"
        " can use up the limit of the node. Further ones get status 429.",
    ] = 50
    tls_connections_per_address_per_s: Annotated[
        _Rate,
        "New connections per second and address on a node with tls, and four times as many at once."
        " Further ones are closed immediately, since each handshake takes some ms of CPU time.",
    ] = 100
    requests_per_address_per_s: Annotated[
        _Rate,
        "REST requests per second and address on a node, and as many at once. Above that, answers"
        " are delayed, except for agents. Above ten times as many at once, requests get status 429,"
        " and pages retry a little later. Monitoring requests of operators do not count.",
    ] = 100
    pages_per_address_per_s: Annotated[
        _Rate,
        "The same for pages and their files. The first visit to a page loads about ten files, later"
        " ones only the page.",
    ] = 100
    identities_per_address_per_min: Annotated[
        _Rate,
        "New visitors per minute and address on a node, and as many at once. A visitor can be"
        " renewed and renamed as often. Further requests get status 429.",
    ] = 60
    header_timeout_s: Annotated[
        _Seconds,
        "Time limit for the TLS handshake and the headers of the first request on a connection, in"
        " seconds. Slower connections are closed.",
    ] = 10
    idle_timeout_s: Annotated[
        _Seconds,
        "Time limit for the headers of the next request on a connection, in seconds; then it is"
        " closed. A proxy should close idle connections earlier.",
    ] = 75
    body_timeout_s: Annotated[
        _Seconds,
        "Time limit for the body of a request, in seconds. Slower ones get status 408.",
    ] = 20
    answer_timeout_s: Annotated[
        _Seconds,
        "Time limit for a client to receive a response, in seconds; then the connection is closed."
        " WebSockets have their own limits.",
    ] = 120
