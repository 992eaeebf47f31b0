"""Export and erasure of forwarded copies, and of what unsent letters know about a person."""

from collections.abc import Iterator
from typing import Any

import msgspec

from zmqchat.features.email.intake import traces
from zmqchat.features.email.intake.data import is_passed_on
from zmqchat.features.email.intake.originals import list_deletions
from zmqchat.features.email.letters import draft_data, holding, releasing
from zmqchat.features.email.letters.records import decode
from zmqchat.protocol.cases import ReferenceReason
from zmqchat.store.cases import references
from zmqchat.store.channels import contacts, foreign_mail
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData, PersonalData, Record
from zmqchat.store.messages import conversations, files
from zmqchat.store.models import ConversationTable, MessageTable, ScheduledMessageTable, fetch_rows
from zmqchat.store.models.desk import CaseReferenceTable
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.store.models.sent_copies import SentCopyTable
from zmqchat.store.person import Person

_KIND = "forwarded e-mail"
_ALL = 2**31
_Copies = list[tuple[str, int, int]]  # each with its conversation, and its first and last seq


def _list_copies(database: Database, customer: str, *where: Any) -> _Copies:
    """List the forwards from a conversation, and the forwards of those."""
    is_forward = references.has_reason(ReferenceReason.FORWARDED)
    is_source = references.has_reason(ReferenceReason.FORWARDED_FROM)
    copies: _Copies = []
    for forward in references.read(database, customer, is_forward, *where, limit=_ALL):
        for back in references.read(database, forward.other, is_source):
            is_of_copy = CaseReferenceTable.first_seq <= back.last_seq
            copies += _list_copies(database, forward.other, is_of_copy)
            copies.append((forward.other, back.first_seq, back.last_seq))
    return copies


def _list_copies_elsewhere(database: Database, address: str) -> _Copies:
    """List the forwards of what a contact wrote in other people's conversations."""
    mails = traces.list_mails(database, address)
    return [
        copy
        for _, customer, seq, _ in mails
        for copy in _list_copies(database, customer, CaseReferenceTable.first_seq == seq)
    ]


def _export(database: Database, name: str) -> Iterator[Record]:
    seq = CaseReferenceTable.first_seq
    of_others = foreign_mail.find_third_party_seqs(database, name)
    is_forward = references.has_reason(ReferenceReason.FORWARDED)
    is_exported = seq > foreign_mail.find_last_seq(database, name)
    forwards = references.read(database, name, is_forward, is_exported, limit=_ALL)
    for source in dict.fromkeys(one.first_seq for one in forwards):
        for record in _read_copies(database, name, source):
            yield foreign_mail.mark(record, is_third_party=source in of_others)


def _export_elsewhere(database: Database, _name: str, address: str) -> Iterator[Record]:
    for row_id, customer, seq, _ in traces.list_mails(database, address):
        is_third_party = is_passed_on(database, row_id, address)
        for record in _read_copies(database, customer, seq):
            yield foreign_mail.mark(record, is_third_party=is_third_party)


def _read_copies(database: Database, source: str, source_seq: int) -> Iterator[Record]:
    is_of_mail = CaseReferenceTable.first_seq == source_seq
    for customer, first, last in _list_copies(database, source, is_of_mail):
        to, seq = contacts.read_heading(database, customer).contact, MessageTable.seq
        where = (ConversationTable.customer == customer) & seq.between(first, last)
        for row in conversations.message_rows(database, where & ~MessageTable.is_withdrawn, seq):
            message = row.to_message()
            yield {"kind": _KIND, "to": to, "msg": message.msg, "createTime": message.create_time}


def _erase_copies(transactions: Transactions, copies: _Copies) -> int:
    """The agent's remarks, the subject, bounces and absence notes go too: they are about it."""
    for customer, _, last in copies:
        draft_data.erase_forwards(transactions, customer, last)
        for row in _list_held(transactions.database, ScheduledMessageTable.receiver == customer):
            if 0 < decode(row[2]).source_seq <= last:
                _discard(transactions, *row)
        is_aside = IncomingMailTable.aside_reason.is_null(False)
        for change in list_deletions((IncomingMailTable.customer == customer) & is_aside):
            change.apply_gradually(transactions)
        traces.erase_repeated_subject(transactions, customer, last)
        traces.erase_mail(transactions, 0, customer, range(1, last + 1))
        messages = MessageTable.select(MessageTable.id).join(ConversationTable)
        messages = messages.where(ConversationTable.customer == customer, MessageTable.seq <= last)
        is_unfiled = SentCopyTable.message.in_(messages)
        for where in (is_unfiled & (SentCopyTable.number == 0), is_unfiled):
            RowChange(SentCopyTable, where).apply_gradually(transactions)
    return len(copies)


def _list_held(database: Database, *where: Any) -> list[tuple[Any, ...]]:
    table = ScheduledMessageTable
    query = table.select(table.author, table.client_id, table.letter)
    return fetch_rows(database, query.where(table.letter.is_null(False), *where))


def _discard(transactions: Transactions, author: str, client_id: str, letter: str) -> None:
    table = ScheduledMessageTable
    with transactions.write():
        is_letter = (table.author == author) & (table.client_id == client_id)
        table.delete().where(is_letter).execute(transactions.database)
    held = decode(letter)
    holding.delete_copies(transactions, held.copied)
    files.delete_unused(transactions, author, [one.id for one in held.files])


def _erase(transactions: Transactions, person: Person) -> int:
    database, table = transactions.database, ScheduledMessageTable
    for author, client_id, _ in _list_held(database, table.author == person.name, ~table.is_held):
        releasing.fail(transactions, author, client_id)
    for row in _list_held(database, table.receiver == person.name):  # no further copy must appear
        _discard(transactions, *row)
    return _erase_copies(transactions, _list_copies(database, person.name))


def _erase_elsewhere(transactions: Transactions, person: Person) -> int:
    return sum(_erase_address(transactions, address) for address in person.addresses)


def _erase_address(transactions: Transactions, address: str) -> int:
    database, column = transactions.database, ScheduledMessageTable.letter
    mails = {row_id for row_id, *_ in traces.list_mails(database, address)}
    # Drafts are first, so that none is sent meanwhile.
    row_count = draft_data.erase_contact(transactions, address, mails)
    for row in _list_held(database):
        letter = decode(row[2])
        if letter.kind != "answer" and (letter.to == address or letter.forward in mails):
            _discard(transactions, *row)
            row_count += 1

    def remove(letter: dict[str, Any]) -> None:
        for key in ("cc", "bcc"):
            letter[key] = [one for one in letter[key] if one != address]

    is_named = column.contains(msgspec.json.encode(address).decode())
    for change in traces.rewrite(database, column, is_named, remove):
        row_count += change.apply_gradually(transactions)
    return row_count + _erase_copies(transactions, _list_copies_elsewhere(database, address))


DATA = FeatureData(
    personal_data=[
        draft_data.DRAFT,
        PersonalData(_KIND, _export, prepare=_erase),
        PersonalData(
            "letter trace",
            prepare=_erase_elsewhere,
            after="scheduled message",  # so it is prepared before the letters themselves are erased
            export_address=_export_elsewhere,
        ),
    ],
    purge_rules=[draft_data.OLD_DRAFTS],
)
