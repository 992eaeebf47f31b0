"""Stores and reads examples. Every change gives a row the next revision.

Examples from junk are stored like others, and left out when they are used, so that they return.
"""

from collections.abc import Collection, Sequence
from typing import Any

import msgspec
from peewee import SQL, fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.replies import queries as replies
from zmqchat.features.suggestions.model.files import MODEL_ID
from zmqchat.features.suggestions.question_text import essence
from zmqchat.features.suggestions.questions import NO_REPLY, AskedQuestion
from zmqchat.store.cases import cases, junk
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer, may_see, visible
from zmqchat.store.models import ConversationTable, MessageEditTable, MessageTable, fetch_rows
from zmqchat.store.models.suggestions import ReplyExampleTable

MAX_EXAMPLES = 100_000  # the oldest are deleted
MAX_LISTED = 50
PAGE_REVISIONS = 512
REVISION = "example_revision"
_DELETED_AT_ONCE = 500

_TABLE = ReplyExampleTable


class LearnedExample(msgspec.Struct):
    """A question that was answered with a reply."""

    id: int
    user: str
    seq: int
    text: str


class LearnedExamples(msgspec.Struct):
    """The newest examples of a reply that the caller may see, and the number of all those."""

    total: int
    examples: list[LearnedExample]


def save(
    transactions: Transactions,
    question: AskedQuestion,
    reply: str,
    vector: bytes,
    viewer: Viewer,
    *,
    is_inferred: bool = False,
) -> None:
    """Store an example, unless its message has been edited or deleted meanwhile."""
    database, is_example = transactions.database, _TABLE.message == question.message
    with transactions.serialized() as now_ms:
        conversation = cases.lock(database, question.customer, viewer)
        version = MessageTable.select(MessageTable.version)
        if version.where(MessageTable.id == question.message).scalar(database) != question.version:
            return
        learned_at = _TABLE.select(_TABLE.at).where(is_example).scalar(database)
        if is_inferred and learned_at != question.learned_at:
            return
        _TABLE.delete().where(is_example).execute(database)
        _TABLE.insert(
            conversation=conversation.id,
            message=question.message,
            version=question.version,
            reply=reply,
            at=now_ms,
            revision=_next_revision(database),
            model=MODEL_ID if vector else "",
            vector=vector,
        ).execute(database)


def remove(transactions: Transactions, reply: str, revision: int, viewer: Viewer) -> None:
    """Delete a vector. The row remains, so that the question is not learned again."""
    database, is_example = transactions.database, _TABLE.revision == revision
    with transactions.serialized():
        if not _select_visible(reply, viewer).where(is_example).exists(database):
            raise Refused(ErrorCode.NOT_FOUND, f"the reply has no example {revision}")
        update = _TABLE.update(model="", vector=b"", revision=_next_revision(database))
        update.where(is_example).execute(database)


def _next_revision(database: Database) -> int:
    revision = int(key_values.get(database, REVISION) or 0) + 1
    key_values.put(database, REVISION, str(revision))
    return revision


def list_for_reply(database: Database, reply: str, viewer: Viewer) -> LearnedExamples:
    query = _select_visible(reply, viewer).join_from(_TABLE, MessageTable).where(~_is_junk())
    listed = query.select_extend(ConversationTable.customer, MessageTable.seq, MessageTable.msg)
    rows = fetch_rows(database, listed.order_by(_TABLE.revision.desc()).limit(MAX_LISTED))
    found = [LearnedExample(number, user, seq, essence(text)) for number, user, seq, text in rows]
    return LearnedExamples(query.count(database), found)


def _select_visible(reply: str, viewer: Viewer) -> Any:
    query = _TABLE.select(_TABLE.revision).join(ConversationTable)
    return query.where(_TABLE.reply == reply, _TABLE.model == MODEL_ID, visible(viewer))


def confirm(database: Database, revisions: list[int], viewer: Viewer) -> set[int]:
    """Return those examples that still exist, are not junk, and that the viewer may see now."""
    rows = _select_current(database, revisions)
    return {revision for revision, team, assignee in rows if may_see(viewer, team, assignee)}


