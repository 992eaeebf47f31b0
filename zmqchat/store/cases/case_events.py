"""The events that change a case; `case_rules` defines their effects.

An event carries the facts that only its own rule needs. Times are milliseconds since 1970.
"""

from collections.abc import Mapping

import msgspec

from zmqchat.protocol.cases import AssignmentReason, ClosingReason, Rating, RequeueReason
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, Answer, Author
from zmqchat.store.db.records import Revision

Mentioned = Mapping[str, str]  # account -> the name of the mentioned team; "" if mentioned by name


class Event(msgspec.Struct, frozen=True, gc=False):
    """Something that happens to a case."""


# Messages.


class CustomerWrote(Event, frozen=True):
    """The customer sent a message."""

    is_thanks: bool  # it needs no answer; see `closing.find_thanks`
    auto_assign: bool  # automatic assignment is on
    has_bot: bool = False  # a bot can answer
    person_answered_at: int = 0  # when an agent last answered in this conversation
    replies_to_person: bool = False


class CustomerConfirmed(Event, frozen=True):
    """The customer said that a bot's answer has solved it. This follows its `CustomerWrote`."""

    bot: str


class PersonRequested(Event, frozen=True):
    """The customer pressed "Talk to a person". This follows its `CustomerWrote`."""


class DeskWrote(Event, frozen=True):
    """An agent or a bot sent a message. An interim message is no event."""

    author: str
    assigns_case: bool
    is_scheduled: bool = False
    open_thread_at: int | None = None  # the time of the oldest mail that it leaves unanswered
    by_person: bool = False


class StartedDone(Event, frozen=True):
    """A notice with ``startDone`` created the conversation."""


class CustomerEdited(Event, frozen=True):
    """The customer replaced the text of a message."""

    is_thanks: bool
    auto_assign: bool


class AnswerWithdrawn(Event, frozen=True):
    """An agent or a bot withdrew a message, or a first answer has remained unread."""

    answer: Answer
    next_answer: Answer | None  # the first later one that stands
    reason: RequeueReason = RequeueReason.WITHDRAWN


class CopyFailed(Event, frozen=True):
    """An e-mail did not reach a recipient in Cc or Bcc."""

    authors: tuple[str, ...]


class AnswerFailed(Event, frozen=True):
    """An answer that the customer has not read has failed, or its delivery is unknown."""

    answer: Answer
    next_answer: Answer | None  # the first later one that stands


class AnswerNotChanged(Event, frozen=True):
    """A channel has given up on editing or withdrawing an answer."""


class AnswerResent(Event, frozen=True):
    """The failed answers were sent after all, and nothing else has happened since."""

    answer: Answer  # the first of them


class Rated(Event, frozen=True):
    """The customer rated the conversation."""

    by: Author
    rating: Rating
    comment: str
    answered_by: str | None  # the agent who last answered the topic
    closed_by: str | None
    replaces: int | None  # the id of the customer's earlier rating of this topic


class VisitorSignedIn(Event, frozen=True):
    """The visitor signed in to the website, and now has another conversation."""


class FieldsArrived(Event, frozen=True):
    """The fields that came after the customer's first message match another team."""

    team: str


# Help articles.


class ArticlesOffered(Event, frozen=True):
    """The chat showed articles to a waiting customer."""

    titles: str


class ArticleHelped(Event, frozen=True):
    """The customer said that an article helped."""

    title: str
    covers_wait: bool  # it fits every open question, and the team owes nothing else
    has_answers: bool  # the team has written in this topic, and may have promised more


# Scheduled answers.


class AnswerScheduled(Event, frozen=True):
    """An agent's answer waits for its time, or for the end of Undo."""


class ScheduledAnswerSent(Event, frozen=True):
    """A scheduled answer was delivered. This follows its `DeskWrote`."""

    answer: Answer
    written_at: int
    asked_at: int | None  # the first reason to wait that arose after the answer was written


class LetterSent(Event, frozen=True):
    """A held or scheduled e-mail has left. For an answer, this follows `ScheduledAnswerSent`."""

    assignee: str | None  # its author, unless the case was handed over or she has lost access
    written_at: int


class ScheduledAnswerFailed(Event, frozen=True):
    """A scheduled answer cannot be delivered."""

    by: Author
    text: str
    written_at: int
    admins: tuple[str, ...]
    may_have_left: bool = False


class ScheduledAnswerRestored(Event, frozen=True):
    """An answer is still scheduled, but the database may have lost its cancellation."""

    by: Author
    text: str


class ScheduledAnswerHeld(Event, frozen=True):
    """A colleague has answered first. This follows a `ScheduledAnswerCancelled`."""

    by: Author
    text: str


class ScheduledAnswerCancelled(Event, frozen=True):
    """The author cancelled a scheduled answer."""

    written_at: int
    other_written_at: int | None  # of the oldest answer that is still scheduled


# Agents' actions. ``seen`` is the assignee that the agent last saw, ``seq`` the newest message, and
# ``seen_at`` the time of the newest message or edit.


class Repeatable(Event, frozen=True, kw_only=True):
    """An event whose request may arrive twice, or late; see `repeats`."""

    request_id: str | None = None
    seen_version: int | None = None


class _Authored(Repeatable, frozen=True, kw_only=True):
    """Has the keyword fields of `Action`."""

    by_bot: bool = False  # `cases.apply` sets this


class Action(_Authored, frozen=True):
    """An agent's or a bot's decision. It adds an entry to the history, except for a bot's take."""

    by: Author


class Take(Action, frozen=True):
    """Assign the case to oneself."""

    seen: str | None = None


