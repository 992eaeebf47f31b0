"""Advances read marks inside a batch's transaction.

A *read mark* is the sequence number (seq) of the last message that the customer or the desk has
read. A conversation's *head* is its row, with its latest seq and both read marks.
"""

from __future__ import annotations

from collections.abc import Sequence

from zmqchat.store.dialects.base import (
    Cursor,
    HeadRow,
    MarkUpdate,
    Statements,
)
from zmqchat.store.queue import ReadMarkJob
from zmqchat.store.records import Side

_FIELD_BY_SIDE = {Side.CUSTOMER: "customer_read_seq", Side.DESK: "desk_read_seq"}


def advance_marks(
    cursor: Cursor,
    statements: Statements,
    jobs: Sequence[tuple[int, ReadMarkJob]],
    heads: dict[str, HeadRow],
    new_message_counts: dict[str, list[int]],
) -> dict[int, int]:
    """Store the read marks that move forward; return their new seqs by job index.

    ``new_message_counts`` has each conversation's messages in this batch: [total, from the desk].
    """
    seqs: dict[int, int] = {}
    advanced: dict[str, MarkUpdate] = {}
    for index, mark in jobs:
        head = heads.get(mark.conversation)
        if head is None:
            continue
        marks = advanced.get(head.customer) or MarkUpdate(
            head.customer_read_seq, head.desk_read_seq, head.id
        )
        seq = _clamp(mark, head, new_message_counts)
        field = _FIELD_BY_SIDE[mark.side]
        if seq > getattr(marks, field):
            advanced[head.customer] = marks._replace(**{field: seq})
            seqs[index] = seq
    if advanced:
        statements.set_read_marks(cursor, list(advanced.values()))
    return seqs


def _clamp(mark: ReadMarkJob, head: HeadRow, new_message_counts: dict[str, list[int]]) -> int:
    """Clamp a read mark to the last seq before this batch; the reader cannot have seen more.

    If the reader has read up to that seq and wrote all of the conversation's messages in this
    batch, those messages count as read too.
    """
    added_count, desk_count = new_message_counts.get(head.customer, (0, 0))
    previous_last_seq = head.last_seq - added_count
    wrote_all = desk_count == (added_count if mark.side is Side.DESK else 0)
    return (
        head.last_seq
        if wrote_all and mark.seq >= previous_last_seq
        else min(mark.seq, previous_last_seq)
    )
