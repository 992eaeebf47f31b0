"""Stores the topics of the cases that were closed before there were topics."""

from peewee import chunked, fn

from zmqchat.protocol.cases import CLOSING_ACTIONS
from zmqchat.store.cases import case_entries, topics
from zmqchat.store.db.bulk import paced, scan
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import CaseEntryTable, ConversationTable, TopicTable

BATCH_CONVERSATIONS = 50


def store_missing(transactions: Transactions) -> None:
    database, table, entry = transactions.database, ConversationTable, CaseEntryTable
    kind = fn.COALESCE(entry.kind, "")  # avoids the large index on kind
    closings = entry.select().where(entry.conversation == table.id, kind.in_(CLOSING_ACTIONS))
    stored = TopicTable.select().where(TopicTable.conversation == table.id)
    is_missing = (table.imported_seq == 0) & ~fn.EXISTS(stored) & fn.EXISTS(closings)
    # As a condition, it would make one page read the whole table.
    rows = scan(transactions.reader, (table.customer, is_missing))
    for customers in chunked([name for _, name, missing in rows if missing], BATCH_CONVERSATIONS):
        with paced(), transactions.write():
            for customer in sorted(customers):  # the writer's lock order
                case_entries.lock_case(database, customer)
                if conversation := topics.find_conversation(database, customer):
                    topics.sync(database, conversation)
