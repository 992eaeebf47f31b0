"""Which datasets are imported, and the records that only archives have."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Annotated, Any

from msgspec import Meta, field

from zmqchat.features.email.intake.records import Envelope
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.records import Count, OutsideId, Record, Seq, Time, to_ms
from zmqchat.features.importing.sources.archive.members import leads_outside, list_spellings
from zmqchat.features.persons.graph import PairState
from zmqchat.features.replies.records import Section
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.models import KIND_FILE, KIND_TEXT

Code = Annotated[str, Meta(max_length=32)]


class Message(records.Message, kw_only=True):
    """Unknown fields are ignored, so this rejects those by which a converter may mark a note."""

    kind: str = KIND_TEXT
    private: bool = False
    internal: bool = False
    public: bool = True

    def __post_init__(self) -> None:
        if self.kind not in (KIND_TEXT, KIND_FILE):
            raise ValueError("kind: expected text or file; notes belong in entries.jsonl")
        if self.private or self.internal or not self.public:
            raise ValueError("customers can read all messages; notes belong in entries.jsonl")
        if self.file and leads_outside(self.file.id):
            raise ValueError("file.id: this path leads outside the archive")
        if self.conversation in list_spellings(self.author):
            self.author = self.conversation  # whose spelling identifies it in later runs


class ScheduledMessage(Record):
    """Only marks a conversation that still needs an answer."""

    receiver: str


class TopicLabel(Record):
    """A pair of ids."""

    topic: OutsideId
    label: OutsideId


class EarlierText(Record, kw_only=True):
    """A version that an edit or a withdrawal replaced."""

    conversation: str
    message: OutsideId
    version: Count
    msg: str = ""
    file_name: str | None = None
    replace_time: Time


class Delivery(Record, kw_only=True):
    """What became of an answer on a channel."""

    conversation: str
    message: OutsideId
    channel: Annotated[str, Meta(max_length=64)]
    state: DeliveryState
    reason: Code | None = None
    attempts: Seq = 1
    time: Time


class Route(Record, kw_only=True):
    """Where the answers after a message go."""

    conversation: str
    after_seq: Seq
    route: ReplyRoute
    pinned: bool = False
    create_time: Time


class ReceivedMail(Record, kw_only=True):
    """A mail; one that was set aside has no message."""

    conversation: str | None = None
    message: OutsideId | None = None
    mailbox: Code
    address: str | None = None  # of its writer; by default the sender's
    id_hash: Code | None = None
    last_seq: Seq | None = None
    envelope: Envelope
    text: str = ""
    folded: str = ""
    create_time: Time


class Link(Record):
    """Whether two conversations belong to one person."""

    conversation: str
    other: str
    state: PairState
    time: Time


class CustomerRecord(Record, kw_only=True):
    """The team's note and the back end's fields. ``customer`` also identifies an address."""

    customer: str
    note: str = ""
    author: str | None = None
    note_time: Time | None = None
    fields: dict[str, Any] = field(default_factory=dict)
    updated_at: Time


class Picture(Record):
    """Only the pictures of saved replies are imported."""

    id: str
    base64: bytes


@dataclass(frozen=True, eq=False)
class Dataset[T]:
    """How the records of a file are looked up."""

    name: str
    record_type: type[T]
    group: str | None = "conversation"  # a required field; None for a single group
    position: Callable[[T], int | str | None] = lambda _: 0  # sorts a group; None skips a record
    unique: str | None = None  # a field whose values differ within a group

    @property
    def path(self) -> str:
        return f"{self.name}.jsonl"


def _by_seq_or_time(message: Message) -> int:
    return to_ms(message.create_time) if message.seq is None else message.seq


def _by_message(record: EarlierText | Delivery | ReceivedMail) -> str | None:
    return None if record.message is None else str(record.message)


MESSAGES = Dataset("messages", Message, position=_by_seq_or_time, unique="id")
CONVERSATIONS = Dataset("conversations", records.Conversation, unique="conversation")
ENTRIES = Dataset(
    "entries", records.Entry, position=lambda one: to_ms(one.create_time), unique="id"
)
WAITS = Dataset("waits", records.Wait)
TOPICS = Dataset("topics", records.Topic, position=lambda one: one.first_seq, unique="id")
TOPIC_LABELS = Dataset("topic-labels", TopicLabel, "topic")
LABELS = Dataset("labels", records.Label, None, lambda one: str(one.id), unique="id")
ACCOUNTS = Dataset("accounts", records.Account, "name", unique="name")
DETAILS = Dataset("customer-details", records.CustomerDetails, "customer", unique="customer")
ADDRESSES = Dataset("channel-addresses", records.ChannelAddress, "customer", unique="customer")
SCHEDULED = Dataset("scheduled-messages", ScheduledMessage, "receiver")
EARLIER_TEXTS = Dataset("earlier-texts", EarlierText, position=_by_message)
DELIVERIES = Dataset("delivery-states", Delivery, position=_by_message)
MAILS = Dataset("received-mails", ReceivedMail, position=_by_message)
ROUTES = Dataset("reply-routes", Route, position=lambda one: None if one.pinned else one.after_seq)
LINKS = Dataset("links", Link)
CUSTOMER_RECORDS = Dataset("customer-records", CustomerRecord, None)
REPLIES = Dataset("saved-replies", records.SavedReply, None)
SECTIONS = Dataset("reply-sections", Section, None)
PICTURES = Dataset("pictures", Picture, "id")

_ALL: tuple[Dataset[Any], ...] = (
    *(MESSAGES, CONVERSATIONS, ENTRIES, WAITS, TOPICS, TOPIC_LABELS, LABELS, ACCOUNTS, DETAILS),
    *(ADDRESSES, SCHEDULED, EARLIER_TEXTS, DELIVERIES, MAILS, ROUTES, LINKS),
    *(CUSTOMER_RECORDS, REPLIES, SECTIONS, PICTURES),
)
BY_NAME = {dataset.name: dataset for dataset in _ALL}  # all others are reported as skipped
REDUNDANT = "files"  # each message describes its own
