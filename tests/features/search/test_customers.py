"""Finding customers by name and e-mail address."""

from typing import Any

import pytest

from tests.features.search.searching import add_customer, index_customers
from tests.store.stores import TempDatabase, draft, opened, store_draft
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.features.search import customers as customer_search
from zmqchat.features.search import named_messages
from zmqchat.features.search.customers import extract_words
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Give
from zmqchat.store.cases.case_state import Author
from zmqchat.store.database import Store
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import customer_profile, edits


async def found(store: Store, q: str) -> list[tuple[str, str]]:
    """Return the matching customers with their addresses."""
    return [(one.user, one.email) for one in await store.read(customer_search.find, q)]


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("Zoë Müller-Huber", {"zoe", "muller-huber", "huber"}),
        ("王小明", {"王小明", "小明", "明"}),
        ("t.meier@example.com", {"t.meier@example.com", "meier@example.com", "example.com", "com"}),
        ("+41 44 123 45 67", {"41441234567"}),
        ("x" * 100, {"x" * 64}),
        (" ... ", set()),
    ],
)
def test_word_boundaries(text: str, words: set[str]) -> None:
    assert extract_words(text) == words


async def test_customers_are_found_by_name_or_address_prefix(db: TempDatabase) -> None:
    async with opened(db) as store:
        await add_customer(store, "v-1", "Tom Meier", email="T.Meier@Example.com")
        await add_customer(
            store, "shop:2", "Zoë Müller", proven=CustomerAttributes(email="zoe@müller.example")
        )
        await add_customer(store, "v-3", "王小明")
        await store.write(accounts.save_customer, "v-4", "Tom who never wrote")
        await index_customers(store)
        tom, zoe, wang = (
            ("v-1", "T.Meier@Example.com"),
            ("shop:2", "zoe@müller.example"),
            ("v-3", ""),
        )
        for q, expected in [
            ("t.meier@example.com", [tom]),
            ("meier@ex", [tom]),
            ("example", [zoe, tom]),
            ("TOM mei", [tom]),
            ("meier, tom", [tom]),
            ("muller", [zoe]),
            ("zoe@muller.example", [zoe]),
            ("小明", [wang]),
            ("shop:2", [zoe]),
            ("tom muller", []),
            ("eier", []),
            ("t", []),
            ("%", []),
            ("", []),
        ]:
            assert await found(store, q) == expected, q


async def test_index_follows_changes_and_erasures(db: TempDatabase) -> None:
    async with opened(db) as store, opened(db, "n2") as other:
        await add_customer(store, "v-1", "Tom", email="tom@example.com")
        await index_customers(store)
        await index_customers(other)
        await other.write(accounts.save_customer, "v-1", "Tim")
        await other.write(customer_profile.update, "v-1", {"email": ""})
        await index_customers(store)
        assert await found(store, "tim") == [("v-1", "")]
        assert await found(store, "tom") == []
        with open_database(db.url) as transactions:
            privacy.erase(transactions, DATA, "v-1", desk="super_admin")
        assert db.run("SELECT COUNT(*) FROM user_word") == [(0,)]


async def test_current_index_causes_no_writes(db: TempDatabase) -> None:
    async with opened(db) as store:
        await add_customer(store, "v-1", "Tom", email="tom@example.com")
        await index_customers(store)
        with db.held():
            await index_customers(store)


@pytest.mark.parametrize("prefix", ["u", "v-email-"])
async def test_the_latest_namesake_comes_first(db: TempDatabase, monkeypatch, prefix) -> None:
    monkeypatch.setattr(customer_search, "MAX_CANDIDATES", 2)
    names = [f"{prefix}{number:016x}" for number in range(8)]
    async with opened(db) as store:
        for name in names:
            await add_customer(store, name, "Eva Meier", email=f"{name[-1]}@post.example")
        await index_customers(store)
        returning = names[4]  # neither among the first accounts nor among the last
        db.run(f"UPDATE conversation SET updated_at = id WHERE customer != '{returning}'")
        assert (await found(store, f"{prefix}00"))[0][0] == returning
        for first_matches in (100, 3):
            monkeypatch.setattr(customer_search, "MAX_FIRST_MATCHES", first_matches)
            for q in ("meier", "eva mei", "post.example"):
                assert (await found(store, q))[0][0] == returning
            by_word = await store.read(customer_search.find_by_name_word, "meier", Viewer("ben"))
            assert by_word[0] == returning


async def test_search_uses_indexes(db: TempDatabase) -> None:
    async with opened(db) as store:
        db.fill_people(4000)
        db.fill(4000, 4000)
        await index_customers(store)
        asked: list[tuple[str, Any]] = []
        store._database.query_hooks.append(
            lambda event: asked.append((event.sql, event.params or ()))
        )
        await found(store, "c12 c1")
        assert len(asked) == 7  # the later ones read empty tables
        scans = [step for one in asked[:3] for step in db.scans(*one, may_walk=False)]
        # Only "first", which has a limit, is read and sorted.
        assert scans in ([], ["SCAN first", "USE TEMP B-TREE FOR ORDER BY"])


async def test_messages_are_found_by_a_name_and_a_word(db: TempDatabase) -> None:
    async with opened(db) as store:
        for name, shown in (("u1", "Anna Becker"), ("u2", "Tom Beckert")):
            await add_customer(store, name, shown)
            await store_draft(store, draft(name, "My Tent leaks"))
        await index_customers(store)
        for q in ("becker tent", "tent BECKER", "anna becker leak tent"):
            (hit,) = await store.read(named_messages.find, q, 10)
            assert (hit.conversation, hit.message.msg) == ("u1", "My Tent leaks")
        for q in ("becker", "anna becker", "becker stove"):
            assert await store.read(named_messages.find, q, 10) == []
        await store.write(cases.act, "u1", Give(Author("ben", "Ben"), team="sales"))
        outsider = Viewer("cleo", frozenset())
        assert await store.read(named_messages.find, "becker tent", 10, outsider) == []


async def test_name_and_word_search_matches_whole_words_despite_punctuation(
    db: TempDatabase,
) -> None:
    async with opened(db) as store:
        for name, shown in (("u1", "Meier-Roth, Eva"), ("u2", "Ann Li")):
            await add_customer(store, name, shown)
        for number in range(customer_search.MAX_RESULTS):
            await add_customer(store, f"x{number}", "Lisa")
        await index_customers(store)
        for q, expected in (("meier-roth hello?", "u1"), ("roth, hello", "u1"), ("li hello", "u2")):
            assert [hit.conversation for hit in await store.read(named_messages.find, q, 10)] == [
                expected
            ]
        await store.write(edits.change, "u2", 1, "u2", None)
        assert await store.read(named_messages.find, "li withdrawn", 10) == []
