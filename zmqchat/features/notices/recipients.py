"""Decides who of the selected customers gets a notice, and how it reaches them."""

import enum
from collections.abc import Collection, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.outbound.notice_addresses import identify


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
    # A chat gets the message in these four cases, without an e-mail.
    SAME_ADDRESS = "same_address"
    UNSUBSCRIBED = "unsubscribed"
    COMPLAINED = "complained"
    NO_SUCH_ADDRESS = "no_such_address"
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
    is_by_bot: bool = False


class Candidate(NamedTuple):
    """A conversation, before the others of its person or address are skipped."""

    recipient: NoticeRecipient
    same_person: Collection[str] = ()  # all proven conversations, including this one
    notified: Collection[str] = ()  # those of them that already have the notice
    address: str = ""  # that the notice would be e-mailed to
    is_reply: bool = False  # it leaves through a mailbox at once, not only if it stays unread
    holder: str | None = None  # the conversation that already e-mails it to that address


def choose(candidates: Sequence[Candidate]) -> list[NoticeRecipient]:
    """Give each person one message, and each address one e-mail."""
    result = _choose_per_person(candidates)
    mailed = [index for index, one in enumerate(result) if one.reach is Reach.EMAIL]
    holders: dict[str, str] = {}
    for index in sorted(mailed, key=lambda index: not candidates[index].is_reply):
        one, name = candidates[index], result[index].conversation
        if holders.setdefault(identify(one.address), one.holder or name) == name:
            continue
        if not get_customer_channel(name):
            result[index] = replace(one.recipient, reach=Reach.CHAT)
        elif name not in one.notified:
            result[index] = replace(one.recipient, reach=None, skipped=SkipReason.SAME_ADDRESS)
    return result


def _choose_per_person(candidates: Sequence[Candidate]) -> list[NoticeRecipient]:
    """Leave one conversation per person: the first, unless another one reaches her better."""
    result = [one.recipient for one in candidates]
    taken = {name for one in candidates for name in one.notified}
    covered = {name for one in candidates if one.notified for name in one.same_person}
    chosen: set[str] = set()
    for index in sorted(range(len(result)), key=lambda index: result[index].reach is Reach.CHAT):
        recipient, same_person, notified = candidates[index][:3]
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
