"""Compares a history with what is stored, and yields the parts that add the rest."""

from collections.abc import Iterator

import msgspec

from zmqchat.features.importing.format.records import Entry, Message
from zmqchat.features.importing.loading import case_state, keys
from zmqchat.features.importing.loading.agents import Agent
from zmqchat.features.importing.loading.builder import PartBuilder
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.conversion import Converter, Lookups, team_id
from zmqchat.features.importing.loading.numbering import Fate, Numbering
from zmqchat.features.importing.loading.profiles import Profile
from zmqchat.features.importing.loading.rows import CaseRow, Part
from zmqchat.features.importing.loading.staging import PROGRESS_RECORDS, RATINGS, StagedHistory
from zmqchat.features.importing.loading.targets import Target
from zmqchat.features.importing.loading.threads import Threads
from zmqchat.features.labels.queries import MAX_PER_TOPIC
from zmqchat.protocol.cases import CLOSING_ACTIONS, NOTE
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.messages import edits


class Plan:
    """The import of one history. Making it stores only agents, labels and the content of files."""

    def __init__(
        self,
        context: Context,
        lookups: Lookups,
        staged: StagedHistory,
        profile: Profile,
        target: Target,
    ) -> None:
        self._context = context
        self._labels = lookups.labels
        self._record = staged.history.conversation
        self.staged = staged
        self.profile = profile
        self.target = target
        self.skipped_notes = 0  # those of messages that are too old
        self.numbering = numbering = Numbering(context, staged, target)
        self.builder = PartBuilder(context, target, numbering, team_id(self._record.team) or None)
        customer = Agent(target.name, profile.display_name or None)
        self._convert = Converter(context, lookups, staged, numbering, customer)
        here = self.builder.case
        self._updated_at = staged.to_ms(self._record.updated_at) if self._record.updated_at else 0
        is_outdated = context.source.is_archive and 0 < self._updated_at < here.updated_at
        self._follows = target.is_untouched and (numbering.has_new or not is_outdated)
        is_done = case_state.is_done_afterwards(
            here, done=self._record.done, follows=self._follows, has_new=numbering.has_new
        )
        site = get_customer_site(target.name) or profile.details.visit.site
        self._threads = Threads(staged, numbering, self.builder, site, is_done=is_done)
        # An export of this very conversation has nothing new from before its last change.
        self._own_until_ms = (here.updated_at or context.now_ms()) if numbering.own_seq else 0

    def parts(self) -> Iterator[Part]:
        for count, _ in enumerate(self._add_records(), 1):
            if self.builder.is_full:
                yield self.builder.take()
            if not count % PROGRESS_RECORDS:
                self._context.report_progress()
        self._set_case()
        part = self.builder.take()
        marks = map(self._context.keys.mark, self.staged.history.marks)
        part.marks = [key for key in marks if keys.find_shared(self._context.database, key) is None]
        part.is_last = True
        yield part

    def _add_records(self) -> Iterator[None]:
        """Yield before each record, where a part may end."""
        staged, entries = self.staged, iter(self.staged.entries)
        entry = next(entries, None)
        for position, message in enumerate(staged.messages):
            while entry is not None and self._is_before(entry, position):
                yield
                self._add_entry(entry, position)
                entry = next(entries, None)
            yield
            self._add_message(message, position)
        while entry is not None:
            yield
            self._add_entry(entry, len(staged.seqs))
            entry = next(entries, None)
        self._threads.finish(follows=self._follows)
        yield from self._add_waits()
        if self.numbering.has_new or not self.numbering.own_seq:
            yield from self._add_labels()

    def _is_before(self, entry: Entry, position: int) -> bool:
        if entry.seq is None:
            return self.staged.to_ms(entry.create_time) < self.staged.times[position]
        return entry.seq < self.staged.seqs[position]

    def _add_message(self, record: Message, position: int) -> None:
        numbering, time_ms = self.numbering, self.staged.times[position]
        fate, seq = numbering.fates[position], numbering.seqs[position]
        self._convert.advance(time_ms)
        self._threads.before_message(fate, seq, time_ms)
        if fate == Fate.NEW:
            message = self._convert.message(record, seq, time_ms)
            extra_chars = self.staged.history.count_extra_chars(record)
            self.builder.add_message(message, numbering.keys[position], extra_chars)
        elif fate != Fate.KNOWN or seq <= numbering.own_seq:
            return
        elif record.version:
            edit = self._convert.edit(record, seq)
            if edits.find_outdated(self._context.database, self.target.name, edit):
                self.builder.add_edit(edit)
        by_desk = record.author != self.staged.name
        agent = self._convert.author(record.author, record.agent) if by_desk else None
        self._threads.after_message(record, agent, seq, time_ms)

    def _add_entry(self, record: Entry, next_position: int) -> None:
        numbering, threads, seqs = self.numbering, self._threads, self.staged.seqs
        time_ms, is_rating = self.staged.to_ms(record.create_time), record.kind in RATINGS
        source_seq = seqs[next_position - 1] if next_position else 0
        source_seq = source_seq if record.seq is None else record.seq
        is_skipped = seqs and numbering.fates[max(0, next_position - 1)] == Fate.TOO_OLD
        key = f"entry {record.id}"
        if self._context.source.shares_ids and self.builder.is_known(f"message {record.id}"):
            return  # an earlier run took it to be public
        if is_skipped and record.kind == NOTE:
            self.skipped_notes += not self.builder.is_known(key)
        if is_skipped or time_ms <= self._own_until_ms or not self.builder.add_key(key):
            return
        threads.before_entry(time_ms, is_rating=is_rating)
        row = self._convert.entry(record, numbering.find_seq(source_seq))
        if is_rating and not row.given_to and not self.staged.has_closings:
            row.given_to = threads.current.agent.name if threads.current.agent else None
        self.builder.add_entry(row)
        if row.kind in CLOSING_ACTIONS:
            threads.after_closing(row, source_seq)

    def _add_waits(self) -> Iterator[None]:
        oldest_ms = max(self._own_until_ms + 1, self.numbering.oldest_ms)
        previous, repeats = None, 0
        for record in self.staged.waits if self.builder.updated_at or self._updated_at else ():
            yield
            if self.staged.to_ms(record.ended_at) < oldest_ms:
                continue
            row = self._convert.wait(record)
            previous, repeats = row.since, repeats + 1 if row.since == previous else 0
            if self.builder.add_key(f"wait {row.since} {repeats}"):
                self.builder.updated_at = self.builder.updated_at or self._updated_at
                self.builder.add_wait(row)

    def _add_labels(self) -> Iterator[None]:
        builder = self.builder
        for thread in self._threads.all:
            if thread.record is None or not thread.record.labels:
                continue
            yield
            seq = thread.last_seq
            if self.staged.has_closings:
                seq = self.numbering.find_seq(thread.record.first_seq)
            if (topic := builder.find_topic(seq)) is None:
                continue
            for label in map(self._labels.find, thread.record.labels[:MAX_PER_TOPIC]):
                if label and builder.add_key(f"label {topic.first_seq} {label}"):
                    builder.add_label(topic, label)

    def _set_case(self) -> None:
        builder, has_new = self.builder, self.numbering.has_new
        if not (self._follows or has_new):
            return
        builder.updated_at = max(builder.updated_at, self._updated_at)
        case = case_state.append(builder.case, builder.last_seq)
        case = case_state.merge(case, self._source_case(), follows=self._follows, has_new=has_new)
        if has_new or case != builder.case:
            case = self._with_read_marks(case)
        builder.case = case

    def _source_case(self) -> CaseRow:
        record, since = self._record, self._threads.waiting_since
        if record.waiting_since is not msgspec.UNSET:
            since = self.staged.to_ms(record.waiting_since) if record.waiting_since else None
        assignee = self._convert.author(record.assignee) if record.assignee else None
        if assignee and (assignee.is_erased or assignee.name == self.target.name):
            assignee = None
        return CaseRow(
            is_done=record.done,
            is_urgent=record.urgent and not record.done,
            waiting_since=None if record.done else since,
            assignee=assignee.name if assignee else None,
            team=team_id(record.team) or None,
            is_for_person=self._threads.current.agent is not None,
        )

    def _with_read_marks(self, case: CaseRow) -> CaseRow:
        """Without marks from the source, only the open questions are unread."""
        record, find_seq = self._record, self.numbering.find_seq
        customer_seq = case.last_seq
        desk_seq = case.last_seq if case.waiting_since is None else self._threads.answered_seq
        if record.customer_read_seq is not None:
            customer_seq = find_seq(record.customer_read_seq)
        if record.desk_read_seq is not None:
            desk_seq = find_seq(record.desk_read_seq)
        if self._follows:
            return case._replace(customer_read_seq=customer_seq, desk_read_seq=desk_seq)
        desk_seq = min(case.desk_read_seq, max(desk_seq, self.numbering.start_seq))
        return case._replace(desk_read_seq=desk_seq)
