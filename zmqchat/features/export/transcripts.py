"""Reads a complete conversation page by page, to be saved as a file."""

from collections.abc import Iterable
from typing import NamedTuple

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import Entry, Rating
from zmqchat.protocol.client_events import MAX_NUMBER, EarlierText, Message, iso_time
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.records import StoredFile
from zmqchat.store.messages import conversations, customer_profile, earlier_texts, files
from zmqchat.store.models import CaseEntryTable, ConversationTable, MessageTable

PAGE_MESSAGES = 50  # each may have 64 KiB, and as much again for each earlier text


class Transcript(msgspec.Struct, frozen=True, rename="camel"):
    """A conversation without its messages, in the public format of docs/owners/export.md."""

    conversation: str
    email: str
    export_time: str
    internal: bool  # whether it includes notes, agents' actions and earlier texts
    deleted_messages: int  # removed by a purge
    display_names: dict[str, str]
    entries: list[Entry]


class TranscriptPage(NamedTuple):
    """Consecutive messages of a transcript."""

    messages: list[Message]
    earlier_texts: dict[str, list[EarlierText]]  # by message id


def read(database: Database, name: str, now_ms: int, *, internal: bool) -> tuple[Transcript, int]:
    """Return a transcript and its last seq; raise `Refused` if there is no such conversation."""
    last_seq = conversations.last_seq(database, name)
    if not last_seq:
        raise Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {name!r}")
    stored = MessageTable.select(MessageTable.id).join(ConversationTable)
    stored = stored.where(ConversationTable.customer == name, MessageTable.seq <= last_seq)
    entries = case_entries.read_entries(database, name, CaseEntryTable.id > 0, MAX_NUMBER)
    if not internal:
        ratings = (entry for entry in entries if entry.kind in tuple(Rating))
        entries = [msgspec.structs.replace(entry, to=None, team=None) for entry in ratings]
    people = {name, *(entry.to for entry in entries if entry.to)}
    transcript = Transcript(
        conversation=name,
        email=customer_profile.find(database, name).preferred_email,
        export_time=iso_time(now_ms),
        internal=internal,
        deleted_messages=last_seq - stored.bind(database).count(),
        display_names=accounts.display_names(database, people),
        entries=entries,
    )
    return transcript, last_seq


def read_page(
    database: Database, transcript: Transcript, first_seq: int, last_seq: int
) -> TranscriptPage:
    """Return the first messages in this range; none at its end."""
    where = ConversationTable.customer == transcript.conversation
    where &= MessageTable.seq.between(first_seq, last_seq)
    rows = conversations.message_rows(database, where, MessageTable.seq, PAGE_MESSAGES)
    edited = [row.id for row in rows if transcript.internal and row.version]
    earlier = {format_id(key): texts for key, texts in earlier_texts.read(database, edited).items()}
    return TranscriptPage([row.to_message() for row in rows], earlier)


def find_files(database: Database, messages: Iterable[Message], max_bytes: int) -> list[StoredFile]:
    """Return the attached files in order, skipping deleted ones, up to ``max_bytes`` in total."""
    found = []
    for conversation, file in ((one.conversation, one.file) for one in messages if one.file):
        if file.bytes <= max_bytes and (stored := files.find(database, conversation, file.id)):
            found.append(stored)
            max_bytes -= file.bytes
    return found
