"""Export, erasure and expiry of the attempts of first answers."""

from collections.abc import Iterator

from zmqchat.features.first_answers.limits import DAY_MS
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.declarations import FeatureData, PersonalData, PurgeRule, Record, TimeColumn
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.first_answers import FirstAnswerTable
from zmqchat.store.person import Person, in_own_conversation


def _export(database: Database, name: str) -> Iterator[Record]:
    table = FirstAnswerTable
    query = table.select(table.question_seq, table.at, table.has_request, table.outcome)
    query = query.join(ConversationTable).where(ConversationTable.customer == name)
    for seq, at, has_request, outcome in fetch_rows(database, query.order_by(table.question_seq)):
        sent = {"sentToModel": bool(has_request), "outcome": outcome}
        yield {"seq": seq, "createTime": iso_time(at), **sent}


def _rows(database: Database, person: Person) -> Iterator[RowChange]:
    yield RowChange(FirstAnswerTable, in_own_conversation(database, person, FirstAnswerTable))


DATA = FeatureData(
    personal_data=[PersonalData("first answer", _export, rows=_rows)],
    purge_rules=[
        PurgeRule(
            "first answers",
            FirstAnswerTable,
            lambda ms: (FirstAnswerTable.at < ms) & FirstAnswerTable.check_at.is_null(),
            is_in_summary=False,
        )
    ],
    stored_times=[TimeColumn(FirstAnswerTable.at), TimeColumn(FirstAnswerTable.check_at, DAY_MS)],
)
