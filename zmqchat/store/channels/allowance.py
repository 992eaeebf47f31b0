"""Whether a channel lets the shop answer a customer: reply windows, quotas and blocks."""

from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

from peewee import SQL, Case, fn

from zmqchat.protocol.channels import Capabilities, ReplyRoute, ReplyWindow, uses_messenger
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.delivery import FailureReason
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.channels import addresses, routes
from zmqchat.store.channels.addresses import ChannelAddress
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable

RESERVED_FOR_AGENTS = 1  # of a quota; automatic messages cannot use it
ENDING_SOON_MS = 2 * 3_600_000
MAX_WINDOWS = 500


class Allowance(NamedTuple):
    """What can be sent until the customer writes again."""

    window_ends_at: int | None = None  # None without a window
    left: int | None = None  # messages; None without a quota
    reason: FailureReason | None = None  # why nothing can be sent


def get_allowance(
    capabilities: Capabilities, address: ChannelAddress, at_ms: int, *, is_automatic: bool = False
) -> Allowance:
    ends_at = left = reason = None
    if capabilities.window_s:
        ends_at = address.last_received_at + capabilities.window_s * 1000
    if capabilities.quota:
        reserved = RESERVED_FOR_AGENTS if is_automatic else 0
        left = max(0, capabilities.quota - address.sent_count - reserved)
    if address.is_blocked:
        reason = FailureReason.BLOCKED
    elif ends_at is not None and at_ms >= ends_at:
        reason = FailureReason.WINDOW_CLOSED
    elif is_automatic and not capabilities.automatic:
        reason = FailureReason.AUTOMATIC_OFF
    elif left == 0:
        reason = FailureReason.QUOTA_USED
    return Allowance(ends_at, left, reason)


def find_mail_obstacle(
    database: Database, customer: str, route: ReplyRoute, *, by_bot: bool
) -> FailureReason | None:
    """Return why a mail gets no automatic reply.

    A bot may answer the person behind a form. Outside of threads, only a clear sign stops it.
    """
    if not route.to:
        return FailureReason.NO_RECIPIENT
    if not route.is_automated:
        return None
    address = addresses.find_by_customer(database, customer)
    takes_bots = bool(address.via) if address and address.thread else not route.stops_bots
    return None if by_bot and takes_bots else FailureReason.AUTOMATIC_OFF


def find_bot_obstacle(
    database: Database, messengers: Mapping[str, Capabilities], customer: str, now_ms: int
) -> FailureReason | None:
    """Return why a customer cannot get a bot's message."""
    if not get_customer_channel(customer):
        return None
    if not uses_messenger(customer):
        current = routes.find_current(database, customer)
        return current and find_mail_obstacle(database, customer, current.route, by_bot=True)
    address = addresses.find_by_customer(database, customer)
    if address is None or address.channel not in messengers:
        return None
    return get_allowance(messengers[address.channel], address, now_ms, is_automatic=True).reason


def refuses_bots(database: Database, customer: str, per_sender: Collection[str]) -> bool:
    """Whether an obstacle refuses a bot's message. Bots that know no threads expect no refusal.

    ``per_sender`` names the mailboxes without threads. It is needed because a mail without an
    address always starts a thread.
    """
    address = addresses.find_by_customer(database, customer)
    if address is None or uses_messenger(customer):
        return True
    return bool(address.thread) and address.channel not in per_sender


def has_bot_obstacle(messengers: Mapping[str, Capabilities], now_ms: int) -> Any:
    """Match the rows of `ConversationTable` whose customer cannot get a reminder."""
    table = ChannelAddressTable
    matches: Any = table.address == ""
    for channel, capabilities in messengers.items():
        is_barred: Any = table.is_blocked if capabilities.automatic else SQL("1 = 1")
        if window_s := capabilities.window_s:
            is_barred |= table.last_received_at <= now_ms - window_s * 1000
        if quota := capabilities.quota:
            is_barred |= table.sent_count >= quota - RESERVED_FOR_AGENTS
        matches |= (table.channel == channel) & is_barred
    own = table.select(table.customer).where(table.customer == ConversationTable.customer)
    return fn.EXISTS(own.where(matches)) | routes.has_automated_route()


def list_ending_windows(
    database: Database, messengers: Mapping[str, Capabilities], viewer: Viewer, now_ms: int
) -> list[ReplyWindow]:
    """List the windows of waiting customers that end soon or have ended, the last end first."""
    lengths = [(key, one.window_s * 1000) for key, one in messengers.items() if one.window_s]
    if not lengths:
        return []
    table, address = ConversationTable, ChannelAddressTable
    ends_at = address.last_received_at + Case(address.channel, lengths)
    query = (
        table.select(table.customer, ends_at)
        .join(address, on=address.customer == table.customer)
        .where(table.waiting_since >= 0, ends_at < now_ms + ENDING_SOON_MS, visible(viewer))
    )
    rows = fetch_rows(database, query.order_by(ends_at.desc()).limit(MAX_WINDOWS))
    return [ReplyWindow(customer, iso_time(at_ms)) for customer, at_ms in rows]
