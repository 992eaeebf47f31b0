"""Pointers between a conversation and a reply to it that came from another address."""

from zmqchat.protocol.cases import ReferenceReason
from zmqchat.store.cases import cases, references, topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_events import RepliedSeparately
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import CaseEntryTable

MAX_PER_MESSAGE = 10  # any reader of a mail can reply from any number of addresses


def record(transactions: Transactions, now_ms: int, answered: str, reply: str) -> cases.Updates:
    """Add a pointer to both, unless ``answered`` has this one since its last message."""
    database = transactions.database
    lock_case(database, answered)
    source = topics.find_conversation(database, answered)
    if source is None or answered == reply:
        return []
    is_pointer = references.has_reason(ReferenceReason.SEPARATE_REPLY)
    recent = references.read(database, answered, is_pointer, CaseEntryTable.seq == source.last_seq)
    if len(recent) >= MAX_PER_MESSAGE or any(one.other == reply for one in recent):
        return []
    row = cases.lock(database, reply)
    return [
        references.apply(transactions, now_ms, source, RepliedSeparately(is_source=True), row),
        references.apply(transactions, now_ms, row, RepliedSeparately(is_source=False), source),
    ]
