"""Export, erasure and expiry of received mails."""

from collections.abc import Iterator, Sequence
from typing import Any

from msgspec.json import decode
from peewee import fn

from zmqchat.features.email.intake import traces
from zmqchat.features.email.intake.originals import CHUNK_LENGTH, is_chunk, list_deletions
from zmqchat.features.email.intake.queries import decode_envelope, in_conversation
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.cases import open_questions
from zmqchat.store.channels import foreign_mail
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.paging import batched
from zmqchat.store.declarations import (
    Dataset,
    FeatureData,
    PersonalData,
    PurgeRule,
    Record,
    TimeColumn,
    same_names,
)
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable, MailChunkTable, SetAsideMarkTable
from zmqchat.store.person import Person

_KIND = "received e-mail"
_IS_COMPLETE = IncomingMailTable.mailbox != ""


def _is_set_aside_for(addresses: Sequence[str]) -> Any:
    table = IncomingMailTable
    return table.address.in_(addresses) & table.seq.is_null()


def _export(database: Database, name: str) -> Iterator[Record]:
    is_own = IncomingMailTable.seq > foreign_mail.find_last_seq(database, name)
    of_others = foreign_mail.find_third_party_seqs(database, name)
    for record in _read(database, in_conversation(name) & is_own):
        yield foreign_mail.mark(record, is_third_party=record["seq"] in of_others)


def is_passed_on(database: Database, row_id: int, contact: str) -> bool:
    """Whether another sender passed the contact's text on in this mail, perhaps with remarks."""
    table = IncomingMailTable
    for (stored,) in fetch_rows(database, table.select(table.envelope).where(table.id == row_id)):
        envelope = decode_envelope(stored)
        is_own = envelope.sender is not None and envelope.sender.address == contact
        return envelope.redirected and not is_own
    return False


def _export_elsewhere(database: Database, _name: str, address: str) -> Iterator[Record]:
    table = IncomingMailTable
    yield from _read(database, _is_set_aside_for([address]))
    for row_id, *_ in traces.list_mails(database, address):
        if is_passed_on(database, row_id, address):
            continue  # its copy has the text, and a note the remarks
        # Its seq belongs to another conversation.
        yield from (one | {"seq": None} for one in _read(database, table.id == row_id))
    for row_id, is_alone in traces.list_notices(database, address).items():
        if is_alone:
            yield from _read(database, (table.id == row_id) & (table.address != address))


def _read(database: Database, where: Any) -> Iterator[Record]:
    table, where = IncomingMailTable, where & _IS_COMPLETE
    for (row_id,) in fetch_rows(database, table.select(table.id).where(where).order_by(table.id)):
        for row in table.select().where(table.id == row_id, where).bind(database):
            yield {
                "kind": _KIND,
                "seq": row.seq,
                "setAside": row.aside_reason,
                "createTime": iso_time(row.at),
                "envelope": decode(row.envelope),
                "text": row.body,
            }


def _erase(_: Database, person: Person) -> Iterator[RowChange]:
    yield from list_deletions(IncomingMailTable.customer == person.name)
    yield from list_deletions(_is_set_aside_for(person.addresses))


def _erase_notices(database: Database, person: Person) -> Iterator[RowChange]:
    table = IncomingMailTable
    for address in () if person.since_ms else person.addresses:
        for ids in batched(traces.list_notices(database, address)):
            yield from list_deletions(table.id.in_(ids) & table.aside_reason.is_null(False))


def _is_old_chunk(cutoff_ms: int) -> Any:
    table = IncomingMailTable
    old = table.select(table.id).where(table.id == MailChunkTable.mail, table.at < cutoff_ms)
    return fn.EXISTS(old)


def _is_spared_mail(cutoff_ms: int) -> Any:
    return open_questions.belongs_to_spared(IncomingMailTable.message, cutoff_ms)


def _is_spared_chunk(cutoff_ms: int) -> Any:
    table = IncomingMailTable
    own = table.select(table.id).where(table.id == MailChunkTable.mail)
    return fn.EXISTS(own.where(_is_spared_mail(cutoff_ms)))


DATA = FeatureData(
    personal_data=[
        PersonalData(
            "e-mail trace",
            rows=_erase_notices,
            prepare=traces.erase,
            export_address=_export_elsewhere,
        ),
        PersonalData(_KIND, _export, rows=_erase),
    ],
    purge_rules=[
        PurgeRule(
            "e-mail originals",  # they contain files, or need them
            MailChunkTable,
            _is_old_chunk,
            chars=CHUNK_LENGTH,
            days=lambda periods: [periods.conversations_days, periods.files_days],
            is_in_summary=False,
            counted=is_chunk(0),
            spared=_is_spared_chunk,
        ),
        PurgeRule(
            "received e-mails",
            IncomingMailTable,
            lambda ms: IncomingMailTable.at < ms,
            spared=_is_spared_mail,
        ),
    ],
    stored_times=[TimeColumn(SetAsideMarkTable.seen_until)],  # or no mail would count as new
    datasets=[
        Dataset(
            "received-mails",
            IncomingMailTable,
            {
                "conversation": "customer",
                "message": ("message", format_id),
                **same_names("mailbox", "address", "seq", "folded"),
                "idHash": "id_hash",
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
