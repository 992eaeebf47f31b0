"""The *read log*: an access log of the conversations that agents open, search and export."""

import enum
from typing import NamedTuple

import msgspec

from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.names import one_line
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ReadLogTable, fetch_rows

DEDUP_WINDOW_MS = 5 * 60 * 1000  # identical reads within this time share one entry
DEDUP_ROWS = 50  # how many of an agent's latest entries are checked for a repeat
MAX_DETAIL_CHARS = 255


class ReadKind(enum.StrEnum):
    """The kind of a read log entry."""

    OPENED = "opened"
    SEARCHED = "searched"
    EXPORTED = "exported"


class ReadAccess(NamedTuple):
    """A read that is about to be logged; the fields are named after the columns."""

    agent: str
    kind: ReadKind
    conversation: str | None = None
    detail: str | None = None
    token: str | None = None


class ReadLogEntry(msgspec.Struct, frozen=True, rename="camel"):
    """A logged read; `detail` is the search text or the name of the exported file."""

    id: int
    at: str  # ISO 8601
    agent: str
    display_name: str  # the agent's current display name
    kind: str
    conversation: str | None
    detail: str | None
    token: str | None  # the name of the scoped token that was used


def record(transactions: Transactions, access: ReadAccess) -> None:
    """Add an entry, unless it repeats a recent one or names an erased customer."""
    detail = (
        access.detail and transactions.mask_log_detail(one_line(access.detail))[:MAX_DETAIL_CHARS]
    )
    access = access._replace(detail=detail)
    # Most reads are repeats, which must not wait for the write lock.
    if _is_repeat(transactions.reader, access, transactions.now_ms()):
        return
    database, customer = transactions.database, access.conversation
    with transactions.write() as now_ms:
        is_erased = customer is not None and transactions.erased_names.is_erased(database, customer)
        if not is_erased and not _is_repeat(database, access, now_ms):
            row = access._asdict() | {"kind": access.kind.value, "at": now_ms}
            ReadLogTable.insert(row).execute(database)


def _is_repeat(database: Database, access: ReadAccess, now_ms: int) -> bool:
    table = ReadLogTable
    # Only the agent's latest entries are checked, so the cost does not grow with the log.
    query = table.select(
        table.at, table.agent, table.kind, table.conversation, table.detail, table.token
    )
    latest = query.where(table.agent == access.agent).order_by(table.id.desc()).limit(DEDUP_ROWS)
    return any(
        row[0] > now_ms - DEDUP_WINDOW_MS and row[1:] == access
        for row in fetch_rows(database, latest)
    )


def list_entries(
    database: Database, *, before: int | None, agent: str | None, limit: int
) -> list[ReadLogEntry]:
    """List entries, newest first; ``before`` is an entry id."""
    table = ReadLogTable
    columns = (table.id, table.at, table.agent, table.kind, table.conversation, table.detail)
    query = table.select(*columns, table.token).order_by(table.id.desc()).limit(limit)
    if before is not None:
        query = query.where(table.id < before)
    if agent is not None:
        query = query.where(table.agent == agent)
    rows = fetch_rows(database, query)
    names = accounts.display_names(database, {name for _, _, name, *_ in rows})
    return [
        ReadLogEntry(row_id, iso_time(at_ms), name, names.get(name, name), *rest)
        for row_id, at_ms, name, *rest in rows
    ]
