"""The lookup by address misses nobody, whatever the state of the word index."""

import json

import pytest

from tests.features.persons.customers import PAULA, customers
from zmqchat.features.privacy.entered_addresses import find_customers
from zmqchat.store.db import key_values

HOUR_MS = 3_600_000


async def find(shop, address=PAULA):
    return await shop.store.read(lambda database: list(find_customers(database, address)))


def store_details(db, name, details, at_ms):
    """Write a row as an import or another release does, without its words."""
    values = f"'{name}', '{json.dumps(details, ensure_ascii=False)}', {at_ms}"
    db.run(f"INSERT INTO customer_details (customer, told, changed_at) VALUES ({values})")


def set_position(db, at_ms):
    for key, value in ((key_values.DETAILS_WORDS_SINCE, at_ms), (key_values.WORDS_CHECKED, 1)):
        db.run(f"REPLACE INTO setting (`key`, value) VALUES ('{key}', '{value}')")


@pytest.mark.parametrize("state", ["lagging", "late commit", "restored", "unchecked", "future"])
async def test_a_row_without_words_is_found(db, state):
    async with customers(db) as shop:
        await shop.visitor("indexed")
        await shop.visitor("stranger", f"anna.{PAULA}")
        now_ms = shop.store.transactions.now_ms()
        set_position(db, {"restored": 0, "future": now_ms + HOUR_MS}.get(state, now_ms))
        if state == "unchecked":
            db.run(f"DELETE FROM setting WHERE `key` = '{key_values.WORDS_CHECKED}'")
        age_ms = {"lagging": 0, "late commit": 5000}.get(state, HOUR_MS)
        store_details(db, "new", {"proven": {"email": PAULA.title()}}, now_ms - age_ms)
        assert await find(shop) == ["indexed", "new"]


@pytest.mark.parametrize(
    ("details", "address"),
    [
        ({"email": "Info@xn--strae-oqa.de"}, "info@straße.de"),
        ({"email": f"_{'x' * 60}@example.com"}, f"_{'x' * 60}@example.com"),
        ({"email": f"a@{'b.' * 110}com", "proven": {"email": PAULA}}, PAULA),
    ],
)
async def test_an_old_row_is_found_by_its_words(db, details, address):
    async with customers(db) as shop:
        now_ms = shop.store.transactions.now_ms()
        store_details(db, "old", details, now_ms - HOUR_MS)
        await shop.index()
        set_position(db, now_ms)
        assert await find(shop, address) == ["old"]
