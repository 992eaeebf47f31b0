"""Reads the only customer data that the model may see: a conversation and its duplicates."""

import heapq
import re
from typing import Any, NamedTuple

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.answers.account_links import remove_account_links
from zmqchat.features.email.answers.reply_keys import remove_keys
from zmqchat.features.email.reading.sign_in_links import remove_links
from zmqchat.protocol.card_numbers import mask_card_numbers
from zmqchat.protocol.cases import ReferenceReason
from zmqchat.store.cases import references, topics
from zmqchat.store.channels import addresses, contacts, routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import PICTURE_PATH
from zmqchat.store.db.rows import decode_file
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows

MAX_MESSAGES = 100  # of each conversation
MAX_DUPLICATES = 10
_MAX_CHARS = 30_000  # more than any prompt holds
_PICTURE_URL = re.compile(f"({PICTURE_PATH}[0-9a-f]{{32}})")


class Turn(NamedTuple):
    """A redacted message. Of its file, not even the name is included."""

    is_customer: bool
    text: str
    has_file: bool = False
    is_forwarded: bool = False  # an agent has sent it, but someone else wrote it
    time_ms: int = 0


class CurrentTopic(NamedTuple):
    """The newest messages of a conversation's current topic or thread, oldest first."""

    turns: list[Turn]
    is_partial: bool = False
    subject: str = ""
    chat_language: str = ""
    conversations: tuple[str, ...] = ()  # whose messages were read

    @property
    def questions(self) -> list[str]:
        return [turn.text for turn in self.turns if turn.is_customer and turn.text]


def redact(text: str) -> str:
    """Remove sign-in links and reply keys, and mask card numbers even if masking is off."""
    text = remove_account_links(remove_links(text))
    parts = _PICTURE_URL.split(remove_keys(text))
    parts[::2] = map(mask_card_numbers, parts[::2])
    return "".join(parts)


def read_topic(database: Database, customer: str) -> CurrentTopic:
    return _read_from(database, customer, _find_topic_start(database, customer))


def read_thread(database: Database, customer: str, viewer: Viewer) -> CurrentTopic:
    """Read all topics of an e-mail conversation, and its contact's visible duplicates.

    A chat has no contact, so it never gets e-mail: anybody can type another person's address.
    """
    contact = contacts.read_heading(database, customer).contact
    start = 0 if contact else _find_topic_start(database, customer)
    own = _read_from(database, customer, start)
    visible = _list_duplicates(database, customer, viewer) if contact else []
    names = [one for one in visible if contacts.read_heading(database, one).contact == contact]
    names = names[-MAX_DUPLICATES:]
    parts = [*(_read_from(database, name, 0) for name in names), own]
    is_partial = (
        any(part.is_partial for part in parts)
        or not set(names).issuperset(_list_duplicates(database, customer, UNRESTRICTED))
        or bool(_select(customer).where(MessageTable.seq < start).exists(database))
    )
    return own._replace(
        turns=list(heapq.merge(*(part.turns for part in parts), key=lambda turn: turn.time_ms)),
        is_partial=is_partial,
        conversations=tuple(name for part in parts for name in part.conversations),
    )


def _list_duplicates(database: Database, customer: str, viewer: Viewer) -> list[str]:
    pointers = references.list_visible(database, customer, viewer)
    names = (one.other for one in pointers if one.reason == ReferenceReason.HAS_DUPLICATE)
    return [name for name in dict.fromkeys(names) if name != customer]


def _find_topic_start(database: Database, customer: str) -> int:
    conversation = topics.find_conversation(database, customer)
    return topics.find_current_start(database, conversation) if conversation else 0


def _read_from(database: Database, customer: str, start: int) -> CurrentTopic:
    if topics.find_conversation(database, customer) is None:
        return CurrentTopic([])
    query = _select(customer).where(MessageTable.seq >= start).order_by(MessageTable.seq.desc())
    rows = list(fetch_rows(database, query.limit(MAX_MESSAGES + 1)))
    forwarded = _find_forwarded(database, customer, rows)
    turns, size = [], 0
    for author, client_id, time_ms, text, file in rows[:MAX_MESSAGES]:
        caption, is_forwarded = redact(_caption(text, file)), (author, client_id) in forwarded
        turns.append(Turn(author == customer, caption, bool(file), is_forwarded, time_ms))
        if (size := size + len(text)) > _MAX_CHARS:
            break
    address = addresses.find_by_customer(database, customer)
    return CurrentTopic(
        turns[::-1],
        is_partial=len(turns) < len(rows),
        subject=redact(address.subject) if address else "",
        chat_language=customer_profile.find(database, customer).visit.used_language,
        conversations=(customer,) if turns else (),
    )


def read_text(database: Database, customer: str, seq: int) -> str:
    for *_, text, file in fetch_rows(database, _select(customer).where(MessageTable.seq == seq)):
        if _caption(text, file).strip():
            return redact(text)
    raise Refused(ErrorCode.NOT_FOUND, f"there is no message {seq} with a text")


def _find_forwarded(database: Database, customer: str, rows: list[Any]) -> set[tuple[str, str]]:
    """Return the author and the client id of each forwarded text."""
    authors = {routes.answer_key(author, client_id): author for author, client_id, *_ in rows}
    pinned = routes.find_pinned(database, customer, list(authors)) if authors else {}
    return {
        (authors[key], client_id)
        for key, route in pinned.items()
        if route.letter
        for client_id in route.letter.forwarded_ids
    }


def _select(customer: str) -> Any:
    table = MessageTable
    query = table.select(
        table.author, table.client_id, table.create_time, table.msg, table.file
    ).join(ConversationTable)
    return query.where(ConversationTable.customer == customer, ~table.is_withdrawn)


def _caption(text: str, file: str | None) -> str:
    return "" if file and decode_file(file).name == text else text
