"""Reads received mails."""

import sys
from typing import Any, NamedTuple

import msgspec
from peewee import Case

from zmqchat.features.email.intake.originals import HAS_ORIGINAL, MailRow, deleted_error
from zmqchat.features.email.intake.records import Envelope, MailText, ReceivedMail
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable

PAGE_MAILS = 100

decode_envelope = msgspec.json.Decoder(Envelope).decode


class StoredMail(NamedTuple):
    """One mail, without its original."""

    row: MailRow
    mailbox: str
    envelope: Envelope
    text: MailText
    has_original: bool


def in_conversation(customer: str) -> Any:
    return (IncomingMailTable.customer == customer) & IncomingMailTable.seq.is_null(False)


def list_page(database: Database, customer: str, before: int | None = None) -> list[ReceivedMail]:
    """Return the newest mails that start before a seq, oldest first."""
    rows = _select_page(database, customer, sys.maxsize if before is None else before, PAGE_MAILS)
    mails = []
    for stored, folded, row_id, seq, last_seq, has_folded, has_original in reversed(rows):
        envelope = decode_envelope(stored)
        mail = ReceivedMail(
            **msgspec.structs.asdict(envelope),
            id=row_id,
            seq=seq,
            last_seq=last_seq,
            has_folded=bool(has_folded),
            has_original=bool(has_original),
            quote=folded if envelope.quotes_unknown else "",
        )
        mails.append(mail)
    return mails


@PreparedQuery
def _select_page(customer: str, before: int, limit: int) -> Any:
    table = IncomingMailTable
    columns = (table.id, table.seq, table.last_seq, table.folded != "", HAS_ORIGINAL)
    first_folded = Case(None, [(table.seq == 1, table.folded)], "")
    query = table.select(table.envelope, first_folded, *columns).where(in_conversation(customer))
    return query.where(table.seq < before).order_by(table.seq.desc()).limit(limit)


def read_logo_seqs(database: Database, customer: str) -> dict[str, int]:
    """Return the seq of each logo, by its hash. Logos are the first messages of their mail."""
    return {
        digest: seq
        for mail in list_page(database, customer)
        for seq, digest in enumerate(mail.logo_hashes, mail.seq)
    }


def get(database: Database, row_id: int, where: Any) -> StoredMail:
    """Return a mail if it matches a condition, or raise `Refused`."""
    table = IncomingMailTable
    columns = (table.key, table.mailbox, table.envelope, HAS_ORIGINAL, table.body, table.folded)
    query = table.select(*columns).where(table.id == row_id, where)
    for key, mailbox, envelope, has_original, *texts in fetch_rows(database, query):
        row, text = MailRow(row_id, key), MailText(*texts)
        return StoredMail(row, mailbox, decode_envelope(envelope), text, bool(has_original))
    raise deleted_error()
