"""Export, erasure and expiry of outside ids and of the backlog."""

from collections.abc import Iterator

from msgspec.json import decode
from peewee import fn

from zmqchat.features.messengers.receiving.records import Written
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.cases import open_questions
from zmqchat.store.db.bulk import RowChange, scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.declarations import FeatureData, PersonalData, PurgeRule, Record
from zmqchat.store.models.channels import MessengerBacklogTable, MessengerMessageTable
from zmqchat.store.person import Person


def _export(database: Database, name: str) -> Iterator[Record]:
    table, backlog = MessengerMessageTable, MessengerBacklogTable
    for _, seq, outside_id in scan(database, (table.seq, table.outside_id), table.customer == name):
        yield {"seq": seq, "outsideId": outside_id}
    for _, at, content in scan(database, (backlog.at, backlog.content), backlog.customer == name):
        one = decode(content, type=Written)
        yield {"outsideId": one.outside_id, "text": one.text, "createTime": iso_time(at)}


def _erase(_: Database, person: Person) -> Iterator[RowChange]:
    for table in (MessengerBacklogTable, MessengerMessageTable):
        yield RowChange(table, table.customer == person.name)


DATA = FeatureData(
    personal_data=[PersonalData("messenger message", _export, rows=_erase)],
    purge_rules=[
        PurgeRule(
            "messenger backlog entries",
            MessengerBacklogTable,
            lambda ms: MessengerBacklogTable.at < ms,
            chars=fn.LENGTH(MessengerBacklogTable.content).coerce(False),
            is_in_summary=False,
        ),
        PurgeRule(
            "messenger message ids",
            MessengerMessageTable,
            lambda ms: MessengerMessageTable.at < ms,
            is_in_summary=False,
            spared=lambda ms: open_questions.has_spared(MessengerMessageTable.customer, ms),
        ),
    ],
)
