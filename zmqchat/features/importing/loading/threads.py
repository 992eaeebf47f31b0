"""Turns the topics of a source, its *threads*, into topics and waits here.

Messages can only be appended. If a thread continues after another one was stored, its new messages
therefore become a further topic. An archive with closing entries already has all these rows.
"""

import bisect

import msgspec

from zmqchat.features.importing.format.records import Message, Topic
from zmqchat.features.importing.loading.agents import Agent
from zmqchat.features.importing.loading.builder import PartBuilder
from zmqchat.features.importing.loading.conversion import team_id
from zmqchat.features.importing.loading.numbering import Fate, Numbering
from zmqchat.features.importing.loading.rows import EntryRow, TopicRow, WaitRow
from zmqchat.features.importing.loading.staging import StagedHistory
from zmqchat.protocol.cases import CaseAction
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, WaitEnd
from zmqchat.store.cases.thanks import is_thanks


class Thread(msgspec.Struct):
    """The progress through a thread."""

    record: Topic | None
    end: int  # the position after its last message
    last_seq: int = 0  # here
    last_ms: int = 0
    agent: Agent | None = None  # who answered last
    waiting_since: int | None = None
    question: str = ""  # the unanswered text, if there is only one
    is_ended: bool = False

    @property
    def is_open(self) -> bool:
        return self.record is not None and self.record.ended_at is None


