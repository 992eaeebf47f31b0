"""The order of a person's export does not depend on the database's query plan."""

from tests.store.stores import draft, opened, store_draft
from zmqchat.features.privacy.case_data import CASE_ENTRY
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_state import Author


async def test_case_entries_are_exported_in_the_order_of_time(db):
    async with opened(db) as store:
        for customer, note in (("ann", "second"), ("bob", "third"), ("ann", "first")):
            await store_draft(store, draft(customer, "hello"))
            await store.write(cases.add_note, customer, Author("lead", "Lead"), note, None)
        db.run("UPDATE case_entry SET create_time = 1 WHERE msg = 'first'")  # as if imported
        records = await store.read(lambda database: list(CASE_ENTRY.export(database, "lead")))
    assert [record["msg"] for record in records] == ["first", "second", "third"]
