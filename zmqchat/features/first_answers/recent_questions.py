"""Reads the first questions of recent chats, on which an owner tries first answers."""

import itertools

import msgspec

from zmqchat.config import Config
from zmqchat.features.assist import context
from zmqchat.features.suggestions.question_text import essence
from zmqchat.protocol.names import get_customer_channel, get_customer_site
from zmqchat.store.cases import junk
from zmqchat.store.cases.imported import IS_IMPORTED
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable, fetch_rows

MAX_QUESTIONS = 20
MAX_MESSAGES = 10  # of one question
MAX_CONVERSATIONS = 2000  # the newest ones, of any channel
MAX_CHATS = 200  # among those


class RecentQuestion(msgspec.Struct):
    """The redacted messages with which a customer began her newest topic."""

    messages: list[str]
    site: str
    language: str


def read(database: Database, config: Config) -> dict[str, RecentQuestion]:
    """Return the questions by customer, newest first."""
    table = ConversationTable
    query = table.select(table.customer).where(~IS_IMPORTED, ~junk.at_seq(table.last_seq))
    rows = fetch_rows(database, query.order_by(table.updated_at.desc()).limit(MAX_CONVERSATIONS))
    chats = [customer for (customer,) in rows if not get_customer_channel(customer)]
    found = {}
    for customer in chats[:MAX_CHATS]:
        if messages := _find_question(context.read_topic(database, customer)):
            visit = customer_profile.find(database, customer).visit
            site = config.find_site(get_customer_site(customer) or visit.site)
            found[customer] = RecentQuestion(
                messages, site.name if site else "", visit.used_language
            )
        if len(found) == MAX_QUESTIONS:
            break
    return found


def _find_question(topic: context.CurrentTopic) -> list[str]:
    """Return her first messages in a row that are more than a greeting, unless one has a file."""
    if topic.is_partial:
        return []  # its beginning was not read
    turns = itertools.dropwhile(
        lambda turn: not (turn.is_customer and (turn.has_file or essence(turn.text))), topic.turns
    )
    question = list(itertools.takewhile(lambda turn: turn.is_customer, turns))[:MAX_MESSAGES]
    return [] if any(turn.has_file for turn in question) else [turn.text for turn in question]
