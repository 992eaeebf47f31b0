"""Reads and writes the records of letters.

A transaction that needs both locks a letter's scheduled row before its record.
"""

from typing import Any, NamedTuple

import msgspec
from peewee import JOIN, fn

from zmqchat.features.email.letters import draft_access, versions
from zmqchat.features.email.letters.content import LetterContent, decode_content, from_scheduled
from zmqchat.features.email.letters.records import decode
from zmqchat.features.email.letters.versions import OPEN_STATES, LetterState
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.server_events import DraftAuthor
from zmqchat.settings.teams import TeamDirectory
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, insert_row, update_row
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.messages import scheduled
from zmqchat.store.models import ConversationTable, MessageTable, ScheduledMessageTable, fetch_rows
from zmqchat.store.models.letters import LetterTable

NO_VERSION = "none.0"  # of a letter that has no record
MAX_LISTED_AUTHORS = 1000

_is_open = LetterTable.state.in_([str(state) for state in OPEN_STATES])
_is_draft = LetterTable.state == str(LetterState.DRAFT)


class Row(NamedTuple):
    """The record of a letter."""

    id: str
    state: LetterState
    version: str
    content: LetterContent | None
    started_at: int
    updated_at: int
    due_at: int | None = None
    is_later: bool = False
    is_hidden: bool = False  # colleagues are not told of this draft


class ColleagueDraft(DraftAuthor, frozen=True):
    """A colleague who is writing an answer."""

    conversation: str


def find(database: Database, now_ms: int, author: str, client_id: str) -> Row | None:
    """Also find a letter without a record, so that its id never becomes a second letter."""
    for columns in _select_by_id(database, author, client_id):
        return _to_row(*columns)
    if pending := scheduled.find_with_time(database, author, client_id):
        due, due_at = pending
        started_at = due.written_at or now_ms
        row = Row(client_id, LetterState.HELD, NO_VERSION, None, started_at, now_ms, due_at)
        if due.letter is None:
            return row
        letter = decode(due.letter)
        return row._replace(content=from_scheduled(due.draft, letter), is_later=letter.later)
    if scheduled.find_delivered(database, author, client_id):
        return Row(client_id, LetterState.SENT, NO_VERSION, None, now_ms, now_ms)
    return None


def lock(database: Database, now_ms: int, author: str, client_id: str) -> Row | None:
    """Like `find`. Only a serialized transaction also keeps a missing record from appearing."""
    if database.for_update:
        query = LetterTable.select(LetterTable.id).where(_by_id(author, client_id))
        fetch_rows(database, query.for_update())
    return find(database, now_ms, author, client_id)


def list_open(database: Database, author: str) -> list[Row]:
    found = _read(database, _is_open & (LetterTable.author == author))
    return [row for row in found if row.state in OPEN_STATES]


def read_versions(database: Database, author: str, client_ids: set[str]) -> dict[str, str]:
    if not client_ids:
        return {}
    table = LetterTable
    query = table.select(table.client_id, table.version)
    query = query.where(table.author == author, table.client_id.in_(list(client_ids)))
    return dict(fetch_rows(database, query))


def count_drafts(database: Database, author: str) -> int:
    return int(LetterTable.select().where(_is_draft, LetterTable.author == author).count(database))


def _read(database: Database, where: Any) -> list[Row]:
    return [_to_row(*row) for row in fetch_rows(database, _select_rows(where))]


@PreparedQuery
def _select_by_id(author: str, client_id: str) -> Any:
    return _select_rows(_by_id(author, client_id))


def _select_rows(where: Any) -> Any:
    table = LetterTable
    columns = (table.client_id, table.state, table.version, table.content, table.agent)
    times = (table.started_at, table.updated_at, ScheduledMessageTable.due_at)
    query = table.select(*columns, *times, scheduled.IS_LATER_LETTER, _has_left())
    query = query.join(ScheduledMessageTable, JOIN.LEFT_OUTER, on=_is_same(ScheduledMessageTable))
    return query.where(where).order_by(table.id)


def _to_row(*columns: Any) -> Row:
    """The scheduled row and the messages have the last word.

    They change without the record if a hold expires.
    """
    client_id, state, version, text, agent, started_at, updated_at, *delivery = columns
    due_at, is_later, has_left = delivery
    content = decode_content(text) if text else None
    row = Row(
        client_id, LetterState(state), version, content, started_at, updated_at, is_hidden=not agent
    )
    if row.state not in OPEN_STATES:
        return row
    if has_left:
        return row._replace(state=LetterState.SENT, content=None)
    if due_at is not None:
        return row._replace(state=LetterState.HELD, due_at=due_at, is_later=bool(is_later))
    if row.state is LetterState.HELD:
        return row._replace(state=LetterState.DRAFT, version=versions.after_hold(version))
    return row