class Give(Action, frozen=True):
    """Hand the case over to a colleague, a team or both."""

    to: str | None = None
    team: str | None = None  # "" for no team; None keeps the current one
    seen: str | None = None
    note: str = ""
    mentioned: Mentioned = {}
    by_program: bool = False  # a personal token wrote the note
    to_bot: bool = False


class GiveBack(Action, frozen=True):
    """Unassign the case."""

    seen: str | None = None


class Close(Action, frozen=True):
    """Mark the case as done."""

    seq: int | None = None
    is_thanks: bool = False  # the message that reopened the case needed no answer
    seen_at: int | None = None
    needs_no_answer: bool = False  # unlike thanks, the message remains a topic of its own
    reason: ClosingReason | None = None  # spam or a duplicate, which need no answer either


class Reopen(Action, frozen=True):
    """Undo `Close`."""


class MarkUnanswered(Action, frozen=True):
    """Queue the customer, even if there was an answer. By a bot, this is a handover."""

    note: str = ""
    mentioned: Mentioned = {}
    is_guarded: bool = False  # refuse a handover if the topic is already a person's, or done


class MarkUrgent(Action, frozen=True):
    """Queue the customer ahead of the others."""


class MarkNotUrgent(Action, frozen=True):
    """Undo `MarkUrgent`; the customer stays in the queue."""


class Block(Action, frozen=True):
    """Close the case, and refuse the customer's messages."""


class Unblock(Action, frozen=True):
    """Undo `Block`."""


class BlockSpam(Action, frozen=True):
    """Block a chat's customer, unless there is a message that the agent has not seen."""

    seq: int | None = None
    seen_at: int | None = None


class UndoSpam(Action, frozen=True):
    """Undo `BlockSpam`. It has no rule: `spam` applies `Unblock`, if that is due, and `Reopen`."""


class Snooze(Action, frozen=True):
    """Take the case out of the queue until the customer writes, or at most ``until``."""

    until: int | None = None
    reminder: str = ""
    seq: int | None = None
    seen_at: int | None = None
    by_program: bool = False  # a personal token wrote the reminder
    awaits_reply: bool = False  # ``until`` only limits the wait for a reply, and promises nothing


class Unsnooze(Action, frozen=True):
    """Undo `Snooze`."""


class AddNote(Action, frozen=True):
    """Write a note for colleagues."""

    text: str
    client_id: str | None = None
    mentioned: Mentioned = {}
    askers: tuple[str, ...] = ()  # colleagues who mentioned the author, and have had no reply
    by_program: bool = False  # like a bot's, it notifies only those it mentions


# Matters that move to another conversation; see `references`.


class DuplicateAdded(Event, frozen=True):
    """Another conversation was closed as a duplicate of this one."""

    by: Author
    since: int | None  # the start of its wait, if it was unanswered
    is_urgent: bool = False


class TargetMoved(Event, frozen=True):
    """The conversation that answers this closed duplicate has another team or assignee."""

    team: str | None
    assignee: str | None


class SourceMoved(Event, frozen=True):
    """The conversation from which this one was forwarded has another team or assignee."""

    team: str | None
    assignee: str | None


class DuplicateRemoved(Event, frozen=True):
    """The duplicate was reopened."""

    by: Author
    revision: Revision | None  # right after `DuplicateAdded`; None if the wait must stay
    own_since: int | None  # the start of the wait before it


class ChatContinued(Event, frozen=True):
    """The address that this visitor gave has replied by e-mail."""


class ContinuesChat(Event, frozen=True):
    """This conversation has the e-mail of a `ChatContinued`."""

    assignee: str | None


class Redirected(Event, frozen=True):
    """An agent answers an e-mail to another address, in a new conversation."""

    close: Close
    open_thread_at: int | None  # the time of the oldest mail that remains unanswered


class RedirectedHere(Event, frozen=True):
    """This is the new conversation of a `Redirected`."""

    by: Author
    since: int | None
    assignee: str | None
    team: str | None
    is_urgent: bool = False


class Forwarded(Event, frozen=True):
    """An e-mail was forwarded. Both conversations get this event."""

    by: Author
    is_source: bool


class ForwardAnswered(Event, frozen=True):
    """An e-mail has arrived in the conversation that a forward from this one started."""


class ForwardFailed(Event, frozen=True):
    """A forward from this conversation could not be delivered."""

    authors: tuple[str, ...]


class RepliedSeparately(Event, frozen=True):
    """A reply from another address is in its own conversation. Both get this event."""

    is_source: bool


# Timers and accounts. A decision is ignored if the case has changed since it was made.


class SnoozeDue(Event, frozen=True):
    """A snooze has run out, or a message has arrived since it began."""


class Reassign(Event, frozen=True):
    """Automatic assignment, or a team lead who distributes cases, chose an assignee."""

    version: int
    to: str | None
    reason: AssignmentReason | None  # None if a team lead decided
    by: Author = SYSTEM_AUTHOR
    is_handover: bool = False  # all open cases of the assignee move


class CloseInactive(Event, frozen=True):
    """The customer did not reply to the reminder, or to a first answer."""

    revision: Revision
    reason: ClosingReason = ClosingReason.INACTIVE


class MessagesExpire(Event, frozen=True):
    """Retention is about to delete messages."""


class AssigneeRemoved(Event, frozen=True):
    """The assignee's account can no longer answer customers."""

    agent: str
    has_handover: bool = False  # a colleague gave them the case, and they have not answered since
    successor: str | None = None  # who has answered in place of an imported, uninvited agent
    supervisors: tuple[str, ...] = ()  # the leads or admins to notify
