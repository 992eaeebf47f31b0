"""The timed job that stores the topics of cases that were closed by release 0.2."""

from __future__ import annotations

from collections.abc import Callable

from zmqchat.protocol.cases import CLOSING_ACTIONS
from zmqchat.store.cases import case_entries, topics
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs.timed_worker import TimedJob, throttled
from zmqchat.store.models import CaseEntryTable, ConversationTable, fetch_rows

CHECK_INTERVAL_MS = 30_000
BATCH_ENTRIES = 10


def topic_backfill_job(store: Store, now_ms: Callable[[], int]) -> TimedJob:
    is_due = throttled(lambda: store.read(_find_pending), CHECK_INTERVAL_MS, now_ms)
    return TimedJob("topic backfill", is_due, lambda: store.write(_step))


def _find_pending(database: Database) -> list[str]:
    query = CaseEntryTable.select(ConversationTable.customer).join(ConversationTable)
    query = query.where(CaseEntryTable.kind.in_(CLOSING_ACTIONS), CaseEntryTable.seq.is_null())
    return sorted({customer for (customer,) in fetch_rows(database, query.limit(BATCH_ENTRIES))})


def _step(transactions: Transactions) -> None:
    database, table = transactions.database, ConversationTable
    with transactions.write() as now_ms:
        for customer in _find_pending(database):  # sorted, which is the writer's lock order
            case_entries.lock_case(database, customer)
            if (conversation := topics.find_conversation(database, customer)) is None:
                continue  # erased in the meantime
            old_case = case_entries.read_case(database, customer)
            topics.sync(database, conversation)
            if case_entries.read_case(database, customer) != old_case:
                where = table.id == conversation.id
                case_entries.update_case(database, now_ms, where, {}, new_entries=0)