def list_authors(database: Database, teams: TeamDirectory, conversation: str) -> list[DraftAuthor]:
    found = _to_drafts(teams, _select_answers_in(database, conversation, MAX_LISTED_AUTHORS))
    return [DraftAuthor(one.user, one.agent, one.since) for one, may_send in found if may_send]


def list_colleagues(
    database: Database, teams: TeamDirectory, viewer: Viewer, user: str
) -> list[ColleagueDraft]:
    found = _read_answers(database, teams, visible(viewer), LetterTable.author != user)
    return [draft for draft, may_send in found if may_send]


def find_stranded(database: Database, teams: TeamDirectory) -> set[ColleagueDraft]:
    """Return the drafts that their authors cannot send."""
    found = _to_drafts(teams, _select_all_answers(database, MAX_LISTED_AUTHORS))
    return {draft for draft, may_send in found if not may_send}


@PreparedQuery
def _select_all_answers(limit: int) -> Any:
    return _select_answers().limit(limit)


def _read_answers(
    database: Database, teams: TeamDirectory, *where: Any
) -> list[tuple[ColleagueDraft, bool]]:
    query = _select_answers(*where).limit(MAX_LISTED_AUTHORS)
    return _to_drafts(teams, fetch_rows(database, query))


@PreparedQuery
def _select_answers_in(conversation: str, limit: int) -> Any:
    return _select_answers(LetterTable.conversation == conversation).limit(limit)


def _select_answers(*where: Any) -> Any:
    table = LetterTable
    since = fn.MIN(table.started_at)
    query = table.select(table.author, fn.MAX(table.agent), since, table.conversation)
    query = query.select_extend(fn.MAX(ConversationTable.team), fn.MAX(ConversationTable.assignee))
    query = query.join(ConversationTable, on=ConversationTable.customer == table.conversation)
    query = query.where(_is_draft, table.kind == "answer", table.agent != "", ~_has_left(), *where)
    query = query.group_by(table.conversation, table.author)
    return query.order_by(since.desc())


def _to_drafts(teams: TeamDirectory, newest: list[Any]) -> list[tuple[ColleagueDraft, bool]]:
    """Return drafts of answers, each with whether its author can send it."""
    return [
        (
            ColleagueDraft(user, agent, iso_time(started_at), conversation),
            draft_access.may_send(teams, user, team, assignee),
        )
        for user, agent, started_at, conversation, team, assignee in reversed(newest)
    ]


def put(database: Database, author: str, agent: str, row: Row) -> None:
    """Store a record, in a serialized transaction that has called `lock`."""
    content = row.content
    values = {
        "agent": agent if content else "",
        "kind": content.kind if content else "",
        "conversation": content.conversation if content else None,
        "state": str(row.state),
        "version": row.version,
        "content": msgspec.json.encode(content).decode() if content else None,
        "started_at": row.started_at,
        "updated_at": row.updated_at,
    }
    if stored := _select_row_id(database, author, row.id):
        update_row(database, LetterTable, stored[0][0], values)
    else:
        insert_row(database, LetterTable, values | {"author": author, "client_id": row.id})


@PreparedQuery
def _select_row_id(author: str, client_id: str) -> Any:
    return LetterTable.select(LetterTable.id).where(_by_id(author, client_id))


def mark_sent(database: Database, now_ms: int, author: str, client_id: str) -> None:
    update = LetterTable.update(
        state=str(LetterState.SENT), content=None, conversation=None, agent="", updated_at=now_ms
    )
    update.where(_by_id(author, client_id), _is_open).execute(database)


def end_hold(database: Database, now_ms: int, author: str, client_id: str) -> None:
    """Make a letter a draft again, in the transaction that deletes its scheduled row."""
    where = _by_id(author, client_id) & _is_open
    for (version,) in fetch_rows(database, LetterTable.select(LetterTable.version).where(where)):
        update = LetterTable.update(
            state=str(LetterState.DRAFT), version=versions.after_hold(version), updated_at=now_ms
        )
        update.where(where).execute(database)


def find_answered(database: Database, author: str, client_id: str) -> str | None:
    """Return the conversation that a draft or held answer belongs to."""
    query = LetterTable.select(LetterTable.conversation).where(_by_id(author, client_id))
    name: str | None = query.where(_is_open, LetterTable.kind == "answer").scalar(database)
    return name


def _has_left() -> Any:
    return fn.EXISTS(MessageTable.select(MessageTable.id).where(_is_same(MessageTable)))


def _is_same(other: Any) -> Any:
    return (other.author == LetterTable.author) & (other.client_id == LetterTable.client_id)


def _by_id(author: str, client_id: str) -> Any:
    return (LetterTable.author == author) & (LetterTable.client_id == client_id)
