"""Decides who of the selected customers gets a notice, and how it reaches them."""

import enum
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.features.customer_records import queries as records
from zmqchat.features.persons import graph
from zmqchat.features.privacy import ownership
from zmqchat.outbound.outbound import Outbound
from zmqchat.protocol.cases import ClosingReason, ReferenceReason
from zmqchat.protocol.channels import ChannelOutlook, ChannelStatus, uses_messenger
from zmqchat.protocol.delivery import FailureReason, MailStatus
from zmqchat.protocol.names import is_site_user
from zmqchat.protocol.search_text import fold
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries, cases, references, topics
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.db.paging import batched
from zmqchat.store.db.visibility import Viewer, may_see
from zmqchat.store.messages import conversations, customer_profile
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows


class Reach(enum.StrEnum):
    """How a notice reaches a customer."""

    EMAIL = "email"  # in a chat, only if it stays unread
    MESSENGER = "messenger"
    CHAT = "chat"  # a customer who has left reads it only by returning


class SkipReason(enum.StrEnum):
    """Why a conversation gets no notice."""

    NOT_FOUND = "not_found"
    BLOCKED = "blocked"  # by the team, or the customer has blocked the shop
    SPAM = "spam"
    DUPLICATE = "duplicate"
    FORWARD = "forward"  # its recipient is no customer
    SAME_PERSON = "same_person"
    UNSUBSCRIBED = "unsubscribed"  # and the customer has no chat
    MISSING_VALUE = "missing_value"
    NO_RECIPIENT = "no_recipient"
    CHANNEL_OFF = "channel_off"
    WINDOW_CLOSED = "window_closed"
    QUOTA_USED = "quota_used"


class NoticeRecipient(msgspec.Struct, frozen=True, rename="camel"):
    """A selected conversation. It has either `reach` or `skipped`."""

    conversation: str  # for a site user's imported history, her own
    display_name: str = ""
    addresses: tuple[str, ...] = ()  # on its channel; `displayName` may only repeat one
    values: dict[str, str] = {}  # of the blanks
    reach: Reach | None = None
    skipped: SkipReason | None = None


class Notice(NamedTuple):
    """Identifies a notice. All its messages have the same client id."""

    viewer: Viewer
    author: str
    client_id: str
    blanks: Sequence[str] = ()


class Candidate(NamedTuple):
    """A conversation, before the others of its person are skipped."""

    recipient: NoticeRecipient
    same_person: Collection[str] = ()  # all proven conversations, including this one
    notified: Collection[str] = ()  # those of them that already have the notice


_CLOSINGS: Mapping[str | None, SkipReason] = {
    ClosingReason.SPAM: SkipReason.SPAM,
    ClosingReason.DUPLICATE: SkipReason.DUPLICATE,
}
OBSTACLES: Mapping[FailureReason | None, SkipReason] = {
    FailureReason.BLOCKED: SkipReason.BLOCKED,
    FailureReason.NO_RECIPIENT: SkipReason.NO_RECIPIENT,
    FailureReason.AUTOMATIC_OFF: SkipReason.CHANNEL_OFF,  # only for bots
    FailureReason.WINDOW_CLOSED: SkipReason.WINDOW_CLOSED,
    FailureReason.QUOTA_USED: SkipReason.QUOTA_USED,
}


def read_candidate(database: Database, outbound: Outbound, notice: Notice, name: str) -> Candidate:
    if (row := _find_target(database, notice.viewer, name)) is None:
        return Candidate(NoticeRecipient(name, skipped=SkipReason.NOT_FOUND))
    name = row.customer
    owners = (name, *ownership.find(database, [name]).proven)
    same_person = {one for owner in owners for one in contacts.list_all(database, owner)}
    notified = list_notified(database, notice, same_person)
    channel = outbound.channels.read_outlook(database, name, ())
    values = _read_values(database, name, notice.blanks)
    skipped = find_case_obstacle(database, row) or _find_channel_obstacle(database, channel)
    if skipped is None and any(_is_blocked(database, owner) for owner in owners[1:]):
        skipped = SkipReason.BLOCKED
    if skipped is None and len(values) < len(set(notice.blanks)):
        skipped = SkipReason.MISSING_VALUE
    if name in notified:  # the request is repeated, and this notice may have used up a quota
        skipped = None
    recipient = NoticeRecipient(
        name,
        accounts.display_names(database, [name]).get(name, name),
        tuple(filter(None, (channel.to, channel.handle))) if channel else (),
        values,
        None if skipped else _find_reach(database, outbound, name, channel),
        skipped,
    )
    return Candidate(recipient, same_person, notified)


