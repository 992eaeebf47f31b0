"""Reads and checks a whole history, so that bad input is found before any of it is stored."""

import bisect
import enum
from array import array
from collections.abc import Callable, Iterable, Iterator
from datetime import datetime

from msgspec.structs import replace

from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.records import (
    Entry,
    Message,
    OutsideId,
    Topic,
    Wait,
    from_ms,
    to_ms,
)
from zmqchat.features.importing.format.report import Caution, Skip
from zmqchat.features.importing.format.source import History
from zmqchat.features.importing.format.spool import Spool
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.labels.queries import MAX_PER_TOPIC
from zmqchat.protocol import cases
from zmqchat.protocol.cases import CLOSING_ACTIONS, NOTE, CaseAction, Rating
from zmqchat.protocol.client_events import (
    ERASED_TEXT,
    MAX_MESSAGE_BYTES,
    MAX_RATING_BYTES,
    WITHDRAWN_TEXT,
)
from zmqchat.protocol.names import is_blank

MAX_RECORDS = 1_000_000  # of one customer
MAX_TOPICS = 50_000  # of one customer
MEMORY_BYTES = 2_000_000  # more records of one kind are kept in a temporary file
PROGRESS_RECORDS = 1000
RATINGS = frozenset(Rating)

_RECORD_BYTES = 400
_ACTIONS = set(CaseAction) - {CaseAction.SNOOZE, CaseAction.UNSNOOZE}
_REASON_TYPES: tuple[type[enum.StrEnum], ...] = (
    cases.AssignmentReason,
    cases.SnoozeReason,
    cases.ClosingReason,
    cases.ReferenceReason,
    cases.RequeueReason,
    cases.HoldReason,
    cases.ArticleReason,
    cases.VisitorReason,
)
_REASONS = {None, *(reason.value for reasons in _REASON_TYPES for reason in reasons)}
_CLOCK_TOLERANCE_MS = 1000


class Buffer[T]:
    """A list that continues on the disk when it is large."""

    def __init__(self, record_type: type[T]) -> None:
        self._type = record_type
        self._records: list[T] = []
        self._spool: Spool[T] | None = None
        self.size = 0

    def add(self, record: T, chars: int = 0) -> None:
        self.size += _RECORD_BYTES + chars
        if self.size <= MEMORY_BYTES:
            self._records.append(record)
        else:
            self._spool = self._spool or Spool(self._type)
            self._spool.add("", record)

    def __iter__(self) -> Iterator[T]:
        yield from self._records
        if self._spool:
            yield from self._spool.read("")

    def close(self) -> None:
        if self._spool:
            self._spool.close()


