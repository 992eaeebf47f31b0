"""Indexes messages for search shortly after they are committed.

Indexing in the same transaction would double the cost of storing a message. Instead, each step
indexes a batch in its own transaction, which locks out erasures and other indexers. Sequence
numbers (seqs) are assigned in commit order, so one seq per conversation is enough to record
progress.

New messages are indexed in id order, which writes the fewest pages. That misses messages that are
committed out of order, so the indexer then checks the conversations that have changed. On startup
it checks all conversations once (the *sweep*), newest first, to fill any gaps left by a crash.

No position passes the present. Messages with ids from the future are found by their conversations.

Indexing blocks other writers on SQLite, so it adapts to the cluster's message rate. The indexer
runs half of the time on an idle cluster and much less on a busy one. It pauses under very high
load. Searches scan any messages that have not been indexed yet.

A node skips its step if another node has stored progress since its last one. So mostly one node
indexes, without a lease that an idle cluster would have to renew.
"""

import itertools
import time
from collections.abc import Iterator, Sequence
from typing import Any

import peewee

from zmqchat.features.search import index_merger
from zmqchat.features.search.customers import EMAIL_SOURCE, NAME_SOURCE
from zmqchat.features.search.field_index import FieldIndexer
from zmqchat.features.search.index_batches import IndexBatch, read_by_conversation, read_by_id
from zmqchat.features.search.index_writer import IndexWriter
from zmqchat.features.search.notes import NOTES
from zmqchat.features.search.spans import (
    Span,
    indexed_until,
    list_spans_before,
    list_unindexed_spans,
    newest_change_ms,
)
from zmqchat.features.search.word_index import WordIndexer
from zmqchat.features.search.word_repair import WordRepair
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.protocol.ngrams import tokenize
from zmqchat.store.db import key_values
from zmqchat.store.db.clock import Pause, StoreClock, first_future_id, latest_plausible_ms
from zmqchat.store.db.dialects.base import Database, SearchStatements, expand_rows
from zmqchat.store.db.ids import lowest_id
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ConversationTable, IndexProgressTable, MessageTable, SettingTable

# Keep batches small: a step holds the GIL while preparing, and the SQLite lock while writing.
BATCH_MESSAGES = 50
BATCH_CONVERSATIONS = 50
SWEEP_CONVERSATIONS = 200

BUSY_MESSAGES = 200  # the cluster is busy if it stored this many messages within `BUSY_MS`
BUSY_MS = 1000
IDLE_MS = 2000  # the cluster is idle after this long without a message
IDLE_DUTY_CYCLE = 0.5  # fraction of time spent indexing while idle
IDLE_BATCH_FACTOR = 10
BUSY_PAUSE_FACTOR = 4.0  # on a busy machine, the pause is this multiple of a step's duration
MAX_WAIT_S = 20.0  # longest pause under load, since a search scans only 5,000 unindexed messages
COLLECT_S = 5.0  # while messages keep arriving, wait this long for fuller batches
MAX_REST_MS = 60_000  # even without a sign of work, the indexer runs this often
POLL_INTERVAL_S = 1.0  # polling interval while the index is up to date


