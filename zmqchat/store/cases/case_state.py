"""The input and the output of `case_rules.decide`. Times are milliseconds since 1970."""

import enum
from typing import NamedTuple

import msgspec

from zmqchat.store.notifications.notifications import Notice


class Author(NamedTuple):
    """The author of an action or a note."""

    account: str
    display_name: str


SYSTEM_AUTHOR = Author("", "zmqchat")  # of automatic entries and messages


class TeamSource(enum.StrEnum):
    """How a conversation got its team."""

    CHOICE = "choice"  # of the customer or the staff, or by its channel; no field changes it
    FIELD = "field"
    RULE = "rule"  # any other rule, or the default


class WaitEnd(enum.StrEnum):
    """Why a wait ended."""

    ANSWERED = "answered"
    CLOSED = "closed"  # without an answer
    THANKS = "thanks"  # closed, because the message needed no answer in this conversation
    HELPED = "helped"  # the customer said that an article helped
    BLOCKED = "blocked"
    SNOOZED = "snoozed"  # only paused: the wait continues when the snooze ends


class Wait(msgspec.Struct, frozen=True, gc=False):
    """A past period in which the customer was in the queue."""

    since: int
    ended_at: int
    reason: WaitEnd
    agent: str | None = None  # who answered
    by_bot: bool = False
    id: int | None = None  # None until it is stored


class MarkKind(enum.StrEnum):
    """Why a wait counts from another time."""

    ARRIVAL = "arrival"  # the mail server received the question before it was read
    FOLLOW_UP = "follow_up"  # the team queued a customer to whom it owed no answer
    RESTART = "restart"  # after a bot's answer, the customer needs a person's
    SNOOZE = "snooze"  # from ``at`` to ``start``; it moves only the deadline


class WaitMark(NamedTuple):
    """From the time ``at``, a wait that is stored with this ``since`` counts from ``start``."""

    kind: MarkKind
    since: int
    at: int
    start: int


class Answer(NamedTuple):
    """A message from an agent or a bot."""

    at: int
    author: str
    by_bot: bool = False


class SnoozeState(msgspec.Struct, frozen=True, gc=False):
    """A snooze, from its start until the case is handled after waking."""

    at: int
    until: int | None  # None: until the customer writes
    reminder: str
    by: str | None = None
    woken_at: int | None = None  # when the case returned to the queue
    answer: Answer | None = None  # the first answer since ``at``
    asked_at: int | None = None  # the customer's first message since the case returned


class CaseState(msgspec.Struct, frozen=True, gc=False):
    """Everything that the rules know about a conversation.

    The rules for new messages use only the fields up to ``bot_until``, which the writer has.
    """

    is_done: bool
    waiting_since: int | None  # the customer's place in the queue
    assignee: str | None
    last_seq: int
    person_asked_at: int = 0  # see `case_rules.wants_person`
    is_with_outsider: bool = False  # the assignee is not in the case's restricted team
    is_with_bot: bool = False  # the assignee is a bot
    is_for_person: bool = False  # these three: see `turn_rules`
    bot: str | None = None
    bot_until: int | None = None
    version: int = 0
    team: str | None = None
    is_urgent: bool = False
    is_blocked: bool = False
    snooze: SnoozeState | None = None
    promised_until: int | None = None  # the end of a snooze as an agent chose it; it outlasts that
    was_promised_until: int | None = None  # before the last closing or snooze, for Undo
    waits: tuple[Wait, ...] = ()  # the most recent ones, oldest first
    marks: frozenset[WaitMark] = frozenset()
    closed_follow_up: bool = False  # the last wait was closed, but no answer was owed in it
    thanked_at: int | None = None  # set if the last message is thanks that left the case closed
    waits_with_thanks: bool = False  # the customer is in the queue only because of thanks
    edited_at: int = 0  # when the customer last edited a recent message
    late_answer: Answer | None = None  # the first answer since the case was closed without one
    follows_closed_wait: bool = False  # the customer waits again, and the last wait has no answer
    typed_at: int | None = None  # when an agent was last seen typing
    open_thread_at: int | None = None  # of several threads, the oldest unanswered mail's time


class NewEntry(msgspec.Struct, frozen=True):
    """An entry for the case's history; see `protocol.cases.Entry`."""

    kind: str
    by: Author
    to: str | None = None
    msg: str = ""
    team: str | None = None
    reason: str | None = None
    client_id: str | None = None
    replaces: int | None = None  # the id of a rating that the customer has changed
    by_program: bool = False


class Change(msgspec.Struct, frozen=True, gc=False):
    """The result of an event. If the event has no effect, ``case`` equals the previous state."""

    case: CaseState
    entry: NewEntry | None = None
    notices: tuple[Notice, ...] = ()