class StagedHistory:
    """A history whose texts and times can be stored, and which can be read repeatedly."""

    def __init__(self, context: Context, history: History) -> None:
        self._context = context
        self._now_ms = context.now_ms()
        self._record_count = 0
        self.history = history
        self.name = history.conversation.conversation
        self.messages = Buffer(Message)
        self.seqs = array("q")  # of the messages, in the source
        self.times = array("q")
        self.entries = Buffer(Entry)
        self.waits = Buffer(Wait)
        self.topics: list[Topic] = []
        self.has_files = False
        self.has_closings = False  # the entries include every closing, so none is derived
        self.omitted_messages = 0

    def read(self) -> None:
        seq = 0
        for message in self._counted(self.history.messages):
            if message.seq is not None and message.seq <= seq:
                cause = f"message {message.id} has seq {message.seq}; expected more than {seq}"
                raise BadImport(cause, record=self.history.place)
            seq = message.seq or seq + 1
            self._add_message(message, seq)
        for entry in self._counted(self.history.entries):
            self._add_entry(entry)
        for wait in self._counted(self.history.waits or ()):
            self.waits.add(wait)
        for topic in self._counted(self.history.topics or ()):
            self.topics.append(topic)
            excess = len(topic.labels[MAX_PER_TOPIC:])
            self._context.report.skip(Skip.LIMIT, f"{self.history.place}: labels", excess)
            self._check_count(len(self.topics), MAX_TOPICS, "topics")
        self.topics.sort(key=lambda topic: topic.first_seq)
        self.has_closings |= self._has_started_done()

    def _has_started_done(self) -> bool:
        """Whether an archive's case has been done since its first notice, without a closing."""
        if not (self._context.source.is_archive and self.history.conversation.done):
            return False
        may_have_waited = self.history.waits is None or self.waits.size > 0
        if may_have_waited or any(topic.ended_at for topic in self.topics):
            return False
        first = next(iter(self.messages), None)
        return first is not None and first.interim and first.author != self.name

    @property
    def size(self) -> int:
        return _RECORD_BYTES + self.messages.size + self.entries.size + self.waits.size

    @property
    def has_records(self) -> bool:
        return bool(self.messages.size or self.entries.size)

    def omit(self, is_omitted: Callable[[OutsideId], bool]) -> None:
        """Remove messages and entries by their ids, and the topics that are left empty."""
        messages, entries, seqs, times = self.messages, self.entries, self.seqs, self.times
        self.messages, self.entries = Buffer(Message), Buffer(Entry)
        self.seqs, self.times = array("q"), array("q")
        for message, seq, time_ms in zip(messages, seqs, times, strict=True):
            if not is_omitted(message.id):
                self.messages.add(message, len(message.msg))
                self.seqs.append(seq)
                self.times.append(time_ms)
        for entry in entries:
            if not is_omitted(entry.id):
                self.entries.add(entry, len(entry.msg))
        messages.close()
        entries.close()
        self.omitted_messages += len(seqs) - len(self.seqs)
        starts = [bisect.bisect_left(self.seqs, topic.first_seq) for topic in self.topics]
        spans = zip(self.topics, starts, [*starts[1:], len(self.seqs)], strict=False)
        self.topics = [topic for topic, start, end in spans if start < end]

    def close(self) -> None:
        for buffer in (self.messages, self.entries, self.waits):
            buffer.close()

    def to_ms(self, time: datetime) -> int:
        """Convert a time, and limit it to the period from 1970 to now."""
        return max(1, min(to_ms(time), self._now_ms + _CLOCK_TOLERANCE_MS))

    def _counted[T](self, records: Iterable[T]) -> Iterator[T]:
        for record in records:
            self._record_count += 1
            self._check_count(self._record_count, MAX_RECORDS, "records")
            if not self._record_count % PROGRESS_RECORDS:
                self._context.report_progress()
            yield record

    def _check_count(self, count: int, limit: int, kind: str) -> None:
        if count > limit:
            cause = f"a customer can have at most {limit:,} {kind}"
            raise BadImport(cause, record=self.history.place)

    def _add_message(self, message: Message, seq: int) -> None:
        if message.withdrawn:
            text = ERASED_TEXT if message.msg == ERASED_TEXT else WITHDRAWN_TEXT
            message = replace(message, msg=text, file=None, version=message.version or 1)
        elif message.file is None and is_blank(message.msg):
            self._context.report.skip(Skip.EMPTY, self.history.place)
            return
        text = self._clean(message.msg, MAX_MESSAGE_BYTES)
        self.messages.add(replace(message, msg=text, seq=seq), len(text))
        self.seqs.append(seq)
        self.times.append(self._possible_time(message.create_time))
        self.has_files |= message.file is not None

    def _add_entry(self, entry: Entry) -> None:
        is_action = entry.kind in _ACTIONS and self._context.source.is_archive
        is_supported = entry.kind == NOTE or entry.kind in RATINGS or is_action
        if not is_supported:
            self._context.report.skip(Skip.UNSUPPORTED, self.history.place)
            return
        max_bytes = MAX_RATING_BYTES if entry.kind in RATINGS else MAX_MESSAGE_BYTES
        text = self._clean(entry.msg, max_bytes)
        # SQLite reuses the ids of deleted entries.
        suffix = f" {to_ms(entry.create_time)}" if self._context.source.is_archive else ""
        entry = replace(
            entry,
            id=f"{entry.id}{suffix}",
            msg=text,
            reason=entry.reason if entry.reason in _REASONS else None,
            create_time=from_ms(self._possible_time(entry.create_time)),
        )
        self.entries.add(entry, len(text))
        self.has_closings |= entry.kind in CLOSING_ACTIONS

    def _possible_time(self, time: datetime) -> int:
        if 0 < (time_ms := to_ms(time)) <= self._now_ms + _CLOCK_TOLERANCE_MS:
            return time_ms
        self._context.report.warn(Caution.TIME_CHANGED, self.history.place)
        return self.times[-1] if self.times else self.to_ms(time)

    def _clean(self, text: str, max_bytes: int) -> str:
        encoded = self._context.transactions.mask(text[: 2 * max_bytes]).encode(errors="replace")
        if len(encoded) <= max_bytes:
            return encoded.decode()
        self._context.report.warn(Caution.SHORTENED, self.history.place)
        return encoded[: max_bytes - len("…".encode())].decode(errors="ignore") + "…"
