"""Reads and changes one record.

An e-mail conversation's record belongs to its address, and any other to its account. A chat's
address can change with each token, so a record under that address would be lost with it.
"""

from typing import Any, NamedTuple

import msgspec

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.email.intake.lookup import list_owned
from zmqchat.protocol.customer_profile import MAX_FIELDS
from zmqchat.protocol.customer_record import FieldChanges
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import case_entries
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages.masked_details import mask_details
from zmqchat.store.models.customer_records import CustomerRecordTable

decode_fields = msgspec.json.Decoder(dict[str, str]).decode


class RecordKey(NamedTuple):
    """The owner of a record; exactly one of the two is set."""

    customer: str = ""
    address: str = ""


class StoredRecord(NamedTuple):
    """The content of a row. Each field is read from and written to the column of its name."""

    note: str = ""
    author: str | None = None
    noted_at: int | None = None
    fields_json: str = "{}"

    @property
    def fields(self) -> dict[str, str]:
        return decode_fields(self.fields_json)

    @property
    def is_empty(self) -> bool:
        rest = self._replace(author=None, noted_at=None, fields_json="{}")
        return not self.fields and rest == StoredRecord()


def find_key(database: Database, customer: str) -> RecordKey:
    is_mail = get_customer_channel(customer) == EMAIL_CHANNEL
    owned = list_owned(database, customer) if is_mail else []
    return RecordKey(address=owned[0]) if owned else RecordKey(customer)


def has_key(key: RecordKey) -> Any:
    table = CustomerRecordTable
    return (table.customer == key.customer) & (table.address == key.address)


@PreparedQuery
def _select(customer: str, address: str) -> Any:
    table = CustomerRecordTable
    query = table.select(*(getattr(table, name) for name in StoredRecord._fields))
    return query.where(has_key(RecordKey(customer, address)))


def read(database: Database, key: RecordKey) -> StoredRecord:
    rows = _select(database, *key)
    return StoredRecord(*rows[0]) if rows else StoredRecord()


def set_note(
    transactions: Transactions, customer: str, viewer: Viewer, text: str, seen: str | None
) -> bool:
    """Replace the note ``seen``, or any note if that is None; return whether it has changed."""
    database, note = transactions.database, transactions.mask(text)
    with transactions.serialized() as now_ms:
        key = _find_editable_key(transactions, customer, viewer)
        old = read(database, key)
        if note == old.note:
            return False
        if seen not in (None, old.note):
            refusal = Refused(ErrorCode.SETTING_CONFLICT, "the note has changed")
            refusal.data = {"current": old.note}
            raise refusal
        author, noted_at = (viewer.user, now_ms) if note else (None, None)
        _save(database, now_ms, key, old._replace(note=note, author=author, noted_at=noted_at))
        return True


def set_fields(
    transactions: Transactions, customer: str, viewer: Viewer, changes: FieldChanges
) -> tuple[dict[str, str], bool]:
    """Return all fields, and whether they have changed."""
    database = transactions.database
    with transactions.serialized() as now_ms:
        key = _find_editable_key(transactions, customer, viewer)
        old = read(database, key)
        new = merge_fields(old, mask_details(changes, transactions.mask))
        if new != old:
            _save(database, now_ms, key, new)
        return new.fields, new != old


def merge_fields(record: StoredRecord, changes: FieldChanges) -> StoredRecord:
    fields = {name: value for name, value in (record.fields | changes).items() if value}
    if len(fields) > MAX_FIELDS:
        expected = f"expected at most {MAX_FIELDS} including the stored ones"
        raise InvalidField("fields", f"{expected}, got {len(fields)}", reason="too_many")
    return record._replace(fields_json=msgspec.json.encode(fields).decode())


def _find_editable_key(transactions: Transactions, customer: str, viewer: Viewer) -> RecordKey:
    database = transactions.database
    for name in (customer, viewer.user):
        if transactions.erased_names.is_erased(database, name):
            raise Refused(ErrorCode.ERASED, repr(name))
    case_entries.check_access(database, viewer, customer)
    if is_read_only(database, customer):
        text = "this thread came via another sender, so it cannot change the contact's record"
        raise Refused(ErrorCode.FORBIDDEN, text)
    return find_key(database, customer)


def is_read_only(database: Database, customer: str) -> bool:
    heading = contacts.read_heading(database, customer)
    return bool(heading.contact) and heading.is_indirect


def add_if_missing(database: Database, at_ms: int, key: RecordKey, record: StoredRecord) -> None:
    insert = CustomerRecordTable.insert(**key._asdict(), **record._asdict(), changed_at=at_ms)
    insert.on_conflict_ignore().execute(database)


def _save(database: Database, now_ms: int, key: RecordKey, record: StoredRecord) -> None:
    update = CustomerRecordTable.update(**record._asdict(), changed_at=now_ms)
    if not update.where(has_key(key)).execute(database):
        add_if_missing(database, now_ms, key, record)
