"""Queues events for webhooks and e-mail, in the same transaction as the change they report.

An event is queued if and only if its change is committed. Each event has one row per receiver
until it is delivered (see `event_queue`). If there are no receivers, no SQL is run.
"""

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple, Protocol

from zmqchat.protocol.cases import Case, Status
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.db.dialects.base import Cursor, HeadRow, NewEvent, Statements
from zmqchat.store.db.queue import MessageJob
from zmqchat.store.db.records import Draft
from zmqchat.store.db.rows import MessageRow

_MESSAGE, _ANSWER = EventKind.MESSAGE, EventKind.ANSWER  # cached, since enum lookups are slow
_CASE_CHANGE_KINDS = {EventKind.OPENED, EventKind.WAITING, EventKind.DONE, EventKind.CASE}


class AnswerRouter(Protocol):
    """Queues the answers that go to a channel. It runs in the caller's transaction."""

    is_used: bool  # whether there are channels, or there were any

    def take(self, answers: Sequence[MessageJob], now_ms: int) -> Collection[int]:
        """Queue those of the new answers that go to a channel, and return their ids."""

    def pin(self, draft: Draft, now_ms: int, at_ms: int) -> None:
        """Fix the route of an answer that is stored at this time."""

    def unpin(self, customer: str, author: str, client_id: str) -> None:
        """Delete the route of a cancelled answer, whose client id can be used again."""

    def has_taken(self, customer: str, seq: int) -> bool:
        """Whether a message is an answer that went to a channel."""

    def take_back(self, answer: MessageRow) -> str | None:
        """Remove an answer that has not left from the queue, and return its channel's kind."""

    def take_edit(self, old: MessageRow, new: MessageRow, now_ms: int) -> None:
        """Queue the edit of an answer for its channel; raise `Refused` if that cannot follow."""


class Receiver(NamedTuple):
    """A webhook or the mailer; it receives the selected event kinds after ``delay_ms``."""

    name: str  # at most 32 characters, the same on all nodes
    kinds: frozenset[EventKind]
    delay_ms: int = 0
    teams: frozenset[str] = frozenset()  # if empty, it receives events for all conversations
    router: AnswerRouter | None = None  # the answers that it takes get no chat mail

    def covers(self, team: str | None) -> bool:
        return not self.teams or team in self.teams

    def make_event(
        self, kind: EventKind, conversation: int, now_ms: int, about: int | None = None
    ) -> NewEvent:
        """Build an event row; ``about`` is the id of its message or rating, if any."""
        return NewEvent(self.name, conversation, kind, about, now_ms, now_ms + self.delay_ms)


