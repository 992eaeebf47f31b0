"""Reads what decides whether, and how, each selected conversation can get a notice.

Each step reads about one conversation, and `read_each` runs it for all of them together.
"""

from collections.abc import Collection, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple

from zmqchat.config.field_rules import find_value
from zmqchat.features.email import trusted_fields
from zmqchat.features.notices.recipients import (
    Candidate,
    Notice,
    NoticeRecipient,
    Reach,
    SkipReason,
)
from zmqchat.features.persons import graph
from zmqchat.features.privacy import ownership
from zmqchat.outbound.outbound import Outbound
from zmqchat.protocol.cases import ClosingReason, ReferenceReason
from zmqchat.protocol.channels import ChannelOutlook, ChannelStatus, uses_messenger
from zmqchat.protocol.delivery import FailureReason, MailStatus
from zmqchat.protocol.names import is_site_user
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases, references, topics
from zmqchat.store.cases.case_entries import EntryFinder
from zmqchat.store.channels import contacts
from zmqchat.store.channels.allowance import find_bot_obstacle
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.lockstep import read_each
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import reading_once
from zmqchat.store.db.visibility import Viewer, may_see
from zmqchat.store.messages import conversations
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.outbound import notice_addresses

_CLOSINGS: Mapping[str | None, SkipReason] = {
    ClosingReason.SPAM: SkipReason.SPAM,
    ClosingReason.DUPLICATE: SkipReason.DUPLICATE,
}
_OBSTACLES: Mapping[FailureReason | None, SkipReason] = {
    FailureReason.BLOCKED: SkipReason.BLOCKED,
    FailureReason.NO_RECIPIENT: SkipReason.NO_RECIPIENT,
    FailureReason.AUTOMATIC_OFF: SkipReason.CHANNEL_OFF,  # only for bots
    FailureReason.WINDOW_CLOSED: SkipReason.WINDOW_CLOSED,
    FailureReason.QUOTA_USED: SkipReason.QUOTA_USED,
}


class _Person(NamedTuple):
    conversations: set[str]  # all that are proven
    is_blocked: bool


class _Way(NamedTuple):
    """How a notice would leave a conversation."""

    reach: Reach
    obstacle: SkipReason | None
    channel: ChannelOutlook | None
    address: str = ""  # that it would be e-mailed to
    is_reply: bool = False  # it leaves through a mailbox at once, not only if it stays unread


@reading_once()
def read(
    database: Database, store: Store, outbound: Outbound, notice: Notice, names: Sequence[str]
) -> list[Candidate]:
    """Return a candidate for each name, in the same order."""
    targets = read_each(database, partial(_find_target, viewer=notice.viewer), names)
    rows = [row for row in targets if row is not None]
    found = iter(_read_visible(database, store, outbound, notice, rows))
    return [
        Candidate(NoticeRecipient(name, skipped=SkipReason.NOT_FOUND))
        if row is None
        else next(found)
        for name, row in zip(names, targets, strict=True)
    ]


def _read_visible(
    database: Database,
    store: Store,
    outbound: Outbound,
    notice: Notice,
    rows: Sequence[ConversationTable],
) -> list[Candidate]:
    names = [row.customer for row in rows]
    obstacles = list_obstacles(database, store, notice, rows)
    persons = read_each(database, _read_person, names)
    ways = read_each(database, partial(_read_way, outbound=outbound), names)
    ways = _avoid_barred_addresses(database, store, ways)
    all_values = read_each(database, partial(_read_values, blanks=notice.blanks), names)
    all_notified = list_notified(database, notice, {x for p in persons for x in p.conversations})
    display_names = accounts.display_names(database, names)
    holders = notice_addresses.find_holders(
        database, store.name_hash, notice.author, notice.client_id, [way.address for way in ways]
    )
    result = []
    for name, obstacle, person, way, values in zip(
        names, obstacles, persons, ways, all_values, strict=True
    ):
        skipped = obstacle or way.obstacle
        if skipped is None and person.is_blocked:
            skipped = SkipReason.BLOCKED
        if skipped is None and len(values) < len(set(notice.blanks)):
            skipped = SkipReason.MISSING_VALUE
        if name in all_notified:  # the request is repeated, and may have used up a quota
            skipped = None
        channel = way.channel
        recipient = NoticeRecipient(
            name,
            display_names.get(name, name),
            tuple(filter(None, (channel.to, channel.handle))) if channel else (),
            values,
            None if skipped else way.reach,
            skipped,
        )
        notified, holder = all_notified.keys() & person.conversations, holders.get(way.address)
        result.append(
            Candidate(recipient, person.conversations, notified, way.address, way.is_reply, holder)
        )
    return result