@PreparedQuery
def _select_current(revisions: list[int]) -> Any:
    query = _TABLE.select(_TABLE.revision, ConversationTable.team, ConversationTable.assignee)
    query = query.join(ConversationTable).join_from(_TABLE, MessageTable)
    is_current = _TABLE.version == MessageTable.version
    return query.where(_TABLE.revision.in_(revisions), is_current, ~_is_junk())


def find_junk(database: Database, revisions: Collection[int]) -> set[int]:
    """Return those of these examples that are junk now."""
    return {one for batch in batched(revisions) for (one,) in _select_junk(database, list(batch))}


def find_junk_beside(database: Database, revisions: Collection[int]) -> set[int]:
    """If some of these examples are junk, return all junk of their replies."""
    if not (found := find_junk(database, revisions)):
        return found
    own = _TABLE.select(_TABLE.reply).where(_TABLE.revision.in_(list(found))).distinct()
    keys = [key for (key,) in fetch_rows(database, own)]
    return {
        one for (one,) in fetch_rows(database, _select_all_junk().where(_TABLE.reply.in_(keys)))
    }


@PreparedQuery
def _select_junk(revisions: list[int]) -> Any:
    return _select_all_junk().where(_TABLE.revision.in_(revisions))


def _select_all_junk() -> Any:
    query = _TABLE.select(_TABLE.revision).join(ConversationTable)
    return query.join_from(_TABLE, MessageTable).where(_is_junk())


def _is_junk() -> Any:
    return junk.at_seq(MessageTable.seq)


def read_state(database: Database) -> tuple[int, int]:
    """Return the last revision and the number of rows: every change alters one of them."""
    return int(key_values.get(database, REVISION) or 0), _count(database)[0][0]


@PreparedQuery
def _count() -> Any:
    return _TABLE.select(fn.COUNT(SQL("*")))


def read_page_states(database: Database) -> dict[int, tuple[int, int]]:
    """Return the same as `read_state` for each page, by the page's first revision."""
    states, start = {}, 0
    while (first := _select_next(database, start)[0][0]) is not None:
        start = first - first % PAGE_REVISIONS
        ((last, count),) = _select_page_state(database, start, start + PAGE_REVISIONS - 1)
        states[start] = (last, count)
        start += PAGE_REVISIONS
    return states


@PreparedQuery
def _select_next(start: int) -> Any:
    return _TABLE.select(fn.MIN(_TABLE.revision)).where(_TABLE.revision >= start)


@PreparedQuery
def _select_page_state(first: int, last: int) -> Any:
    query = _TABLE.select(fn.MAX(_TABLE.revision), fn.COUNT(SQL("*")))
    return query.where(_TABLE.revision.between(first, last))


@PreparedQuery
def read_page(start: int) -> Any:
    team = fn.COALESCE(ConversationTable.team, "")
    return (
        _TABLE.select(_TABLE.revision, _TABLE.at, _TABLE.reply, team, _TABLE.vector)
        .join(ConversationTable)
        .where(_TABLE.revision >= start, _TABLE.revision < start + PAGE_REVISIONS)
        .where(_TABLE.model == MODEL_ID)
        .order_by(_TABLE.revision)
    )


def find_obsolete(database: Database, known: Collection[str], edited_since_ms: int) -> list[int]:
    """Return some examples that exceed the limit, or whose reply or text is gone."""
    query = _TABLE.select(_TABLE.revision).limit(_DELETED_AT_ONCE)
    keys = {key for (key,) in fetch_rows(database, _TABLE.select(_TABLE.reply).distinct())}
    if deleted := keys - {NO_REPLY, *known}:
        deleted -= {reply.key for reply in replies.read(database)}  # it may be new
    # A database may hold old examples that were not deleted when their message was edited.
    edit = MessageEditTable
    edited = query.join(edit, on=edit.message == _TABLE.message)
    queries = (
        edited.where(edit.at >= edited_since_ms, edit.version == _TABLE.version),
        query.where(_TABLE.reply.in_(deleted)),
        query.order_by(_TABLE.revision.desc()).offset(MAX_EXAMPLES),
    )
    return [revision for one in queries for (revision,) in fetch_rows(database, one)]


def delete(transactions: Transactions, revisions: Sequence[int]) -> None:
    with transactions.write():
        _TABLE.delete().where(_TABLE.revision.in_(revisions)).execute(transactions.database)