class Events:
    """Queues the events of changed conversations for their receivers."""

    def __init__(self, statements: Statements, receivers: Sequence[Receiver] = ()) -> None:
        self._statements = statements
        self._receivers = {
            kind: [receiver for receiver in receivers if kind in receiver.kinds]
            for kind in EventKind
        }
        self._change_receivers = [
            receiver for receiver in receivers if receiver.kinds & _CASE_CHANGE_KINDS
        ]
        routers = [receiver.router for receiver in receivers if receiver.router is not None]
        self._router = routers[0] if routers else None

    @property
    def has_channels(self) -> bool:
        return self._router is not None and self._router.is_used

    def is_channel_answer(self, customer: str, seq: int) -> bool:
        return self._router is not None and self._router.has_taken(customer, seq)

    def take_back(self, answer: MessageRow) -> str | None:
        return None if self._router is None else self._router.take_back(answer)

    def route_edit(self, old: MessageRow, new: MessageRow, now_ms: int) -> None:
        if self._router is not None:
            self._router.take_edit(old, new, now_ms)

    def pin_route(self, draft: Draft, now_ms: int, due_at: int) -> None:
        if self._router is not None and self._router.is_used:
            self._router.pin(draft, now_ms, due_at)

    def unpin_route(self, customer: str, author: str, client_id: str) -> None:
        if self._router is not None and self._router.is_used:
            self._router.unpin(customer, author, client_id)

    def lock_heads(self, cursor: Cursor, customers: Sequence[str]) -> dict[str, HeadRow]:
        """Lock conversations that are about to change, and return their current rows (heads).

        Returns an empty dict if no receiver subscribes to case changes.
        """
        if not self._change_receivers:
            return {}
        return {head.customer: head for head in self._statements.lock_heads(cursor, customers)}

    def add_messages(
        self,
        cursor: Cursor,
        jobs: Sequence[MessageJob],
        heads: dict[str, HeadRow],
        previous_cases: dict[str, HeadRow | None],
        now_ms: int,
    ) -> None:
        """Queue events for stored messages, preceded by events for the case changes they caused.

        ``previous_cases`` has the earlier state of each changed case, or None if the case is new.
        """
        rows: list[NewEvent] = []
        if self._change_receivers:
            for customer, previous in previous_cases.items():
                head, before = heads[customer], None if previous is None else previous.to_case()
                rows += self._case_change_rows(head.id, before, head.to_case(), now_ms)
        if self._receivers[_MESSAGE]:
            for job in jobs:
                rows += self._event_rows(_MESSAGE, heads[job.draft.conversation], now_ms, job.id)
        answers = [job for job in jobs if job.draft.by_desk and not job.draft.has_left]
        if answers and self._router is not None and (taken := self._router.take(answers, now_ms)):
            answers = [job for job in answers if job.id not in taken]
        if self._receivers[_ANSWER]:
            for job in answers:
                rows += self._event_rows(_ANSWER, heads[job.draft.conversation], now_ms, job.id)
        if rows:
            self._statements.add_events(cursor, rows)

    def add_change(
        self, cursor: Cursor, before: dict[str, HeadRow], customer: str, case: Case, now_ms: int
    ) -> None:
        """Queue the events for an agent's change to a case."""
        if customer in before:
            head = before[customer]
            rows = self._case_change_rows(head.id, head.to_case(), case, now_ms)
            self._statements.add_events(cursor, list(rows))

    def add_rating(self, cursor: Cursor, customer: str, entry: int, now_ms: int) -> None:
        """Queue a rating event; ``entry`` is the id of the rating's case entry."""
        self._add(cursor, EventKind.RATED, customer, entry, now_ms)

    def add_delivery(self, cursor: Cursor, customer: str, state: int, now_ms: int) -> None:
        """Queue a delivery event; ``state`` is the id of the delivery state."""
        self._add(cursor, EventKind.DELIVERY, customer, state, now_ms)

    def add_customer_edit(self, cursor: Cursor, customer: str, now_ms: int) -> None:
        self._add(cursor, EventKind.CUSTOMER, customer, None, now_ms)

    def add_chat_mail(self, cursor: Cursor, customer: str, message: int, now_ms: int) -> None:
        """Queue the chat mail of a stored answer; ``message`` is its id."""
        self._add(cursor, EventKind.ANSWER, customer, message, now_ms)

    def add_edit(self, cursor: Cursor, message: MessageRow, now_ms: int) -> None:
        """Queue an edit event. If an agent's reply was edited, queue its chat mail again too."""
        is_answer = message.author != message.conversation and not message.is_withdrawn
        has_chat_mail = is_answer and not self.is_channel_answer(message.conversation, message.seq)
        for kind in (EventKind.EDITED, EventKind.ANSWER) if has_chat_mail else (EventKind.EDITED,):
            self._add(cursor, kind, message.conversation, message.id, now_ms)

    def _add(
        self, cursor: Cursor, kind: EventKind, customer: str, about: int | None, now_ms: int
    ) -> None:
        if self._receivers[kind]:
            for head in self._statements.read_heads(cursor, [customer]):  # none before a message
                rows = self._event_rows(kind, head, now_ms, about)
                self._statements.add_events(cursor, list(rows))

    def _case_change_rows(
        self, conversation: int, before: Case | None, after: Case, now_ms: int
    ) -> Iterator[NewEvent]:
        for receiver in self._change_receivers:
            if not receiver.covers(after.team):
                continue
            # A conversation that was transferred from another team is new to this receiver.
            was_covered = before is not None and receiver.covers(before.team)
            for kind in case_change_events(before if was_covered else None, after):
                if kind in receiver.kinds:
                    yield receiver.make_event(kind, conversation, now_ms)

    def _event_rows(
        self, kind: EventKind, head: HeadRow, now_ms: int, about: int | None
    ) -> Iterator[NewEvent]:
        for receiver in self._receivers[kind]:
            if receiver.covers(head.team):
                yield receiver.make_event(kind, head.id, now_ms, about)


def case_change_events(before: Case | None, after: Case) -> Iterator[EventKind]:
    """Yield the events that a case change triggers; ``before`` is None for a new case."""
    was_open = before is not None and before.status is Status.OPEN
    is_open = after.status is Status.OPEN
    if was_open != is_open:
        yield EventKind.OPENED if is_open else EventKind.DONE
    old_waiting_since = None if before is None else before.waiting_since
    if after.waiting_since is not None and after.waiting_since != old_waiting_since:
        yield EventKind.WAITING
    if _get_handling(before) != _get_handling(after):
        yield EventKind.CASE


def _get_handling(case: Case | None) -> tuple[set[int], str | None, str | None, bool]:
    """Return the parts of a case whose changes `EventKind.CASE` reports."""
    if case is None:
        return set(), None, None, False
    return set(case.labels), case.assignee, case.team, case.urgent