class Indexer:
    """Updates the search index of one database; all methods block."""

    def __init__(
        self, transactions: Transactions, search: SearchStatements, clock: StoreClock
    ) -> None:
        self._transactions = transactions
        self._search = search
        self._clock = clock
        self._writer = IndexWriter(transactions)
        lock = search.with_row_lock
        self._lock_progress = PreparedQuery(lambda: lock(_progress_row(), shared=False))
        self._lock_messages = PreparedQuery[[list[int]]](
            lambda ids: lock(_versions(ids), shared=True)
        )
        self._word_indexers = [
            WordIndexer(transactions, self._writer, source)
            for source in (NAME_SOURCE, EMAIL_SOURCE, NOTES)
        ]
        self._field_indexer = FieldIndexer(transactions, self._writer)
        self._all_word_indexers = [*self._word_indexers, *self._field_indexer.indexers]
        self._word_repair = WordRepair(transactions, self._writer, self._all_word_indexers)
        # Conversation id reached by the startup sweep, or None when it is done.
        self._sweep_cursor: int | None = MAX_NUMBER
        self._indexed_until_ms = 0  # valid once the sweep has finished
        self._stored_until_ms = 0  # the stored progress, as this node last read or wrote it
        self._caught_up_at = time.monotonic()  # when the index was last complete
        self._id_cursor: int | None = None  # indexing in id order continues after this message
        self._newest_id = 0  # at the last poll
        self._is_behind = True  # whether the last step left work
        self._is_idle = False
        self._was_overtaken = False  # whether another node indexed a batch of this run first
        self._rest = Pause()
        self._was_all_checked = False  # whether `has_work` looked for late commits too

    def close(self) -> None:
        """Wait for the current step to finish."""
        self._writer.close()

    @property
    def is_resting(self) -> bool:
        """Whether the last run was recent and left nothing, so that `has_work` can be asked."""
        return self._rest.is_active(self._clock.now_ms())

    def has_work(self, database: Database) -> bool:
        """Whether `run` may find anything. It can be repeated, and so suits `Store.poll`."""
        now_ms, self._was_all_checked = self._clock.now_ms(), self._is_collected
        return (
            bool(_select_nth_message(database, self._newest_id + 1, first_future_id(now_ms), 0))
            or any(indexer.has_changes(database, now_ms) for indexer in self._all_word_indexers)
            or self._field_indexer.has_new_import(database)
            or (
                self._was_all_checked
                and bool(list_unindexed_spans(database, self._indexed_until_ms, 1))
            )
        )

    def skip(self) -> float:
        """Call this instead of `run` if there is no work; return the seconds to wait."""
        if self._was_all_checked:
            self._caught_up_at = time.monotonic()
        return POLL_INTERVAL_S

    def run(self, since_ms: int) -> float:
        """Index some messages, customers and notes; return the seconds to wait afterwards.

        Changes since the previous run are dated ``since_ms`` or later, so no position stays beyond.
        """
        self._rest.end()
        self._set_back(since_ms)
        previous_id, self._newest_id = self._newest_id, self._read_newest_id()
        is_due = self._is_step_due(previous_id) and not self._follow_other_node()
        if is_due and self._should_pause():
            return POLL_INTERVAL_S
        self._is_idle = self._newest_id < lowest_id(self._clock.now_ms() - IDLE_MS)
        self._was_overtaken = False
        started, lock_time_before_s = time.monotonic(), self._writer.lock_time_s
        if is_due:
            self._is_behind = self.step()
        has_messages = self._is_behind and not self._was_overtaken  # leave them to the faster node
        has_more = self.step_words() or has_messages
        is_complete = not self._is_behind and self._newest_id == self._id_cursor
        if is_complete and not has_more and self._word_repair.is_done:
            self._rest.start(self._clock.now_ms(), MAX_REST_MS)
        elapsed_s = time.monotonic() - started
        if self._is_idle:
            pause_s = elapsed_s * (1 / IDLE_DUTY_CYCLE - 1)
        else:
            lock_time_s = self._writer.lock_time_s - lock_time_before_s
            pause_s = max(
                lock_time_s * (1 / self._search.duty_cycle - 1), elapsed_s * BUSY_PAUSE_FACTOR
            )
        return pause_s if has_more else max(pause_s, POLL_INTERVAL_S)

    def merge(self) -> float:
        """Remove some deleted words from SQLite's index; return the seconds to wait afterwards."""
        return self._writer.run(index_merger.step)

    def step_words(self) -> bool:
        """Index some customers, fields and notes; return whether there may be more."""
        now_ms = self._clock.now_ms()
        has_more = [self._word_repair.step(now_ms, self._clock.highest_ms)]
        has_more += [indexer.step(now_ms) for indexer in self._word_indexers]
        return self._field_indexer.step(now_ms) or any(has_more)

    def _set_back(self, time_ms: int) -> None:
        self._indexed_until_ms = min(self._indexed_until_ms, time_ms)
        for indexer in self._all_word_indexers:
            indexer.set_back(time_ms)

    def _read_newest_id(self) -> int:
        """Return the highest message id that is not from the future."""
        stop = first_future_id(self._clock.now_ms())
        return next((one for (one,) in _select_newest_id(self._transactions.reader, stop)), 0)

    def _read_newest_change_ms(self) -> int:
        return min(newest_change_ms(self._transactions.reader), self._clock.now_ms())

    def _follow_other_node(self) -> bool:
        """Adopt the progress that another node has stored; return whether there was any."""
        if self._sweep_cursor is not None or self._id_cursor is None:
            return False
        known_ms = self._stored_until_ms
        stored_ms = self._stored_until_ms = indexed_until(self._transactions.reader)
        if not known_ms < stored_ms <= latest_plausible_ms(self._clock.now_ms()):
            return False
        self._indexed_until_ms = max(self._indexed_until_ms, stored_ms)
        self._id_cursor = max(self._id_cursor, min(lowest_id(stored_ms), self._newest_id - 1))
        self._is_behind, self._caught_up_at = False, time.monotonic()
        return True

    def _should_pause(self) -> bool:
        """Whether to pause: the load is high, and the index is not far behind."""
        if time.monotonic() - self._caught_up_at > MAX_WAIT_S:
            return False
        first_id, reader = lowest_id(self._clock.now_ms() - BUSY_MS), self._transactions.reader
        return self._newest_id >= first_id and bool(
            _select_nth_message(reader, first_id, self._newest_id, BUSY_MESSAGES - 1)
        )

    @property
    def _is_collected(self) -> bool:
        return time.monotonic() - self._caught_up_at > COLLECT_S

    def _is_step_due(self, previous_id: int) -> bool:
        """Whether there is a backlog, the last step is old, or messages have stopped arriving."""
        if self._is_behind or self._is_collected:
            return True
        return self._newest_id == previous_id and self._newest_id != self._id_cursor

    @property
    def _batch_messages(self) -> int:
        return BATCH_MESSAGES * (IDLE_BATCH_FACTOR if self._is_idle else 1)

    def step(self) -> bool:
        """Index some messages; return whether there may be more."""
        reader = self._transactions.reader  # most steps find nothing to do
        has_more = self._index_new(reader)  # even during the sweep, which can take hours
        if self._sweep_cursor is not None:
            return self._sweep(reader, self._sweep_cursor)
        return has_more or self._index_changed(reader)

    def _index_new(self, reader: Database) -> bool:
        """Index a batch in id order; return whether there may be more."""
        newest_id = self._read_newest_id()
        if self._id_cursor is None or newest_id <= self._id_cursor:
            self._id_cursor = newest_id
            return False
        batch, last_id = read_by_id(reader, self._id_cursor, newest_id, self._batch_messages)
        if not batch.texts or self._store(batch):
            self._id_cursor = last_id
        return self._id_cursor < newest_id

    def _index_changed(self, reader: Database) -> bool:
        """Index a batch from recently changed conversations; return whether there may be more."""
        newest_ms = self._read_newest_change_ms()  # first, so the next step finds later changes
        spans = list_unindexed_spans(reader, self._indexed_until_ms, BATCH_CONVERSATIONS)
        completed = self._index(reader, spans)
        if completed == len(spans) < BATCH_CONVERSATIONS:
            self._indexed_until_ms = max(self._indexed_until_ms, newest_ms)
            self._caught_up_at = time.monotonic()
            return False
        reached_ms = spans[min(completed, len(spans) - 1)].updated_at
        self._indexed_until_ms = max(self._indexed_until_ms, min(reached_ms, newest_ms))
        return True

    def _sweep(self, reader: Database, last: int) -> bool:
        if last == MAX_NUMBER:
            self._indexed_until_ms = self._read_newest_change_ms()
        spans = list_spans_before(reader, last, SWEEP_CONVERSATIONS)
        unindexed = [span for span in spans if span.message_count]
        if self._index(reader, unindexed) < len(unindexed):
            return True
        self._sweep_cursor = spans[-1].conversation if len(spans) == SWEEP_CONVERSATIONS else None
        if self._sweep_cursor is None:
            self._stored_until_ms = indexed_until(reader)
            if self._stored_until_ms < self._indexed_until_ms:
                with self._transactions.write():
                    self._save_progress()
        return True

    def _index(self, reader: Database, spans: list[Span]) -> int:
        """Index one batch from the start of ``spans``; return the number of completed spans."""
        if not spans:
            return 0
        batch = read_by_conversation(reader, spans, self._batch_messages)
        if not self._store(batch):
            return 0
        return sum(batch.seqs_after.get(span.conversation) == span.last for span in spans)

    def _store(self, batch: IndexBatch) -> bool:
        """Add a batch to the index; return False if anything has changed since it was read.

        With SQLite the transaction blocks all other writes, so as much as possible is prepared in
        advance.
        """
        database = self._transactions.database
        versions = {message_id: version for message_id, version, _ in batch.texts}
        changes = list(_write_statements(database, batch))

        def store() -> bool:
            # This waits for any other node that is indexing.
            ((since_ms,),) = self._lock_progress(database)
            indexed_seqs = dict.fromkeys(batch.seqs_before, 0)
            indexed_seqs.update(_select_indexed_seqs(database, list(indexed_seqs)))
            if indexed_seqs != batch.seqs_before:
                self._was_overtaken = True
                return False
            _lock_conversations(database, list(indexed_seqs))
            if dict(self._lock_messages(database, list(versions))) != versions:
                return False  # some of the messages have been deleted or edited
            for change in changes:
                database.execute_sql(*change)
            if self._sweep_cursor is None and int(since_ms) < self._indexed_until_ms:
                self._save_progress()
            return True

        return self._writer.write(store)

    def _save_progress(self) -> None:
        database = self._transactions.database
        self._stored_until_ms = max(indexed_until(database), self._indexed_until_ms)
        _update_progress(database, str(self._stored_until_ms))


