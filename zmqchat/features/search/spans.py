"""Finds the messages that are not in the search index yet.

The indexer works through them, and a search scans them directly.
"""

from collections.abc import Sequence
from typing import Any, NamedTuple

import peewee
from peewee import fn

from zmqchat.features.search.scope import Scope
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.models import (
    ConversationTable,
    IndexProgressTable,
    MessageTable,
    fetch_rows,
)


class Span(NamedTuple):
    """A conversation's range of unindexed seqs. It may have gaps, or be empty."""

    conversation: int
    first: int  # first unindexed seq
    last: int
    updated_at: int  # when the conversation last changed

    @property
    def message_count(self) -> int:
        """The maximum number of messages in the span."""
        return self.last - self.first + 1


INDEXED_SEQ = fn.COALESCE(IndexProgressTable.seq, 0)


def _read_spans(database: Database, where: Any, order_by: Any, limit: int) -> list[Span]:
    return [Span(*row) for row in fetch_rows(database, _select_spans(where, order_by, limit))]


def _select_spans(where: Any, order_by: Any, limit: int) -> Any:
    return (
        ConversationTable.select(
            ConversationTable.id,
            INDEXED_SEQ + 1,
            ConversationTable.last_seq,
            ConversationTable.updated_at,
        )
        .join(
            IndexProgressTable,
            peewee.JOIN.LEFT_OUTER,
            on=IndexProgressTable.conversation == ConversationTable.id,
        )
        .where(where)
        .order_by(order_by)
        .limit(limit)
    )


def indexed_until(database: Database) -> int:
    """Return the time before which all changes are indexed, in milliseconds since 1970."""
    return int(key_values.get(database, key_values.SEARCH_SINCE) or 0)


def newest_change_ms(database: Database) -> int:
    return next((changed_at for (changed_at,) in _select_newest_change(database)), 0)


@PreparedQuery
def _select_newest_change() -> Any:
    changed = ConversationTable.updated_at
    return ConversationTable.select(changed).order_by(changed.desc()).limit(1)


def list_recent_spans(database: Database, since_ms: int, limit: int, scope: Scope) -> list[Span]:
    """List the unindexed spans of conversations changed since ``since_ms``, newest first."""
    where = _is_behind(since_ms - LOOK_BACK_MS) & scope.where
    return _read_spans(database, where, ConversationTable.updated_at.desc(), limit)


def list_unindexed_spans(database: Database, since_ms: int, limit: int) -> list[Span]:
    """List the unindexed spans of conversations changed since ``since_ms``, oldest first."""
    return [Span(*row) for row in _select_unindexed(database, since_ms - LOOK_BACK_MS, limit)]


@PreparedQuery
def _select_unindexed(since_ms: int, limit: int) -> Any:
    return _select_spans(_is_behind(since_ms), ConversationTable.updated_at, limit)


def _is_behind(since_ms: int) -> Any:
    return (ConversationTable.updated_at >= since_ms) & (ConversationTable.last_seq > INDEXED_SEQ)


def list_spans_before(database: Database, conversation: int, limit: int) -> list[Span]:
    """List the conversations created before ``conversation``, newest first."""
    return _read_spans(
        database, ConversationTable.id < conversation, ConversationTable.id.desc(), limit
    )


def limit_spans(max_messages: int, spans: Sequence[Span], *, newest: bool = False) -> list[Span]:
    """Truncate spans to a total number of messages.

    The last span keeps its oldest messages, or its newest ones if ``newest`` is set.
    """
    truncated, remaining = [], max_messages
    for span in spans:
        if remaining <= 0:
            break
        if newest:
            truncated.append(span._replace(first=max(span.first, span.last - remaining + 1)))
        else:
            truncated.append(span._replace(last=min(span.last, span.first + remaining - 1)))
        remaining -= span.message_count
    return truncated


def in_spans(spans: Sequence[Span]) -> Any:
    """Build a condition that matches messages in any of ``spans``, which must not be empty."""
    conditions = [
        (MessageTable.conversation == span.conversation)
        & MessageTable.seq.between(span.first, span.last)
        for span in spans
    ]
    return _any_of(conditions)


def _any_of(conditions: Sequence[Any]) -> Any:
    """Join conditions with OR as a balanced tree, since a long chain would nest too deeply."""
    if len(conditions) == 1:
        return conditions[0]
    half = len(conditions) // 2
    return _any_of(conditions[:half]) | _any_of(conditions[half:])
