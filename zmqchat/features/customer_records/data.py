"""Export, erasure and expiry of customer records."""

from collections.abc import Iterable, Iterator
from typing import Any

from peewee import fn

from zmqchat.features.customer_records import queries
from zmqchat.features.customer_records.queries import RecordKey
from zmqchat.protocol.cases import NOTE
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.channels import contacts
from zmqchat.store.db.bulk import RowChange, scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import IS_LISTED
from zmqchat.store.declarations import (
    Dataset,
    FeatureData,
    PersonalData,
    PurgeRule,
    Record,
    same_names,
)
from zmqchat.store.models import ConversationTable
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.person import Person, eraser_by_name


def _export(database: Database, name: str, key: RecordKey) -> Iterator[Record]:
    """The note has the form of a case's note, so that a reviewer finds all notes by one kind."""
    record = queries.read(database, key)
    if not record.is_empty:
        yield {"fields": record.fields}
    if record.note:
        yield {
            "kind": "case entry",
            "conversation": name,
            "type": NOTE,
            "agent": record.author or "",
            "to": None,
            "msg": record.note,
            "createTime": None if record.noted_at is None else iso_time(record.noted_at),
            "aboutCustomer": True,
        }


def _export_account(database: Database, name: str) -> Iterator[Record]:
    return _export(database, name, RecordKey(name))


def _export_address(database: Database, name: str, address: str) -> Iterator[Record]:
    for record in _export(database, name, RecordKey(address=address)):
        yield {"address": address} | record


def _address_rows(_: Database, person: Person) -> Iterator[RowChange]:
    for address in person.addresses:
        yield RowChange(CustomerRecordTable, queries.has_key(RecordKey(address=address)))


def _export_written(database: Database, name: str) -> Iterator[Record]:
    table = CustomerRecordTable
    for _, note, at in scan(database, (table.note, table.noted_at), table.author == name):
        yield {"note": note, "noteTime": iso_time(at), "thirdParty": True}


def _written_rows(_: Database, person: Person) -> Iterator[RowChange]:
    table = CustomerRecordTable
    yield RowChange(table, table.author == person.name, {"author": None})


def _is_expired(cutoff_ms: int) -> Any:
    table, case, known = CustomerRecordTable, ConversationTable, ChannelAddressTable
    listed = case.select(case.id).where(IS_LISTED)
    own = listed.where(case.customer == table.customer)
    threads = listed.join(known, on=known.customer == case.customer)
    threads = threads.where(table.address != "", known.address == table.address, contacts.IS_EMAIL)
    return (table.changed_at < cutoff_ms) & ~fn.EXISTS(own) & ~fn.EXISTS(threads)


def _name_contacts(database: Database, records: Iterable[Record]) -> None:
    """Add a conversation to each address, by which an import recognises an erased contact."""
    for record in records:
        if record["address"]:
            threads = contacts.select_customers(record["address"])
            threads = threads.join(
                ConversationTable, on=ConversationTable.customer == ChannelAddressTable.customer
            )
            latest = threads.order_by(ConversationTable.updated_at.desc()).limit(1)
            record["customer"] = latest.scalar(database) or ""


DATA = FeatureData(
    personal_data=[
        PersonalData(
            "customer record", _export_account, eraser_by_name(CustomerRecordTable.customer)
        ),
        PersonalData("contact record", rows=_address_rows, export_address=_export_address),
        PersonalData("customer note", _export_written, rows=_written_rows),
    ],
    purge_rules=[
        PurgeRule(
            "customer records",
            CustomerRecordTable,
            _is_expired,
            is_in_summary=False,
            after="conversations",
        )
    ],
    datasets=[
        Dataset(
            "customer-records",
            CustomerRecordTable,
            {
                **same_names("customer", "address", "note", "author"),
                "noteTime": ("noted_at", iso_time),
                "fields": ("fields_json", queries.decode_fields),
                "updatedAt": ("changed_at", iso_time),
            },
            complete=_name_contacts,
        )
    ],
)
