"""Collects one customer's new rows into parts, each of which leaves a valid conversation."""

import bisect
from typing import Any

from zmqchat.features.importing.loading import case_state
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.numbering import Numbering, find_time
from zmqchat.features.importing.loading.rows import (
    CHARS_PER_ROW,
    CaseRow,
    EntryRow,
    NewMessage,
    Part,
    TopicRow,
    WaitRow,
)
from zmqchat.features.importing.loading.targets import Target
from zmqchat.features.labels.queries import MAX_PER_TOPIC
from zmqchat.features.search.notes import NOTES
from zmqchat.store.cases import topics
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.messages.edits import ImportedEdit
from zmqchat.store.models import TopicTable

# A longer history takes several transactions, and stays incomplete if its conversation continues
# between them. A higher limit would make the chat wait too long for SQLite's write lock.
PART_ROWS = 10_000
_FILE_ROWS = 50  # a part's files must all arrive before its first upload expires
_EDIT_ROWS = 50
_EXTRA_CHARS_PER_ROW = 400  # they are not indexed, but a server may limit a transaction's size


class PartBuilder:
    """Tracks the conversation and its topics as they will be after the rows added so far."""

    def __init__(
        self, context: Context, target: Target, numbering: Numbering, team: str | None
    ) -> None:
        self._context = context
        self._known = numbering.known
        self.part = Part(before=target.case)
        self.case = target.case or CaseRow(team=team)
        self.last_seq = numbering.start_seq
        self.updated_at = self.case.updated_at
        self.topics = _read_topics(context, target)
        self._stored_seqs = {topic.first_seq for topic in self.topics}
        is_current = self.case.is_done or not self.case.is_topic_ended
        labels = self.case.labels or "" if is_current else ""
        self._labels = [int(label) for label in labels.split(",") if label]

    @property
    def is_full(self) -> bool:
        return self.part.weight >= PART_ROWS

    @property
    def open_topic(self) -> TopicRow | None:
        return self.topics[-1] if self.topics and self.topics[-1].ended_at is None else None

    def find_topic(self, seq: int) -> TopicRow | None:
        index = bisect.bisect_right(self.topics, seq, key=lambda topic: topic.first_seq)
        return self.topics[index - 1] if index else None

    def count_new_topics(self) -> int:
        return len(self.topics) - len(self._stored_seqs)

    def is_known(self, text: str) -> bool:
        return self._context.keys.number(text) in self._known

    def add_key(self, text: str) -> bool:
        """Return False if the record that a text identifies was imported before."""
        if (key := self._context.keys.number(text)) in self._known:
            return False
        self._known[key] = 0
        self.part.keys.append((key, 0))
        return True

    def add_message(self, message: NewMessage, key: int, extra_chars: int) -> None:
        row, part = message.row, self.part
        part.messages.append(message)
        part.keys.append((key, row.seq))
        part.weight += (_FILE_ROWS if message.attachment else 1) + len(row.msg) / CHARS_PER_ROW
        part.weight += extra_chars / _EXTRA_CHARS_PER_ROW
        self.last_seq, self.updated_at = row.seq, max(self.updated_at, row.create_time)

    def add_edit(self, edit: ImportedEdit) -> None:
        self.part.edits.append(edit)
        self.part.weight += _EDIT_ROWS + len(edit.text or "") / CHARS_PER_ROW

    def add_entry(self, row: EntryRow) -> None:
        words = sorted(NOTES.extract_words(row.kind, row.msg)) if row.msg else []
        self.part.entries.append((row, words))
        self.part.weight += 1 + len(words) / 4 + len(row.msg) / CHARS_PER_ROW
        self.updated_at = max(self.updated_at, row.create_time)

    def add_wait(self, row: WaitRow) -> None:
        self.part.waits.append(row)
        self.part.weight += 0.5

    def set_topic(self, row: TopicRow) -> None:
        index = bisect.bisect_left(self.topics, row.first_seq, key=lambda topic: topic.first_seq)
        if index == len(self.topics):
            self._labels = []
        elif self.topics[index].first_seq == row.first_seq:
            del self.topics[index]
        self.topics.insert(index, row._replace(entry=None))
        self.part.topics[row.first_seq] = row
        self.part.weight += 0.5

    def add_label(self, topic: TopicRow, label: int) -> None:
        if topic.first_seq == self.topics[-1].first_seq:
            if label in self._labels or len(self._labels) >= MAX_PER_TOPIC:
                return
            self._labels.append(label)
        if topic.ended_at is None:  # it may have no row yet
            self.part.topics[topic.first_seq] = topic
        self.part.labels.append((topic.first_seq, label))
        self.part.weight += 0.5

    def take(self) -> Part:
        """Complete the part, and begin the next one."""
        part, case = self.part, case_state.append(self.case, self.last_seq)
        case = case._replace(entries=case.entries + len(part.entries), updated_at=self.updated_at)
        if part.topics or part.labels:
            labels = topics.encode_labels(self._labels)
            case = case._replace(labels=labels, is_topic_ended=self.open_topic is None)
        if case != part.before:
            case = case._replace(case_version=max(case.case_version + 1, case.updated_at))
        part.after = case if part.before or case.updated_at else None
        self.case, self.part = case, Part(before=part.after)
        return part


def _read_topics(context: Context, target: Target) -> list[TopicRow]:
    """Read the stored topics, and add the open one if it has no row yet."""
    if target.case is None:
        return []
    database = context.database
    rows = [TopicRow(*row) for row in _select_topics(database, target.conversation_id)]
    if target.case.is_done or (rows and rows[-1].ended_at is None):
        return rows
    conversation = topics.find_conversation(database, target.name)
    seq = topics.find_current_start(database, conversation) if conversation else 0
    if seq > (rows[-1].first_seq if rows else 0):
        rows.append(TopicRow(seq, find_time(context, target, seq)))
    return rows


@PreparedQuery
def _select_topics(conversation: int) -> Any:
    table = TopicTable
    query = table.select(table.first_seq, table.started_at, table.ended_at, table.team)
    return query.where(table.conversation == conversation).order_by(table.first_seq)