class Threads:
    """Follows the messages of a history, known and new, and adds the rows that are missing."""

    def __init__(
        self,
        staged: StagedHistory,
        numbering: Numbering,
        builder: PartBuilder,
        site: str,
        *,
        is_done: bool,
    ) -> None:
        self._staged = staged
        self._numbering = numbering
        self._builder = builder
        self._site = site
        self._is_done = is_done  # the case, after the import
        self._position = 0
        self._index = 0
        ends = [numbering.find_position(topic.first_seq - 1) + 1 for topic in staged.topics[1:]]
        ends.append(len(staged.seqs))
        self.all = list(map(Thread, staged.topics, ends, strict=False)) or [Thread(None, ends[0])]
        self.current = self.all[0]
        self.answered_seq = 0

    @property
    def waiting_since(self) -> int | None:
        is_pending = (one for one in self.all if one.is_open or one is self.current)
        return min((one.waiting_since for one in is_pending if one.waiting_since), default=None)

    def before_message(self, fate: int, seq: int, time_ms: int) -> None:
        while self._position == self.current.end:
            self._end_thread()
            self._index += 1
            self.current = self.all[self._index]
        self._position += 1
        thread, builder = self.current, self._builder
        if fate != Fate.NEW or self._staged.has_closings:
            return
        is_next = thread.last_seq == seq - 1 or (thread.record is None and thread.last_seq)
        if not (builder.open_topic and is_next):
            self._close_topic(builder.updated_at)
            first = None if thread.last_seq else thread.record
            started_at = min(time_ms, self._staged.to_ms(first.started_at)) if first else time_ms
            builder.set_topic(TopicRow(seq, started_at))

    def after_message(self, record: Message, agent: Agent | None, seq: int, time_ms: int) -> None:
        """Count a message that is stored or new; ``agent`` is None for the customer's."""
        thread = self.current
        thread.last_seq, thread.last_ms = max(thread.last_seq, seq), max(thread.last_ms, time_ms)
        if record.withdrawn or record.interim:
            return
        if agent is None:
            thread.question = "" if thread.waiting_since else record.msg
            thread.waiting_since = thread.waiting_since or time_ms
            return
        if seq > self._numbering.start_seq and not self._builder.is_known(self._wait_key()):
            self._add_wait(time_ms, WaitEnd.ANSWERED, agent.name)
        thread.agent, thread.waiting_since, self.answered_seq = agent, None, seq

    def before_entry(self, time_ms: int, *, is_rating: bool) -> None:
        """A rating follows the closing that it refers to."""
        if self._position == self.current.end and (is_rating or time_ms > self._end_time()):
            self._end_thread()

    def after_closing(self, entry: EntryRow, source_seq: int) -> None:
        """Store the archive's topic that an entry of the archive ends."""
        topics = self._staged.topics
        index = bisect.bisect_right(topics, source_seq, key=lambda topic: topic.first_seq) - 1
        if index < 0 or (row := self._copy(topics[index])).ended_at is None:
            return
        stored = self._builder.find_topic(row.first_seq)
        is_ended = stored and stored.first_seq == row.first_seq and stored.ended_at
        if entry.create_time <= row.ended_at or not is_ended:
            self._builder.set_topic(row._replace(entry=entry))

    def finish(self, *, follows: bool) -> None:
        """Make the last topic agree with the case."""
        builder, topics = self._builder, self._staged.topics
        self._end_thread()
        if not (follows or self._numbering.has_new):
            return
        if self._staged.has_closings:
            row = self._copy(topics[-1]) if topics else None
            if row and row.ended_at is None and row != builder.open_topic:
                builder.set_topic(row)
        elif self._is_done:
            self._close_topic(builder.updated_at)
        elif builder.topics and not builder.open_topic:
            kind, last = CaseAction.REOPEN.value, builder.topics[-1]
            builder.add_entry(EntryRow(kind, *SYSTEM_AUTHOR, builder.updated_at, builder.last_seq))
            builder.set_topic(TopicRow(last.first_seq, last.started_at))
        elif not topics and len(builder.topics) == 1:
            builder.part.topics.clear()  # like any open topic, it is derived when it is read

    def _copy(self, topic: Topic) -> TopicRow:
        to_ms = self._staged.to_ms
        seq = max(1, self._numbering.find_seq(topic.first_seq))
        ended_at = to_ms(topic.ended_at) if topic.ended_at else None
        return TopicRow(seq, to_ms(topic.started_at), ended_at, team_id(topic.team))

    def _end_time(self) -> int:
        record = self.current.record
        ended_at = self._staged.to_ms(record.ended_at) if record and record.ended_at else 0
        return max(ended_at, self.current.last_ms)

    def _end_thread(self) -> None:
        thread, builder = self.current, self._builder
        if thread.is_ended or not thread.last_seq:
            return
        is_followed = builder.last_seq < self._numbering.last_seq
        is_last = thread.last_seq == builder.last_seq
        if is_last and (is_followed or self._is_done) and builder.open_topic:
            self._close_wait()
            if not self._staged.has_closings:
                self._close_topic(self._end_time(), thread)
        thread.is_ended, thread.question = True, ""

    def _close_wait(self) -> None:
        thread = self.current
        is_over = self._is_done or not thread.is_open
        if is_over and thread.waiting_since and self._builder.add_key(self._wait_key()):
            shown_as = thread.agent and thread.agent.display_name
            is_polite = thread.question and is_thanks(thread.question, shown_as or "")
            self._add_wait(self._end_time(), WaitEnd.THANKS if is_polite else WaitEnd.CLOSED)

    def _close_topic(self, time_ms: int, thread: Thread | None = None) -> None:
        builder = self._builder
        if (topic := builder.open_topic) is None:
            return
        agent = thread.agent if thread else None
        name, shown_as = agent[:2] if agent and agent.name else SYSTEM_AUTHOR
        entry = EntryRow(CaseAction.DONE.value, name, shown_as or name, time_ms, builder.last_seq)
        team = team_id(thread.record.team) if thread and thread.record else None
        builder.add_entry(entry)
        builder.set_topic(
            topic._replace(ended_at=time_ms, team=team or builder.case.team, entry=entry)
        )

    def _wait_key(self) -> str:
        record = self.current.record
        return f"closed wait {record.id if record else ''} {self.current.waiting_since}"

    def _add_wait(self, time_ms: int, reason: WaitEnd, agent: str | None = None) -> None:
        since = self.current.waiting_since
        if since is not None and self._staged.history.waits is None:
            row = WaitRow(self._site, since, max(since, time_ms), agent, reason.value)
            self._builder.add_wait(row)
