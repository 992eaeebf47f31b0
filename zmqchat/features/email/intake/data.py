"""Export, erasure and expiry of received mails."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from msgspec.json import decode
from peewee import fn

from zmqchat.features.email.intake.originals import CHUNK_LENGTH, list_deletions
from zmqchat.features.email.intake.placement import list_owned
from zmqchat.features.email.intake.queries import in_conversation
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import format_id
from zmqchat.store.declarations import (
    Dataset,
    FeatureData,
    PersonalData,
    PurgeRule,
    Record,
    same_names,
)
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable, MailChunkTable
from zmqchat.store.person import Person

_IS_COMPLETE = IncomingMailTable.mailbox != ""


def _is_set_aside_for(database: Database, name: str) -> Any:
    """Match by verified addresses only: a visitor may have typed another person's."""
    table = IncomingMailTable
    return table.address.in_(list_owned(database, name)) & table.seq.is_null()


def _export(database: Database, name: str) -> Iterator[Record]:
    table = IncomingMailTable
    where = (in_conversation(name) | _is_set_aside_for(database, name)) & _IS_COMPLETE
    for (row_id,) in fetch_rows(database, table.select(table.id).where(where).order_by(table.id)):
        for row in table.select().where(table.id == row_id, where).bind(database):
            yield {
                "seq": row.seq,
                "setAside": row.aside_reason,
                "createTime": iso_time(row.at),
                "envelope": decode(row.envelope),
                "text": row.body,
            }


def _erase(database: Database, person: Person) -> Iterator[RowChange]:
    yield from list_deletions(IncomingMailTable.customer == person.name)
    yield from list_deletions(_is_set_aside_for(database, person.name))


def _is_old_chunk(cutoff_ms: int) -> Any:
    table = IncomingMailTable
    old = table.select(table.id).where(table.id == MailChunkTable.mail, table.at < cutoff_ms)
    return fn.EXISTS(old)


DATA = FeatureData(
    personal_data=[PersonalData("received e-mail", _export, rows=_erase)],
    purge_rules=[
        PurgeRule(
            "e-mail originals",  # they contain the files
            MailChunkTable,
            _is_old_chunk,
            chars=CHUNK_LENGTH,
            days=lambda periods: [periods.conversations_days, periods.files_days],
            is_in_summary=False,
        ),
        PurgeRule("received e-mails", IncomingMailTable, lambda ms: IncomingMailTable.at < ms),
    ],
    datasets=[
        Dataset(
            "received-mails",
            IncomingMailTable,
            {
                "conversation": "customer",
                "message": ("message", format_id),
                **same_names("mailbox", "seq", "folded"),
                "lastSeq": "last_seq",
                "setAside": "aside_reason",
                "envelope": ("envelope", decode),
                "text": "body",
                "createTime": ("at", iso_time),
            },
            where=_IS_COMPLETE,
            page_rows=20,
        )
    ],
    references=[(MailChunkTable.mail, IncomingMailTable.id)],
)
