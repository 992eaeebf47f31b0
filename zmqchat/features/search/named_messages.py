"""Finds messages by customer name plus search words, such as ``miller refund``."""

from zmqchat.features.search import customers
from zmqchat.features.search.records import Hit
from zmqchat.protocol.ngrams import split_runs
from zmqchat.protocol.search_text import fold
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.messages.conversations import message_rows
from zmqchat.store.models import ConversationTable, MessageTable

MAX_CUSTOMERS = 10
MAX_MESSAGES = 200  # scanned per customer, newest first


def find(database: Database, query: str, limit: int, viewer: Viewer = UNRESTRICTED) -> list[Hit]:
    """Return the newest matches. The query must start or end with a word of the customer's name."""
    hits = []
    for customer, words in list(_find_customers(database, query, viewer).items())[:MAX_CUSTOMERS]:
        where = (ConversationTable.customer == customer) & ~MessageTable.is_withdrawn
        for row in message_rows(database, where, MessageTable.seq.desc(), MAX_MESSAGES):
            text = fold(row.msg)
            if all(word in text for word in words):
                hits.append(Hit(row.to_message(), customer, format_id(row.id)))
    return sorted(hits, key=lambda hit: hit.cursor, reverse=True)[:limit]


def _find_customers(database: Database, query: str, viewer: Viewer) -> dict[str, set[str]]:
    """Find the customers named in ``query``, and map each to the query's remaining words."""
    words = split_runs(fold(query))
    remaining_words = {}
    for word in (words[0], words[-1]) if len(words) > 1 else ():
        users = customers.find_by_name_word(database, word, viewer)
        names = accounts.display_names(database, set(users))
        for user in users:
            name_words = set(split_runs(fold(names.get(user, ""))))
            if word in name_words and (others := set(words) - name_words):
                remaining_words[user] = others
    return remaining_words