def _find_target(database: Database, viewer: Viewer, name: str) -> ConversationTable | None:
    """An imported history stands for its user's own conversation: she cannot open the history."""
    row = topics.find_conversation(database, name)
    if row is None or not row.last_seq or not may_see(viewer, row.team, row.assignee):
        return None
    users = () if is_site_user(name) else sorted(graph.find_proven(database, name))
    own = (user for user in users if is_site_user(user) and conversations.last_seq(database, user))
    return next((_find_target(database, viewer, user) for user in own), row)


def choose(candidates: Sequence[Candidate]) -> list[NoticeRecipient]:
    """Leave one conversation per person: the first, unless another one reaches her better."""
    result = [one.recipient for one in candidates]
    taken = {name for one in candidates for name in one.notified}
    covered = {name for one in candidates if one.notified for name in one.same_person}
    chosen: set[str] = set()
    for index in sorted(range(len(result)), key=lambda index: result[index].reach is Reach.CHAT):
        recipient, same_person, notified = candidates[index]
        if recipient.skipped:
            continue
        name = recipient.conversation
        is_free = name not in covered and taken.isdisjoint(same_person)
        if is_free or (name in notified and name not in chosen):
            chosen.add(name)
            taken.add(name)
            covered.update(same_person)
        else:
            result[index] = replace(recipient, reach=None, skipped=SkipReason.SAME_PERSON)
    return result


def list_notified(database: Database, notice: Notice, names: Collection[str]) -> dict[str, int]:
    """Return the seq of the notice in those conversations that have it."""
    message = MessageTable
    query = message.select(ConversationTable.customer, message.seq).join(ConversationTable)
    query = query.where(
        message.client_id == notice.client_id,
        message.author == notice.author,
        message.is_agent_notice,
    )
    return {
        name: seq
        for batch in batched(names)
        for name, seq in fetch_rows(database, query.where(ConversationTable.customer.in_(batch)))
    }


def _is_blocked(database: Database, name: str) -> bool:
    account = accounts.find(database, name)
    return account is not None and account.disabled


def find_case_obstacle(database: Database, row: ConversationTable) -> SkipReason | None:
    name = row.customer
    closing = cases.find_rating_or_closing(database, name) if row.is_done else None
    if closing and closing.reason in _CLOSINGS:
        return _CLOSINGS[closing.reason]
    if _is_blocked(database, name):
        return SkipReason.BLOCKED
    is_forward = references.has_reason(ReferenceReason.FORWARDED_FROM)
    return SkipReason.FORWARD if case_entries.read_entries(database, name, is_forward, 1) else None


def _find_channel_obstacle(database: Database, channel: ChannelOutlook | None) -> SkipReason | None:
    if channel is None or channel.can_use_chat:
        return None
    if channel.status is ChannelStatus.OFF:
        return SkipReason.CHANNEL_OFF
    if reason := OBSTACLES.get(channel.obstacle):
        return reason
    return SkipReason.UNSUBSCRIBED if is_unsubscribed(database, channel.to) else None


def is_unsubscribed(database: Database, address: str) -> bool:
    name_hash = ErasedNames.read(database).hash_name
    return customer_profile.is_address_unsubscribed(database, name_hash, address)


def _find_reach(
    database: Database, outbound: Outbound, name: str, channel: ChannelOutlook | None
) -> Reach:
    if uses_messenger(name):
        return Reach.MESSENGER
    if channel and channel.active and not is_unsubscribed(database, channel.to):
        return Reach.CHAT if channel.status is ChannelStatus.OFF else Reach.EMAIL
    status = outbound.mailer.read_outlook(database, name).status
    return Reach.EMAIL if status in (MailStatus.READY, MailStatus.FAILING) else Reach.CHAT


def _read_values(database: Database, name: str, blanks: Sequence[str]) -> dict[str, str]:
    """Fill blanks from the fields of that name. A visitor's own would put words in our mouth."""
    if not blanks:
        return {}
    fields = customer_profile.find(database, name).proven.fields
    fields = fields | records.read(database, records.find_key(database, name)).fields
    by_name = {fold(key): str(value) for key, value in fields.items()}
    return {blank: value for blank in blanks if (value := by_name.get(fold(blank)))}
