"""Customers are found by the whole value of a field."""

import pytest

from tests.features.search.plain_filter import TIMES, Conversation, Text, store_all
from tests.features.search.searching import add_customer, index_customers, search_of
from tests.store.stores import opened
from tests.web.teams import call, two_teams
from zmqchat.features.customer_records import queries as records
from zmqchat.features.search import scope, word_index
from zmqchat.features.search.query import ConversationQuery
from zmqchat.features.search.records import FoundField
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.db import key_values
from zmqchat.store.db.visibility import UNRESTRICTED

NUMBER = CustomerAttributes(fields={"Number": "C-90210"})


async def search(store, q="C-90210"):
    query = ConversationQuery(q)
    return await search_of(store).conversations(query, UNRESTRICTED)


async def find(store, q="C-90210"):
    return [match.conversation for match in (await search(store, q)).matches]


async def set_fields(store, name, **fields):
    await store.write(records.set_fields, name, UNRESTRICTED, fields)
    await index_customers(store)


@pytest.mark.parametrize("few_rows", [1, 2000])
async def test_a_claim_is_marked_and_comes_last(db, monkeypatch, few_rows):
    monkeypatch.setattr(scope, "FEW_ROWS", few_rows)
    async with opened(db) as store:
        await add_customer(store, "ann", "Ann", said=NUMBER)
        await add_customer(store, "ben", "Ben", said=NUMBER, proven=NUMBER)
        await add_customer(store, "cat", "Cat", said=NUMBER)
        await add_customer(store, "dan", "Dan")
        await set_fields(store, "ann", Account="c-90210")
        assert [(match.conversation, match.field) for match in (await search(store)).matches] == [
            ("ann", FoundField("Account", "c-90210", unverified=False)),
            ("ben", FoundField("Number", "C-90210", unverified=False)),
            ("cat", FoundField("Number", "C-90210", unverified=True)),
        ]


async def test_only_a_whole_and_current_value_matches(db):
    values = {"a": "4711", "b": "Café Nord", "c": "x" * 200, "d": "pay@acme.example"}
    async with opened(db) as store:
        await add_customer(store, "ann", "Ann")
        await set_fields(store, "ann", short="815", **values)
        for q in (*values.values(), ' "CAFE  nord" '):
            assert await find(store, q) == ["ann"]
        for q in ("815", "Nord", "x" * 199, "short"):
            assert await find(store, q) == []
        await set_fields(store, "ann", a="4712", b="")
        assert [await find(store, q) for q in ("4711", "4712", "Café Nord")] == [[], ["ann"], []]


@pytest.mark.parametrize("few_rows", [1, 2000])
async def test_a_contact_is_found_in_its_visible_threads(tmp_path, db, monkeypatch, few_rows):
    monkeypatch.setattr(scope, "FEW_ROWS", few_rows)
    threads = [
        Conversation(
            customer=f"v-email-{number:016x}",
            name="Ann",
            address="ann@home.example",
            subject="Tent",
            team=team,
            assignee=None,
            status="open",
            label=1,
            is_urgent=False,
            is_expired=False,
            texts=[Text(TIMES[number + 2], "Hello", "message")],
        )
        for number, team in enumerate(("sales", "support"))
    ]
    sales, support = (thread.customer for thread in threads)
    async with two_teams(tmp_path, database=db.url) as here:
        await here.node.services.store.write(store_all, threads)
        await set_fields(here.node.services.store, sales, Number="C-90210")
        for who, more, expected in (
            ("root", {}, [support, sales]),
            ("sam", {}, [support]),
            ("root", {"filters": ["team:sales"]}, [sales]),
            ("root", {"until": TIMES[3]}, [sales]),
        ):
            body = {"q": "C-90210", **more}
            page = await call(here, who, "/api/conversation-search", body)
            found = [(match["conversation"], match["field"]["name"]) for match in page["matches"]]
            assert found == [(name, "Number") for name in expected]


@pytest.mark.parametrize(
    "key", [key_values.FIELDS_BACKFILL, key_values.IMPORTED_AT, key_values.DATABASE_EPOCH]
)
async def test_old_rows_are_indexed_after_an_upgrade_import_or_restore(db, monkeypatch, key):
    def set_epoch(transactions):
        key_values.set_default(transactions.database, key_values.DATABASE_EPOCH, "1")

    def add_old_records(transactions):
        with transactions.write():
            for name in ("ann", "ben"):
                record = records.StoredRecord(fields_json='{"Number": "C-90210"}')
                records.add_if_missing(transactions.database, 1, records.RecordKey(name), record)
            key_values.put(transactions.database, key, "7")

    async with opened(db) as store:
        await store.write(set_epoch)
        assert (await search(store)).complete
        for name in ("ann", "ben"):
            await add_customer(store, name, name)
        await index_customers(store)
        await store.write(add_old_records)
        assert not (await search(store)).complete
        monkeypatch.setattr(word_index, "BATCH_ROWS", 1)
        await search_of(store).index_batch()
        assert not (await search(store)).complete
        await index_customers(store)
        assert (await search(store)).complete
        assert sorted(await find(store)) == ["ann", "ben"]


async def test_the_database_deletes_the_entries_with_their_owner(db):
    """So does every erasure and purge, also by a node that doesn't know the index."""

    def delete(transactions, table):
        with transactions.write():
            transactions.database.execute_sql(f"DELETE FROM {table}")

    async with opened(db) as store:
        await add_customer(store, "ann", "Ann", said=NUMBER)
        await set_fields(store, "ann", Number="C-90210")
        for owner in ("details", "record"):
            assert db.run(f"SELECT id FROM {owner}_field")
            await store.write(delete, f"customer_{owner}")
            assert not db.run(f"SELECT id FROM {owner}_field")
