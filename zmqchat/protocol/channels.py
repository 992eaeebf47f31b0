"""The records of channels: the ways in which customers write, other than the website's chat."""

import enum
from typing import Literal

import msgspec

from zmqchat.protocol.delivery import EMAIL_CHANNEL, FailureReason
from zmqchat.protocol.names import get_customer_channel

MAX_COPIES = 10


def uses_messenger(customer: str) -> bool:
    """Whether a customer has neither a chat nor e-mail threads, but one address at a messenger."""
    return get_customer_channel(customer) not in ("", EMAIL_CHANNEL)


class LetterOptions(msgspec.Struct, frozen=True, omit_defaults=True):
    """What an agent has chosen for one e-mail. Later answers do not inherit it."""

    id: str  # messages with the same one leave together
    blind_copies: tuple[str, ...] = ()
    subject: str = ""  # if the agent has changed it
    quotes: bool = False  # whether the answered mail is quoted
    forwarded_ids: tuple[str, ...] = ()  # client ids of the messages with a forwarded text
    signs: bool = True  # whether the signature is added


class ReplyRoute(msgspec.Struct, frozen=True, omit_defaults=True):
    """Where the answers of a conversation go. A channel uses only the fields that it needs."""

    channel: str = ""  # its id; "" for the chat
    to: str = ""
    copies: tuple[str, ...] = ()
    offered_copies: tuple[str, ...] = ()  # these get a copy only if an agent adds them
    subject: str = ""
    references: tuple[str, ...] = ()  # outside ids in the thread; the last one is answered
    thread: str = ""  # the outside service's own name for the thread
    first_seq: int = 0  # of the thread, which it identifies within the conversation
    question_seqs: tuple[int, ...] = ()  # the messages that arrived with this route
    is_automated: bool = False  # a program sent them, so they get no automatic reply
    sender: str = ""  # an alias of the mailbox
    letter: LetterOptions | None = None  # only in the route of one answer
    stops_bots: bool = False  # a bot's answer would reach a program, and could start a loop
    tagged_to: str = ""  # only in old routes, whose ``to`` lacks its ``+tag``: the real address

    @property
    def parent(self) -> tuple[int, ...]:
        """Identify the mail that is answered. A change of copies keeps it."""
        return (self.first_seq, *self.question_seqs)


class Capabilities(msgspec.Struct, frozen=True, rename="camel"):
    """What a channel can do with answers."""

    edits: bool = False  # whether a sent answer can be edited or withdrawn
    formatting: bool = False
    copies: bool = False
    max_file_bytes: int = 0  # 0 if it takes no files
    file_types: tuple[str, ...] = ()  # media types, such as "image/*"; empty for all
    withdraw_s: int = 0  # how long an answer can be withdrawn; 0 for no limit
    window_s: int = 0  # how long after the customer's last message it can answer; 0 for no limit
    quota: int = 0  # messages after each of the customer's; 0 for no limit
    max_text: int = 0  # a longer answer is split; 0 for no limit
    max_caption: int = 0  # a longer text is sent separately from its file
    text_unit: Literal["utf16", "utf8"] = "utf16"  # in which texts are measured
    max_buttons: int = 0  # with more buttons, their labels stay in the text
    automatic: bool = True  # whether reminders and other automatic messages are sent
    audio_captions: bool = True  # otherwise any text is sent separately from a recording
    template: str = ""  # the approved text that an agent can send after the window has closed

    def takes_file_type(self, mime: str) -> bool:
        names = {mime, mime.partition("/")[0] + "/*", "*/*"}
        is_listed = not self.file_types or not names.isdisjoint(self.file_types)
        return self.max_file_bytes > 0 and is_listed


class ChannelStatus(enum.StrEnum):
    """Whether a channel sends answers."""

    READY = "ready"
    FAILING = "failing"  # answers stay queued
    PAUSED = "paused"  # by an admin; answers stay queued
    OFF = "off"  # answers fail


class ThreadPart(msgspec.Struct, frozen=True, rename="camel"):
    """A mail and its answers: where an answer goes that quotes one of `seqs`."""

    reply_route: int  # an answer that names it gets exactly these recipients
    to: str
    copies: tuple[str, ...]
    offered_copies: tuple[str, ...]
    subject: str
    seqs: list[int]


class ChannelThread(ThreadPart, frozen=True, rename="camel"):
    """All messages of a thread, with the recipients of its current part."""

    unanswered_seq: int | None
    parts: list[ThreadPart]  # the current one first


class ScheduledReply(msgspec.Struct, frozen=True, rename="camel"):
    """Where a scheduled answer will go."""

    client_id: str
    to: str
    copies: tuple[str, ...]
    subject: str


class ChannelOutlook(msgspec.Struct, frozen=True, rename="camel"):
    """Where the next answer of a conversation goes."""

    kind: str
    name: str  # such as the address of a mailbox; "" if the channel is removed
    active: bool  # false if answers currently stay in the chat
    can_use_chat: bool
    status: ChannelStatus
    to: str
    copies: tuple[str, ...]
    offered_copies: tuple[str, ...]
    subject: str
    capabilities: Capabilities
    seqs: list[int]  # the recent answers that went to a channel, whatever their state
    threads: list[ChannelThread]  # the current one first
    scheduled: list[ScheduledReply]
    handle: str = ""  # the customer's phone number or user name
    window_end_time: str | None = None  # ISO 8601
    messages_left: int | None = None  # of the quota
    obstacle: FailureReason | None = None  # why an agent's answer would fail
    template_time: str | None = None  # ISO 8601; set while a template awaits the customer's reply


class ReplyWindow(msgspec.Struct, frozen=True, rename="camel"):
    """Until when a customer can be answered."""

    conversation: str
    end_time: str  # ISO 8601


class SentAnswers(msgspec.Struct, frozen=True, rename="camel"):
    """Answers that were sent together, and their recipients."""

    seqs: list[int]
    to: str
    copies: tuple[str, ...]
    failed_copies: dict[str, str]  # each with a `FailureReason`
    is_reply: bool  # false for a letter
    blind_copies: tuple[str, ...] = ()
    sender: str = ""
    subject: str | msgspec.UnsetType = msgspec.UNSET  # only if the agent changed it
