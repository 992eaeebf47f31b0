"""The records of an import. They have the fields of the archive's datasets, and decode from them.

Names, ids and seqs are those of the source; loading translates them. Times have a time zone.
"""

from datetime import UTC, datetime, timedelta
from typing import Annotated, Any

import msgspec

Time = Annotated[datetime, msgspec.Meta(tz=True)]
Seq = Annotated[int, msgspec.Meta(ge=0, lt=2**31)]
Count = Annotated[int, msgspec.Meta(ge=0, lt=2**15)]
OutsideId = str | int

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)


def to_ms(time: datetime) -> int:
    return (time - _EPOCH) // _MILLISECOND


def from_ms(unix_ms: float) -> datetime:
    return _EPOCH + _MILLISECOND * unix_ms


class Record(msgspec.Struct, rename="camel", omit_defaults=True):
    """The base of all records."""


class Account(Record, kw_only=True):
    """A customer or a member of the team. Rights are never imported."""

    name: str
    role: str = "customer"
    display_name: str | None = None
    email: str | None = None
    bot: bool = False
    disabled_at: Time | None = None  # of a blocked customer
    forgotten_at: Time | None = None  # of a visitor who has chosen *Forget*
    create_time: Time | None = None


class Conversation(Record, kw_only=True):
    """A customer's case. Omitted values are derived from the messages."""

    conversation: str
    done: bool = True
    assignee: str | None = None
    team: str | None = None
    urgent: bool = False
    waiting_since: Time | msgspec.UnsetType | None = msgspec.UNSET
    last_seq: Seq | None = None
    customer_read_seq: Seq | None = None
    desk_read_seq: Seq | None = None
    updated_at: Time | None = None


class File(Record, kw_only=True):
    """An attachment. Its type and size are determined again from its content."""

    id: str  # whatever `Source.open_file` needs to find it
    name: str
    type: str = ""
    bytes: int | None = None


class Message(Record, kw_only=True):
    """A message that the customer wrote or **may read**. Everything else is an `Entry`."""

    id: OutsideId  # unique among the customer's messages, and the same in every run
    conversation: str = ""
    author: str  # the customer's name, an agent's, or "" for the desk as a whole
    create_time: Time
    msg: str = ""
    seq: Seq | None = None  # by default, one more than that of the previous message
    sender: str | None = None
    receiver: str | None = None
    agent: str | None = None  # the display name
    file: File | None = None
    reply_to: Seq | None = None
    after_seq: Seq | None = None  # the last message when a scheduled answer was written
    formatted: bool | None = None
    version: Count = 0
    edit_time: Time | None = None
    withdrawn: bool = False
    button_count: Count = 0
    wants_person: bool = False
    interim: bool = False  # it does not end a wait, such as an automatic reply
    generated: bool = False
    agent_notice: bool = False  # an interim message from "Write to all"


class Entry(Record, kw_only=True):
    """A private note, a rating (``good`` or ``bad``), or an action."""

    id: OutsideId  # like a message's; only in an archive may it equal that of an unrelated message
    conversation: str = ""
    kind: str = "note"
    author: str = ""
    create_time: Time
    msg: str = ""
    seq: Seq | None = None  # of the message before it; by default, found by time
    agent: str | None = None
    to: str | None = None  # the assignee, or the rated agent
    team: str | None = None
    reason: str | None = None


class Wait(Record, kw_only=True):
    """A past period in which the customer waited."""

    conversation: str = ""
    since: Time
    counted_since: Time | None = None  # if it is measured from another time
    ended_at: Time
    site: str = ""
    agent: str | None = None
    reason: str | None = None
    team: str | None = None  # when it ended


class Topic(Record, kw_only=True):
    """The messages from ``first_seq`` to the next topic."""

    id: OutsideId
    conversation: str = ""
    first_seq: Seq
    started_at: Time
    ended_at: Time | None = None
    team: str | None = None
    labels: list[str] = []  # names


class Label(Record, kw_only=True):
    """A label of topics."""

    name: str
    id: OutsideId | None = None
    colour: int | None = None


class SavedReply(Record, kw_only=True):
    """A saved reply; ``texts`` and ``titles`` are keyed by language."""

    name: str
    texts: dict[str, str]
    titles: dict[str, str] = {}
    public: bool = False
    slug: str = ""
    section: str = ""
    sites: list[str] = []
    questions: list[str] = []


class ChannelAddress(Record, kw_only=True):
    """The address at which a channel reaches a customer."""

    customer: str = ""
    channel: str
    address: str
    handle: str = ""
    verified: bool = False
    thread: str = ""
    subject: str = ""
    via: str = ""
    notice_obstacles: list[str] = []

    @property
    def key(self) -> tuple[str, str, str]:
        return self.channel, self.address, self.thread


class CustomerDetails(Record, kw_only=True):
    """``details`` has the fields of `customer_profile.Details`."""

    customer: str
    details: dict[str, Any]
    edits: dict[str, Any] | None = None
    unsubscribed: list[str] = []  # addresses
    notice_obstacles: dict[str, list[str]] = {}  # by address
