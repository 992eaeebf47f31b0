"""The append-only audit log of account and settings changes made by nodes and CLI commands."""

import functools
import re
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

import msgspec

from zmqchat.errors import StartError
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions, open_database
from zmqchat.store.models import AuditTable, fetch_rows

MAX_CHECKED_CHARS = 255 + 64  # a name that begins in the stored part of a detail ends within these
# A detail puts account names in quotes, so that erasure finds them. This prefix is the exception.
ENDED_BY = "ended by "
_NAME = re.compile(f"(?<=^{ENDED_BY}).+|(?<=')[^']{{1,64}}(?=')")

# The account and the name of the current request's scoped token. `Store.write` passes it to its
# thread, so that every entry by that account names the token, whichever function writes it.
acting_token: ContextVar[tuple[str, str] | None] = ContextVar("acting_token", default=None)


def record(transactions: Transactions, entry: AuditEntry) -> None:
    """Write an entry in a separate transaction."""
    with transactions.write() as now_ms:
        add(transactions, now_ms, entry)


def record_or_warn(url: str, entry: AuditEntry, warn: Callable[[str], object]) -> None:
    """Record a command that only reads, and so must also work on a full or read-only database."""
    try:
        with open_database(url) as transactions:
            record(transactions, entry)
    except StartError as error:
        warn(f"not recorded in the audit log: {error}")


def add(transactions: Transactions, now_ms: int, *entries: AuditEntry) -> None:
    """Write entries inside a transaction; erased people appear under a pseudonym."""
    shown_name = functools.cache(functools.partial(_name_or_pseudonym, transactions))
    owner, token = acting_token.get() or (None, None)

    def to_row(entry: AuditEntry) -> dict[str, object]:
        detail = _hide_erased_names(transactions, entry.detail)
        return {
            "at": now_ms,
            "node": transactions.node,
            "action": _truncate(entry.action, 32),
            "actor": _truncate(shown_name(entry.actor), 64),
            "subject": _truncate(entry.subject and shown_name(entry.subject), 64),
            "address": _truncate(entry.address, 64),
            "detail": _truncate(detail and transactions.mask_log_detail(detail), 255),
            "old_values": _encode(entry.before),
            "new_values": _encode(entry.after),
            "token": token if shown_name(entry.actor) == owner else None,
        }

    for rows in batched(map(to_row, entries)):
        AuditTable.insert_many(rows).execute(transactions.database)


def _encode(values: dict[str, Any] | None) -> str | None:
    return None if values is None else msgspec.json.encode(values).decode()


def _decode(text: str | None) -> dict[str, Any] | None:
    return None if text is None else msgspec.json.decode(text, type=dict[str, Any])


def _name_or_pseudonym(transactions: Transactions, name: str) -> str:
    erased = transactions.erased_names
    return erased.pseudonym(name) if erased.is_erased(transactions.database, name) else name


def _hide_erased_names(transactions: Transactions, detail: str | None) -> str | None:
    return detail and _NAME.sub(
        lambda match: _name_or_pseudonym(transactions, match[0]), detail[:MAX_CHECKED_CHARS]
    )


def _truncate(text: str | None, length: int) -> str | None:
    # A failed sign-in can supply any string as the name, even one that the database would reject.
    return None if text is None else text[:length].encode(errors="replace").decode()


def read(
    database: Database, *, user: str | None = None, limit: int | None = None
) -> list[AuditEntry]:
    """List entries, newest first; ``user`` restricts them to those by or about that user."""
    query = AuditTable.select(*_ENTRY_COLUMNS).order_by(AuditTable.id.desc()).limit(limit)
    if user is not None:
        query = query.where((AuditTable.actor == user) | (AuditTable.subject == user))
    return [
        msgspec.structs.replace(
            AuditEntry(*row), before=_decode(before), after=_decode(after), token=token
        )
        for *row, before, after, token in fetch_rows(database, query)
    ]


def to_export_record(entry: AuditEntry) -> dict[str, Any]:
    values = msgspec.structs.asdict(entry)
    if entry.before is None and entry.after is None:
        del values["before"], values["after"]
    if entry.token is None:
        del values["token"]
    return {"at": iso_time(values.pop("at_ms")), "node": values.pop("node"), **values}


_ENTRY_COLUMNS = (
    AuditTable.action,
    AuditTable.actor,
    AuditTable.subject,
    AuditTable.address,
    AuditTable.detail,
    AuditTable.at,
    AuditTable.node,
    AuditTable.old_values,
    AuditTable.new_values,
    AuditTable.token,
)
