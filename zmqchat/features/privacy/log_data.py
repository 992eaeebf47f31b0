"""Export, erasure and expiry of the audit log and the read log."""

import functools
import operator
from collections.abc import Iterator

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db import audit_log
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.declarations import PersonalData, PurgeRule, Record
from zmqchat.store.models import AuditTable, ReadLogTable, fetch_rows
from zmqchat.store.person import Person, contains_any, scan_since

# -- audit log --------------------------------------------------------------------------------


def _export_audit(database: Database, name: str) -> Iterator[Record]:
    for entry in audit_log.read(database, user=name):
        yield audit_log.to_export_record(entry)


def _audit_rows(database: Database, person: Person) -> Iterator[RowChange]:
    """Replace the name in the audit log, and remove the IP address and details of its entries."""
    table, identifiers = AuditTable, person.identifiers
    cleared = {"address": None, "detail": None}
    yield RowChange(table, table.subject == person.name, {"subject": person.pseudonym, **cleared})
    # A customer can enter any address, also one of the shop's own settings.
    texts = ["detail", "old_values", "new_values"] if identifiers.is_staff else ["detail"]
    columns = [getattr(table, name) for name in texts]
    # The test for NULL is much cheaper than the search, and most entries have no text.
    matches = (one.is_null(False) & contains_any(one, identifiers.log_markers) for one in columns)
    may_name = functools.reduce(operator.or_, matches)
    for row_id, *values in scan_since(database, person, table.at, columns, may_name):
        changes = {
            name: new[: getattr(getattr(table, name), "max_length", None)]
            for name, old in zip(texts, values, strict=True)
            if old and (new := identifiers.replace_in_log(old, person.pseudonym)) != old
        }
        if changes:
            yield RowChange(table, table.id == row_id, changes)
    for ids in batched(_find_own_entries(database, person)):
        yield RowChange(
            table,
            table.id.in_(ids),
            {"actor": person.pseudonym, "token": None, **cleared},
        )


def _find_own_entries(database: Database, person: Person) -> Iterator[int]:
    """Yield the entries by the person, and a team member's failed sign-ins under any spelling."""
    table = AuditTable
    is_own = table.actor == person.name
    yield from (row_id for (row_id,) in fetch_rows(database, table.select(table.id).where(is_own)))
    if person.identifiers.is_staff:
        failed = (table.action == "sign_in_failed") & ~is_own
        rows = scan_since(database, person, table.at, [table.actor], failed)
        yield from (row_id for row_id, actor in rows if person.identifiers.is_login(actor))


AUDIT = PersonalData("audit", _export_audit, rows=_audit_rows)
OLD_AUDIT_ENTRIES = PurgeRule(
    "audit entries",
    AuditTable,
    lambda cutoff_ms: AuditTable.at < cutoff_ms,
    days=lambda periods: [periods.audit_days],
)

# -- read log; `read_log_expiry` deletes its entries ------------------------------------------


def _export_read_log(database: Database, name: str) -> Iterator[Record]:
    """Yield access log entries by or about the person, without the names of other agents."""
    involves_person = (ReadLogTable.agent == name) | (ReadLogTable.conversation == name)
    for row in (
        ReadLogTable.select().where(involves_person).order_by(ReadLogTable.id).bind(database)
    ):
        record = {"type": row.kind, "at": iso_time(row.at), "conversation": row.conversation}
        if row.agent == name and row.token:
            record["token"] = row.token
        yield record | ({"agent": name, "detail": row.detail} if row.agent == name else {})


def _read_log_rows(database: Database, person: Person) -> Iterator[RowChange]:
    """Anonymize the person's access log entries, and clear searches for the person."""
    table = ReadLogTable
    yield RowChange(
        table,
        table.agent == person.name,
        {"agent": person.pseudonym, "detail": None, "token": None},
    )
    yield RowChange(
        table, table.conversation == person.name, {"conversation": person.pseudonym, "detail": None}
    )
    is_searched_by = functools.lru_cache(10_000)(person.identifiers.is_searched_by)
    details = scan_since(database, person, table.at, [table.detail], table.detail.is_null(False))
    for ids in batched(row_id for row_id, detail in details if is_searched_by(detail)):
        yield RowChange(table, table.id.in_(ids), {"detail": None})


READ_LOG_ENTRY = PersonalData("read log entry", _export_read_log, rows=_read_log_rows)
OLD_READ_LOG_TEXTS = PurgeRule(
    "read log texts",  # searches and file names
    ReadLogTable,
    lambda cutoff_ms: (ReadLogTable.at < cutoff_ms) & ReadLogTable.detail.is_null(False),
    values={"detail": None},
)
