"""Export, erasure and expiry of sender rules, and of the agents' marks in the set-aside list."""

from collections.abc import Iterator

from zmqchat.features.email.corrections import merged_senders
from zmqchat.features.email.intake import set_aside
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.declarations import (
    Dataset,
    FeatureData,
    PersonalData,
    PurgeRule,
    Record,
    same_names,
)
from zmqchat.store.models.incoming_mail import SenderRuleTable, SetAsideMarkTable
from zmqchat.store.person import Person, eraser_by_name


def _export_rules(database: Database, _name: str, address: str) -> Iterator[Record]:
    table = SenderRuleTable
    for row in table.select().where(table.sender == address).bind(database):
        yield {
            "mailbox": row.mailbox,
            "sender": row.sender,
            "action": row.action,
            "spam": row.is_spam,
            "createTime": iso_time(row.at),
        }


def _erase_rules(database: Database, person: Person) -> int:
    is_owned = SenderRuleTable.sender.in_(person.addresses)
    return int(SenderRuleTable.delete().where(is_owned).execute(database))


def _export_mark(database: Database, name: str) -> Iterator[Record]:
    if mark := set_aside.read_mark(database, name):
        yield {"seenUntil": iso_time(mark)}


DATA = FeatureData(
    conversions=[merged_senders.repair_all],
    personal_data=[
        PersonalData("sender rule", erase=_erase_rules, export_address=_export_rules),
        PersonalData("set-aside mark", _export_mark, eraser_by_name(SetAsideMarkTable.agent)),
    ],
    purge_rules=[
        PurgeRule(
            "spam rules",
            SenderRuleTable,
            lambda ms: SenderRuleTable.is_spam & (SenderRuleTable.at < ms),
            is_in_summary=False,
        )
    ],
    datasets=[
        Dataset(
            "sender-rules",
            SenderRuleTable,
            {
                **same_names("mailbox", "sender", "action"),
                "spam": ("is_spam", bool),
                "createTime": ("at", iso_time),
            },
        )
    ],
)