def _lock_conversations(database: Database, ids: list[int]) -> None:
    """Lock in name order, like the writer. The marks' foreign key would lock in batch order."""
    if isinstance(database, peewee.MySQLDatabase):
        _lock_by_name(database, [name for (name,) in _select_names(database, ids)])


@PreparedQuery
def _select_names(ids: list[int]) -> Any:
    return ConversationTable.select(ConversationTable.customer).where(ConversationTable.id.in_(ids))


@PreparedQuery
def _lock_by_name(names: list[str]) -> Any:
    """The selected column is not in the index, so that the rows themselves are locked too."""
    table = ConversationTable
    by_name = peewee.NodeList((table, peewee.SQL("FORCE INDEX (conversation_customer)")))
    query = table.select(table.last_seq).from_(by_name).where(table.customer.in_(names))
    return query.for_update("LOCK IN SHARE MODE")  # type: ignore[arg-type]  # peewee takes a clause


@PreparedQuery
def _update_progress(since_ms: str) -> Any:
    return SettingTable.update(value=since_ms).where(SettingTable.key == key_values.SEARCH_SINCE)


@PreparedQuery
def _select_nth_message(first_id: int, last_id: int, offset: int) -> Any:
    query = MessageTable.select(MessageTable.id).where(MessageTable.id.between(first_id, last_id))
    return query.order_by(MessageTable.id).limit(1).offset(offset)


