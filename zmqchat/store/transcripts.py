"""Reads a complete conversation, to be saved as a file."""

from __future__ import annotations

import itertools

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import Entry, Rating
from zmqchat.protocol.client_events import MAX_NUMBER, EarlierText, Message, iso_time
from zmqchat.store import (
    accounts,
    case_entries,
    conversations,
    customer_profile,
    earlier_texts,
    files,
)
from zmqchat.store.dialects.base import Database
from zmqchat.store.ids import format_id
from zmqchat.store.models import CaseEntryTable
from zmqchat.store.person_export import iter_conversation


class Transcript(msgspec.Struct, frozen=True, rename="camel"):
    """A conversation in the public format that docs/export.md describes."""

    conversation: str
    email: str
    export_time: str
    internal: bool  # whether it includes notes, agents' actions and earlier texts
    deleted_messages: int  # removed by a purge
    display_names: dict[str, str]
    messages: list[Message]
    entries: list[Entry]
    earlier_texts: dict[str, list[EarlierText]]  # by message id


def read(database: Database, name: str, now_ms: int, *, internal: bool) -> Transcript:
    """Return a conversation's transcript; raise `Refused` if there is no such conversation."""
    last_seq = conversations.last_seq(database, name)
    if not last_seq:
        raise Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {name!r}")
    rows = [row for row in iter_conversation(database, name) if row.seq <= last_seq]
    entries = case_entries.read_entries(database, name, CaseEntryTable.id > 0, MAX_NUMBER)
    if not internal:
        ratings = (entry for entry in entries if entry.kind in tuple(Rating))
        entries = [msgspec.structs.replace(entry, to=None, team=None) for entry in ratings]
    earlier = earlier_texts.read(database, [row.id for row in rows if internal and row.version])
    people = {name, *(entry.to for entry in entries if entry.to)}
    return Transcript(
        conversation=name,
        email=customer_profile.find(database, name).preferred_email,
        export_time=iso_time(now_ms),
        internal=internal,
        deleted_messages=last_seq - len(rows),
        display_names=accounts.display_names(database, people),
        messages=[row.to_message() for row in rows],
        entries=entries,
        earlier_texts={format_id(key): texts for key, texts in earlier.items()},
    )


def read_files(database: Database, transcript: Transcript, max_bytes: int) -> dict[str, bytes]:
    """Return the attached files by id, skipping deleted ones, up to ``max_bytes`` in total."""
    contents = {}
    for file in (message.file for message in transcript.messages if message.file):
        stored = files.find(database, transcript.conversation, file.id)
        if stored is None or file.bytes > max_bytes:
            continue
        chunks = (files.read_chunk(database, stored, number) or b"" for number in itertools.count())
        content = b"".join(itertools.takewhile(bool, chunks))
        if len(content) == file.bytes:
            contents[file.id] = content
            max_bytes -= file.bytes
    return contents
