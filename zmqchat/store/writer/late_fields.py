"""Routes an erased user who has returned: her fields are stored only after her first message."""

from peewee import fn

from zmqchat.store.cases import case_history, cases, topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_events import FieldsArrived
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, TeamSource
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import find_erasure_time
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import CaseEntryTable, ConversationTable, MessageTable
from zmqchat.store.writer import customer_fields
from zmqchat.store.writer.routing import Router


def route(transactions: Transactions, router: Router, customer: str) -> cases.CaseUpdate | None:
    """Give her the team that her fields match, unless she chose one, or the staff have acted."""
    if not find_erasure_time(transactions.reader, transactions.erased_names.hash_name(customer)):
        return None
    database = transactions.database
    with transactions.write() as now_ms:
        lock_case(database, customer)
        row = topics.find_conversation(database, customer)
        if row is None or _has_staff_acted(database, row):
            return None
        # Her fields route her only once. A team without a stored source may be her choice.
        if row.team_source != TeamSource.RULE and (row.team_source or row.team):
            return None
        team = router.match_fields(customer_fields.read(database, [customer]).get(customer))
        if team is None or team == row.team:
            return None
        return cases.apply(transactions, now_ms, row, FieldsArrived(team))


def _has_staff_acted(database: Database, row: ConversationTable) -> bool:
    """Automatic assignment, offered articles and notices do not count."""
    entry, message = CaseEntryTable, MessageTable
    is_manual = fn.COALESCE(entry.author, "") != SYSTEM_AUTHOR.account
    actions = entry.select().where(entry.conversation == row.id, is_manual)
    answers = message.select().where(
        message.conversation == row.id, case_history.is_answer(row.customer)
    )
    return bool(row.labels or actions.exists(database) or answers.exists(database))
