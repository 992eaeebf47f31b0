"""Export and erasure of parts, whose outside ids can encode a phone number.

Retention deletes them with their messages.
"""

from collections.abc import Iterator

from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.declarations import FeatureData, PersonalData, Record
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.messenger_parts import MessengerPartTable
from zmqchat.store.person import Person, in_own_conversation


def _export(database: Database, name: str) -> Iterator[Record]:
    table = MessengerPartTable
    query = table.select(MessageTable.seq, table.outside_id, table.state)
    query = query.join(MessageTable).join(ConversationTable).order_by(table.message, table.number)
    rows = fetch_rows(database, query.where(ConversationTable.customer == name))
    for seq, outside_id, state in rows:
        yield {"conversation": name, "seq": seq, "outsideId": outside_id, "state": state}


def _erase(database: Database, person: Person) -> Iterator[RowChange]:
    yield RowChange(MessengerPartTable, in_own_conversation(database, person, MessengerPartTable))


DATA = FeatureData(personal_data=[PersonalData("answer part", _export, rows=_erase)])
