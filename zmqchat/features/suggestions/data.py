"""Examples in exports and erasures. Retention deletes an example with its message."""

import base64
from collections.abc import Iterator

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import format_id, time_of_id
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.declarations import (
    ColumnSpec,
    Dataset,
    FeatureData,
    PersonalData,
    Record,
    TimeKey,
    same_names,
)
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.suggestions import ReplyExampleTable
from zmqchat.store.person import Person, in_own_conversation


def _to_base64(vector: bytes) -> str:
    return base64.b64encode(vector).decode()


def _export(database: Database, name: str) -> Iterator[Record]:
    table = ReplyExampleTable
    query = table.select(table.message, table.reply, table.model, table.vector, table.at)
    query = query.join(ConversationTable).where(ConversationTable.customer == name)
    for message, reply, model, vector, at in fetch_rows(database, query.order_by(table.id)):
        yield {
            "message": format_id(message),
            "reply": reply,
            "model": model,
            "vector": _to_base64(vector),
            "createTime": iso_time(at),
        }


def _erase(database: Database, person: Person) -> Iterator[RowChange]:
    yield RowChange(ReplyExampleTable, in_own_conversation(database, person, ReplyExampleTable))


_FIELDS: dict[str, ColumnSpec] = {
    **same_names("conversation", "reply", "model"),
    "message": ("message", format_id),
    "vector": ("vector", _to_base64),
    "createTime": ("at", iso_time),
}

# The learner's pass, and the last message id that it has read.
POSITION = TimeKey(
    "examples_position", -LOOK_BACK_MS, pattern=r" (\d+)$", to_ms=time_of_id, restart=""
)

DATA = FeatureData(
    stored_times=[POSITION],
    personal_data=[PersonalData("reply example", _export, rows=_erase)],
    datasets=[Dataset("reply-examples", ReplyExampleTable, _FIELDS)],
    references=[(ReplyExampleTable.message, MessageTable.id)],
)
