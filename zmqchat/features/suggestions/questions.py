"""Reads what a customer has asked."""

from typing import Any, NamedTuple

from peewee import fn

from zmqchat.features.suggestions.question_text import MAX_READ_CHARS, essence
from zmqchat.protocol.cases import ArticleReason
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.rows import decode_file
from zmqchat.store.models import CaseEntryTable, ConversationTable, MessageTable
from zmqchat.store.models.suggestions import ReplyExampleTable

MAX_MESSAGES = 10  # how far back a question is searched
MAX_QUESTIONS = 3
NO_REPLY = ""  # in place of a reply's key: the suggestions did not fit


class AskedQuestion(NamedTuple):
    """A customer's message that is more than small talk."""

    customer: str
    text: str
    message: int
    seq: int
    version: int
    reply: str | None  # what has been learned about it
    learned_at: int | None


def read_open(database: Database, customer: str) -> list[AskedQuestion]:
    """Return the questions after the last answer or helpful article, oldest first."""
    asked = _read(database, customer, MAX_NUMBER, may_be_answered=False)
    ((helped_seq,),) = _select_helped_seq(database, customer)
    return [one for one in asked if one.seq > (helped_seq or 0)]


def read_last(database: Database, customer: str, seq: int | None) -> list[AskedQuestion]:
    """Return the questions of the customer's last turn, up to ``seq``."""
    return _read(database, customer, MAX_NUMBER if seq is None else seq, may_be_answered=True)


def _read(
    database: Database, customer: str, seq: int, *, may_be_answered: bool
) -> list[AskedQuestion]:
    found: list[AskedQuestion] = []
    for author, wants_person, file, text, *rest in _select_recent(database, customer, seq):
        if author != customer:
            if not may_be_answered and essence(text):
                break
        elif wants_person:  # a bot's answer has not helped
            may_be_answered = not found
        elif not (file and decode_file(file).name == text) and essence(text):
            found.append(AskedQuestion(customer, text, *rest))
            may_be_answered = False
        elif file or "@" in text or any(map(str.isdigit, text)):  # a detail that an agent asked for
            may_be_answered = not found
        else:
            may_be_answered = False
    return found[:MAX_QUESTIONS][::-1]


@PreparedQuery
def _select_recent(customer: str, seq: int) -> Any:
    message, example, head = MessageTable, ReplyExampleTable, ConversationTable
    text = fn.SUBSTR(message.msg, 1, MAX_READ_CHARS)
    conversation = head.select(head.id).where(head.customer == customer)
    return (
        message.select(message.author, message.wants_person, message.file, text)
        .select_extend(message.id, message.seq, message.version, example.reply, example.at)
        .left_outer_join(example)
        .where(message.conversation == conversation, message.seq <= seq)
        .where(~message.is_withdrawn, ~message.is_interim)
        .order_by(message.seq.desc())
        .limit(MAX_MESSAGES)
    )


@PreparedQuery
def _select_helped_seq(customer: str) -> Any:
    """Select where an article last helped, unless the customer has been waiting since before."""
    entry, head = CaseEntryTable, ConversationTable
    return (
        entry.select(fn.MAX(entry.seq))
        .join(head)
        .where(head.customer == customer, entry.added_reason == str(ArticleReason.HELPED))
        .where(head.waiting_since.is_null() | (head.waiting_since > entry.create_time))
    )