def _find_target(database: Database, name: str, viewer: Viewer) -> ConversationTable | None:
    """An imported history stands for its user's own conversation: she cannot open the history."""
    row = topics.find_conversation(database, name)
    if row is None or not row.last_seq or not may_see(viewer, row.team, row.assignee):
        return None
    users = () if is_site_user(name) else sorted(graph.find_proven(database, name))
    own = (user for user in users if is_site_user(user) and conversations.last_seq(database, user))
    return next((_find_target(database, user, viewer) for user in own), row)


def _read_person(database: Database, name: str) -> _Person:
    others = ownership.list_proven(database, name)
    names = {one for owner in (name, *others) for one in contacts.list_all(database, owner)}
    return _Person(names, any(_is_blocked(database, owner) for owner in others))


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


def list_obstacles(
    database: Database, store: Store, notice: Notice, rows: Sequence[ConversationTable]
) -> list[SkipReason | None]:
    """Return why each case takes no notice. Sending asks again, once it has locked the cases."""
    now_ms = store.time.now_ms()

    def find(database: Database, row: ConversationTable) -> SkipReason | None:
        if (reason := _find_case_obstacle(database, row)) or not notice.is_by_bot:
            return reason
        return _OBSTACLES.get(find_bot_obstacle(database, store.messengers, row.customer, now_ms))

    return read_each(database, find, rows)


def _find_case_obstacle(database: Database, row: ConversationTable) -> SkipReason | None:
    name = row.customer
    closing = cases.find_rating_or_closing(database, name) if row.is_done else None
    if closing and closing.reason in _CLOSINGS:
        return _CLOSINGS[closing.reason]
    if _is_blocked(database, name):
        return SkipReason.BLOCKED
    return SkipReason.FORWARD if _find_forward(database, name) else None


@EntryFinder
def _find_forward() -> Any:
    return references.has_reason(ReferenceReason.FORWARDED_FROM)


def _is_blocked(database: Database, name: str) -> bool:
    account = accounts.find(database, name)
    return account is not None and account.disabled


def _read_way(database: Database, name: str, outbound: Outbound) -> _Way:
    channel = outbound.channels.read_route_outlook(database, name)
    if channel and not channel.can_use_chat:
        is_off = channel.status is ChannelStatus.OFF
        obstacle = SkipReason.CHANNEL_OFF if is_off else _OBSTACLES.get(channel.obstacle)
        if uses_messenger(name):
            return _Way(Reach.MESSENGER, obstacle, channel)
        return _Way(Reach.EMAIL, obstacle, channel, channel.to, is_reply=True)
    if channel and channel.active and channel.status is not ChannelStatus.OFF:
        return _Way(Reach.EMAIL, None, channel, channel.to, is_reply=True)
    mail = outbound.mailer.read_outlook(database, name)
    if mail.status in (MailStatus.READY, MailStatus.BAD_ADDRESS, MailStatus.FAILING):
        return _Way(Reach.EMAIL, None, channel, mail.address)
    return _Way(Reach.CHAT, None, channel)


def _avoid_barred_addresses(database: Database, store: Store, ways: Sequence[_Way]) -> list[_Way]:
    """E-mail nobody who has unsubscribed, complained or bounced. A chat needs no address."""
    addresses = [way.address for way in ways]
    barred = notice_addresses.find_obstacles(database, store.name_hash, addresses)

    def avoid(way: _Way) -> _Way:
        if way.channel is None or way.channel.can_use_chat:
            return _Way(Reach.CHAT, None, way.channel)
        return way._replace(obstacle=way.obstacle or SkipReason(barred[way.address]))

    return [avoid(way) if way.address in barred else way for way in ways]


def _read_values(database: Database, name: str, blanks: Sequence[str]) -> dict[str, str]:
    """Fill blanks from the fields of that name. A visitor's own would put words in our mouth."""
    if not blanks:
        return {}
    fields = trusted_fields.read(database, name)
    return {blank: value for blank in blanks if (value := find_value(fields, blank))}
