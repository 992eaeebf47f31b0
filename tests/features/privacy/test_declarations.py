"""The declarations of features: their order, and their use by export, erasure and purge."""

import re
from unittest import mock

import pytest

from tests.features.privacy.persons import DESK, store_personal_data
from tests.store.stores import TempDatabase, opened
from zmqchat.features.export.datasets import DATASETS
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, retention
from zmqchat.features.privacy.core_data import PERSONAL_DATA, PURGE_RULES
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.transactions import open_database
from zmqchat.store.declarations import FeatureData, PersonalData, PurgeRule, in_order
from zmqchat.store.models import (
    AlertStepTable,
    ConversationTable,
    SettingTable,
    UserTable,
    columns_with_names,
    free_text_columns,
    table_name,
    tables,
)
from zmqchat.store.person import in_own_conversation


def rule(name: str, after: str | None = None) -> PurgeRule:
    return PurgeRule(name, None, lambda _: True, after=after)


def test_later_features_come_first_unless_they_name_a_core_entry() -> None:
    early = FeatureData(purge_rules=[rule("a"), rule("b", after="x"), rule("c")])
    joined = FeatureData.join([early, FeatureData(), FeatureData(purge_rules=[rule("d")])])
    assert "".join(in_order([rule("x"), rule("y")], joined.purge_rules)) == "dacxby"


@pytest.mark.parametrize(
    ("entry", "error"),
    [(rule("a", after="z"), "'a' follows 'z'"), (rule("x"), "'x' is declared twice")],
)
def test_no_entry_is_dropped_silently(entry: PurgeRule, error: str) -> None:
    with pytest.raises(ValueError, match=error):
        in_order([rule("x")], [entry])


def test_the_installed_declarations_are_valid() -> None:
    in_order(PERSONAL_DATA, DATA.personal_data)
    in_order(DATASETS, DATA.datasets)
    for name in in_order(PURGE_RULES, DATA.purge_rules):
        for prefix in retention._COUNT_LABELS:
            assert len(prefix + name) <= SettingTable.key.max_length, name


async def test_a_feature_is_exported_last_and_erased_first(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store_personal_data(store, db)
    db.run(
        "INSERT INTO alert_step (conversation_id, waiting_since, step, at)"
        " SELECT id, 0, 'a', 0 FROM conversation"
    )

    def rows(database, person):
        yield RowChange(AlertStepTable, in_own_conversation(database, person, AlertStepTable))

    steps = PersonalData("step", lambda _, name: [{"customer": name}], rows=rows)
    data = FeatureData(personal_data=[steps])
    with open_database(db.url) as transactions:
        *_, last = privacy.export(transactions, data, "u1")
        first, *_ = privacy.erase(transactions, data, "u1", desk=DESK).items()
    assert (last, first) == ({"kind": "step", "customer": "u1"}, ("step", 1))


# The tables about people that the export of a person does not read, and why.
NOT_EXPORTED = {
    "message_edit": "read only for a message that was edited",
    "sso_session": "read only for an account that is linked to the provider",
    "user_word": "a copy of the display name",
    "alert_step": "the progress of an alert; its notifications are exported",
    "alert_throttle": "when an agent was last alerted",
    "service_notification": "about a service",
    "notice_claim": "a hash that prevents a second e-mail; the notice itself is exported",
}
# The tables about conversations, or with free text, that have no purge rule, and why.
NOT_PURGED = {
    **dict.fromkeys(
        ("message_edit", "delivery_state", "reply_example", "messenger_part"),
        "deleted with its message",
    ),
    "case_reference": "deleted with its case entry",
    **dict.fromkeys(("reply_details", "reply_section"), "settings"),
    **dict.fromkeys(("label", "saved_reply", "reply_translation", "shop_setting"), "settings"),
}


def refers_to(model, *targets) -> bool:
    return any(target in targets for target in model._meta.refs.values())


async def test_every_table_about_people_is_exported(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store_personal_data(store, db)
    with open_database(db.url) as transactions:
        database = transactions.database
        with mock.patch.object(database, "execute_sql", wraps=database.execute_sql) as execute:
            list(privacy.export(transactions, DATA, "u1"))
    read = set(
        re.findall(r"(?:FROM|JOIN) \W?(\w+)", " ".join(str(c.args[0]) for c in execute.mock_calls))
    )
    personal = {
        table_name(model)
        for model in tables()
        if columns_with_names(model) or refers_to(model, ConversationTable, UserTable)
    }
    assert personal - read == NOT_EXPORTED.keys(), "declare PersonalData in the feature's data.py"


def test_every_table_about_conversations_expires() -> None:
    purged = {rule.model for rule in in_order(PURGE_RULES, DATA.purge_rules).values()}
    kept = {
        table_name(model)
        for model in tables()
        if model not in purged and (free_text_columns(model) or refers_to(model, ConversationTable))
    }
    assert kept == NOT_PURGED.keys(), "declare a PurgeRule in the feature's data.py"