@PreparedQuery
def _select_newest_id(stop: int) -> Any:
    query = MessageTable.select(MessageTable.id).where(MessageTable.id < stop)
    return query.order_by(MessageTable.id.desc()).limit(1)


def _progress_row() -> Any:
    return SettingTable.select(SettingTable.value).where(
        SettingTable.key == key_values.SEARCH_SINCE
    )


def _versions(ids: list[int]) -> Any:
    query = MessageTable.select(MessageTable.id, MessageTable.version)
    return query.where(MessageTable.id.in_(ids))


@PreparedQuery
def _select_indexed_seqs(conversations: list[int]) -> Any:
    query = IndexProgressTable.select(IndexProgressTable.conversation, IndexProgressTable.seq)
    return query.where(IndexProgressTable.conversation.in_(conversations))


def _write_statements(database: Database, batch: IndexBatch) -> Iterator[tuple[str, Sequence[Any]]]:
    """Yield the statements that store tokens and progress, in plain SQL for speed."""
    placeholders = f"[({database.param},{database.param})]"
    # Keep the id order: FTS5 writes a new segment whenever the row id decreases.
    if rows := [(message_id, tokenize(msg)) for message_id, _, msg in batch.texts]:
        sql = f"INSERT INTO search_text (message, tokens) VALUES {placeholders}"  # noqa: S608 - placeholders only
        yield expand_rows(sql, len(rows)), list(itertools.chain(*rows))
    sql = f"REPLACE INTO search_mark (conversation, seq) VALUES {placeholders}"  # noqa: S608 - as above
    yield expand_rows(sql, len(batch.seqs_after)), list(itertools.chain(*batch.seqs_after.items()))
