"""Refuses an answer whose author has not seen what others did, or has since replaced it."""

import zlib
from typing import Annotated, Any

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.letters import rows
from zmqchat.features.email.letters.versions import Version
from zmqchat.protocol.cases import NOTE, CaseAction, Entry, ReferenceReason
from zmqchat.protocol.client_events import Number
from zmqchat.store.cases import case_entries, case_history
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.messages import scheduled
from zmqchat.store.messages.scheduled_lists import MAX_LISTED_ANSWERS
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    MessageTable,
    ScheduledMessageTable,
)

_AnswerName = Annotated[str, msgspec.Meta(max_length=80)]
_OwnSends = Annotated[dict[str, Version], msgspec.Meta(max_length=100)]


class SeenRows(msgspec.Struct, frozen=True):
    """The newest message and entry on screen, and each scheduled answer as `CLIENT_ID:CRC32`."""

    seq: Number
    entry: Number = 0
    held: Annotated[tuple[_AnswerName, ...], msgspec.Meta(max_length=MAX_LISTED_ANSWERS)] = ()
    own: _OwnSends | None = None  # the versions of the author's known Sends, by letter


def name_answer(client_id: str, msg: str) -> str:
    """A letter keeps its id through Undo, so its text is part of the name. As in `seen/rows.js`."""
    return f"{client_id}:{zlib.crc32(msg.encode())}"


def check(database: Database, case: ConversationTable, author: str, seen: SeenRows) -> None:
    """Needs the lock of the case, which every new message, entry and held letter also takes."""
    if _has_mail(database, case, seen):
        raise Refused(ErrorCode.UNSEEN, reason="mail")
    if _has_answer(database, case, author, seen) or _has_held(database, case, author, seen):
        raise Refused(ErrorCode.UNSEEN, reason="answer")
    if _has_own_answer(database, case, author, seen):
        raise Refused(ErrorCode.UNSEEN, reason="own_answer")
    is_new = (CaseEntryTable.id > seen.entry) & (CaseEntryTable.author != author)
    for entry in case_entries.read_entries(database, case.customer, is_new):
        if reason := _classify(entry, author, case.assignee):
            raise Refused(ErrorCode.UNSEEN, reason=reason)


def _has_mail(database: Database, case: ConversationTable, seen: SeenRows) -> bool:
    return bool(_select_mail(database, case.id, case.customer, seen.seq))


@PreparedQuery
def _select_mail(conversation_id: int, customer: str, after_seq: int) -> Any:
    table = MessageTable
    query = table.select(table.seq)
    query = query.where(table.conversation == conversation_id, table.seq > after_seq)
    return query.where(table.author == customer, ~table.is_withdrawn).limit(1)


def _has_answer(database: Database, case: ConversationTable, author: str, seen: SeenRows) -> bool:
    answers = _select_others_answers(database, case.id, case.customer, seen.seq, author)
    return any(not _was_seen_held(key or "", msg, seen) for key, msg in answers)


def _select_answers(conversation_id: int, customer: str, after_seq: int) -> Any:
    table = MessageTable
    query = table.select(table.client_id)
    query = query.where(table.conversation == conversation_id, table.seq > after_seq)
    return query.where(case_history.is_answer(customer))


@PreparedQuery
def _select_others_answers(conversation_id: int, customer: str, after_seq: int, author: str) -> Any:
    query = _select_answers(conversation_id, customer, after_seq)
    return query.select_extend(MessageTable.msg).where(MessageTable.author != author)


@PreparedQuery
def _select_own_answers(conversation_id: int, customer: str, after_seq: int, author: str) -> Any:
    query = _select_answers(conversation_id, customer, after_seq)
    return query.where(MessageTable.author == author)


def _was_seen_held(client_id: str, msg: str, seen: SeenRows) -> bool:
    """The further messages of a letter add a dot and a number to its id."""
    prefixes = tuple(one.rpartition(":")[0] + "." for one in seen.held)
    return name_answer(client_id, msg) in seen.held or client_id.startswith(prefixes)


def _has_held(database: Database, case: ConversationTable, author: str, seen: SeenRows) -> bool:
    """Only as many count as a desk can show."""
    pending = _select_held(database, case.customer, MAX_LISTED_ANSWERS)
    return any(
        # The row of a plain message remains for a moment after its delivery.
        not scheduled.find_delivered(database, colleague, client_id, case.customer)
        for colleague, client_id, msg in pending
        if colleague != author and name_answer(client_id, msg) not in seen.held
    )


@PreparedQuery
def _select_held(customer: str, limit: int) -> Any:
    table = ScheduledMessageTable
    query = table.select(table.author, table.client_id, table.msg)
    query = query.where(table.receiver == customer, case_history.is_scheduled_answer())
    return query.order_by(table.due_at).limit(limit)


@PreparedQuery
def _select_own_held(customer: str, author: str) -> Any:
    table = ScheduledMessageTable
    query = table.select(table.client_id).where(table.author == author)
    return query.where(table.receiver == customer, case_history.is_scheduled_answer())


def _has_own_answer(
    database: Database, case: ConversationTable, author: str, seen: SeenRows
) -> bool:
    """Whether the author has sent an answer of which this browser knew nothing."""
    if seen.own is None:
        return False
    held = {client_id for (client_id,) in _select_own_held(database, case.customer, author)}
    stored = _list_own_stored(database, case, author, seen.seq)
    if not stored.issubset(seen.own):
        return True
    # A scheduled message without a record has no version that a desk could name.
    versions = rows.read_versions(database, author, held | stored)
    return any(seen.own.get(letter_id) != version for letter_id, version in versions.items())


def _list_own_stored(
    database: Database, case: ConversationTable, author: str, after_seq: int
) -> set[str]:
    """Return client ids, without the number that the further messages of a letter add."""
    answers = _select_own_answers(database, case.id, case.customer, after_seq, author)
    return {(client_id or "").partition(".")[0] for (client_id,) in answers}


def _classify(entry: Entry, author: str, assignee: str | None) -> str | None:
    """The desk has the same rule, so that it can show the entry."""
    # A note that came by e-mail has no author either.
    is_automatic = entry.reason is not None or (not entry.author and entry.kind != NOTE)
    if is_automatic and entry.reason != ReferenceReason.FORWARD_ANSWERED:
        return None
    if entry.msg and entry.kind in (NOTE, CaseAction.ASSIGN, CaseAction.WAIT):
        return "note"
    if assignee in (None, author):
        return None
    is_taken = entry.kind == CaseAction.TAKE and entry.author == assignee
    is_given = entry.kind == CaseAction.ASSIGN and entry.to == assignee
    return "takeover" if is_taken or is_given else None
