"""Export, erasure and retention of sent e-mails. Reply keys are secret, and are not exported."""

from collections.abc import Iterator

import msgspec

from zmqchat.features.email.answers import sent_mails
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.declarations import (
    ColumnSpec,
    Dataset,
    FeatureData,
    PersonalData,
    PurgeRule,
    Record,
    same_names,
)
from zmqchat.store.models.sent_mail import SentMailTable
from zmqchat.store.person import Person, in_own_conversation


def _export(database: Database, name: str) -> Iterator[Record]:
    """The customer must not learn of blind copies."""
    for sent in sent_mails.list_for(database, name):
        failed = {one: why for one, why in sent.failed_copies.items() if one in sent.copies}
        record = msgspec.to_builtins(sent._replace(failed_copies=failed).describe())
        del record["blindCopies"]
        yield record | {"createTime": iso_time(sent.at_ms)}


def _erase(database: Database, person: Person) -> Iterator[RowChange]:
    yield RowChange(SentMailTable, in_own_conversation(database, person, SentMailTable))


_FIELDS: dict[str, ColumnSpec] = {
    **same_names("conversation", "mailbox", "sender"),
    "to": "recipient",
    "copies": ("copies", msgspec.json.decode),
    "seqs": ("attempts", lambda attempts: sorted(map(int, msgspec.json.decode(attempts)))),
    "isReply": "is_reply",
    "isAutomatic": "is_automatic",
    "createTime": ("at", iso_time),
    "blindCopies": ("blind_copies", msgspec.json.decode),
}

DATA = FeatureData(
    personal_data=[PersonalData("sent mail", _export, rows=_erase)],
    purge_rules=[
        PurgeRule(
            "sent mails", SentMailTable, lambda ms: SentMailTable.at < ms, is_in_summary=False
        )
    ],
    datasets=[Dataset("sent-mails", SentMailTable, _FIELDS)],
)
