"""Reads the messages that the indexer stores in one transaction."""

import bisect
import itertools
from typing import Any, NamedTuple

import peewee

from zmqchat.features.search.spans import INDEXED_SEQ, Span, in_spans, limit_spans
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import IndexProgressTable, MessageTable, fetch_rows

BATCH_CHARS = 20_000  # a batch has at least one message; a very long one takes 0.1 s

_COLUMNS = (MessageTable.id, MessageTable.version, MessageTable.msg)


class IndexBatch(NamedTuple):
    """Messages that continue the indexed part of their conversations without a gap."""

    texts: list[tuple[int, int, str]]  # id, version and text, in id order
    seqs_before: dict[int, int]  # the last indexed seq, by conversation
    seqs_after: dict[int, int]


def read_by_id(
    database: Database, after_id: int, last_id: int, limit: int
) -> tuple[IndexBatch, int]:
    """Read a batch from a range of ids; also return the id after which to continue.

    A message is skipped if the previous one in its conversation is neither indexed nor read.
    """
    rows = _select_by_id(database, after_id, last_id, limit)
    chars = list(itertools.accumulate([len(row[2]) for row in rows]))
    count = max(1, bisect.bisect(chars, BATCH_CHARS))
    batch = IndexBatch([], {}, {})
    texts, seqs_before, seqs_after = batch
    for message_id, version, msg, conversation, seq, indexed_seq in rows[:count]:
        if seq == seqs_after.get(conversation, indexed_seq) + 1:
            texts.append((message_id, version, msg))
            seqs_before[conversation] = indexed_seq
            seqs_after[conversation] = seq
    has_more = count < len(rows) or len(rows) == limit
    return batch, rows[count - 1][0] if has_more else last_id


@PreparedQuery
def _select_by_id(after_id: int, last_id: int, limit: int) -> Any:
    message = MessageTable
    same_conversation = IndexProgressTable.conversation == message.conversation
    return (
        message.select(*_COLUMNS, message.conversation, message.seq, INDEXED_SEQ)
        .join(IndexProgressTable, peewee.JOIN.LEFT_OUTER, on=same_conversation)
        .where(message.id > after_id, message.id <= last_id, message.seq > INDEXED_SEQ)
        .order_by(message.id)
        .limit(limit)
    )


def read_by_conversation(database: Database, spans: list[Span], limit: int) -> IndexBatch:
    """Read a batch from the start of ``spans``, which must not be empty."""
    while True:
        spans = limit_spans(limit, spans)
        texts = fetch_rows(database, MessageTable.select(*_COLUMNS).where(in_spans(spans)))
        if limit == 1 or sum(len(msg) for _, _, msg in texts) <= BATCH_CHARS:
            return IndexBatch(
                sorted(texts),
                {span.conversation: span.first - 1 for span in spans},
                {span.conversation: span.last for span in spans},
            )
        limit //= 2
