"""Who shares a record, and when it goes."""

import asyncio

import pytest

from tests.features.persons.customers import PAULA, customers, expire
from tests.store.stores import draft, store_draft
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.customer_records import overview, queries
from zmqchat.features.installed import DATA
from zmqchat.features.persons import links
from zmqchat.features.privacy import ownership, person_export, privacy
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import customer_profile
from zmqchat.store.messages.files import refuse_moved
from zmqchat.store.person import Identifiers

ANNA = Viewer("anna")


async def write(shop, name, text, seen=None):
    return await shop.store.write(queries.set_note, name, ANNA, text, seen)


async def read(shop, name, viewer=ANNA):
    _, record = await shop.store.read(overview.read, name, viewer, None)
    return [one.note.text for one in (record, *record.others) if one.note]


def stored(db):
    return {note for (note,) in db.run("SELECT note FROM customer_record")}


def export_and_erase(db, name):
    with open_database(db.url) as transactions:
        lines = list(privacy.export(transactions, DATA, name))
        privacy.erase(transactions, DATA, name, desk="super_admin")
    notes = [one["msg"] for one in lines if one.get("aboutCustomer")]
    return sorted(notes + [one["note"] for one in lines if "note" in one])


@pytest.mark.parametrize("name", ["v-paula", "anna"])
async def test_a_note_is_in_its_customers_export_and_not_in_its_authors(db, name):
    async with customers(db) as shop:
        await shop.store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
        for one in (await shop.sender(), await shop.visitor("v-paula")):
            await write(shop, one, "suspected fraud")
            await shop.store.write(queries.set_fields, one, ANNA, {"Plan": "platinum"})
        await shop.verify_by_site("v-paula")
    with open_database(db.url) as transactions:
        own = ownership.find(transactions.database, [name]).addresses
        lines = list(
            person_export.export(transactions, DATA, [name], "", addresses=own, fetch=refuse_moved)
        )
    assert str(lines).count("fraud") == str(lines).count("platinum") == (0 if name == "anna" else 2)
    left_out = [one["records"] for one in lines if one["kind"] == "left out"]
    assert left_out == ([2] if name == "anna" else [])


async def test_only_a_proven_address_shares_records(db):
    async with customers(db) as shop:
        (first, second), chat = await shop.threads(2), await shop.visitor("v-paula")
        await write(shop, first, "mail")
        await write(shop, chat, "chat")
        await shop.decide(chat, "link", first)
        assert (await read(shop, second), await read(shop, chat)) == (["mail"], ["chat"])

        await shop.verify_by_site(chat)
        assert await read(shop, second) == ["mail", "chat"]
        assert await read(shop, chat) == ["chat", "mail"]
        assert await shop.store.read(overview.list_showing, chat) == {chat, first, second}
        db.run(f"UPDATE conversation SET team = 'billing' WHERE customer != '{second}'")
        assert await read(shop, second, Viewer("ben", frozenset())) == ["mail"]

        await shop.decide(chat, "unlink", first)
        assert (await read(shop, second), await read(shop, chat)) == (["mail"], ["chat"])


async def test_a_site_user_shares_records_with_her_imported_history(db):
    async with customers(db) as shop:
        for name in ("shop:42", "v-history", "v-typist"):
            await write(shop, await shop.visitor(name, ""), name)
        await shop.in_transaction(links.link_proven, "v-history", "shop:42")
        await shop.decide("shop:42", "link", "v-typist")
        assert await read(shop, "shop:42") == ["shop:42", "v-history"]
        assert await read(shop, "v-history") == ["v-history", "shop:42"]
        assert await read(shop, "v-typist") == ["v-typist"]


async def test_an_account_needs_no_conversation_to_share_its_record(db):
    ben = Viewer("ben", frozenset())
    async with customers(db) as shop:
        mail = await shop.sender()
        await shop.store.write(customer_profile.update, "shop:typed", {"email": PAULA})
        await shop.verify_by_site("shop:other", f"anna.{PAULA}")
        await shop.verify_by_site("shop:paula")
        for name in ("shop:typed", "shop:other", "shop:paula"):
            await write(shop, name, name)
        assert await read(shop, mail, ben) == ["shop:paula"]
        assert mail in await shop.store.read(overview.list_showing, "shop:paula")
        assert await shop.related(mail) == (set(), set())

        await store_draft(shop.store, draft("shop:paula", "hello"))
        for updated_at in (1, 0):  # listed, then expired
            change = f"team = 'billing', updated_at = {updated_at}"
            db.run(f"UPDATE conversation SET {change} WHERE customer = 'shop:paula'")
            assert (await read(shop, mail), await read(shop, mail, ben)) == (["shop:paula"], [])


async def test_a_form_cannot_change_it_and_no_address_shares_nothing(db):
    async with customers(db) as shop:
        (form,) = await shop.threads(1, via="form@site.example")
        await write(shop, await shop.sender(), "mail")
        assert await read(shop, form) == ["mail"]
        with pytest.raises(Refused, match="via another sender"):
            await write(shop, form, "other")
        one, other = await shop.threads(2, address="")
        await write(shop, one, "unknown")
        assert (await read(shop, one), await read(shop, other)) == (["unknown"], [])


async def test_of_two_editors_one_wins_and_no_field_is_lost(db):
    async with customers(db) as shop:
        names = await shop.threads(2)
        saves = [write(shop, name, name, "") for name in names]
        saves += [shop.store.write(queries.set_fields, one, ANNA, {one: "1"}) for one in names]
        results = await asyncio.gather(*saves, return_exceptions=True)
        (refusal,) = (one for one in results if isinstance(one, Exception))
        record = await shop.store.read(queries.read, queries.RecordKey(address=PAULA))
        assert (refusal.data, set(record.fields)) == ({"current": record.note}, set(names))
        assert not await write(shop, names[0], record.note, "")  # a repeat


@pytest.mark.parametrize(
    ("erased", "notes"), [("mail", ["mail"]), ("typed", ["typed"]), ("proven", ["mail", "proven"])]
)
async def test_export_and_erasure_cover_only_what_is_proven(db, erased, notes):
    async with customers(db) as shop:
        names = {kind: await shop.visitor(f"v-{kind}") for kind in ("typed", "proven")}
        names["mail"], _ = await shop.threads(2)
        await shop.verify_by_site("v-proven")
        for kind, name in names.items():
            await write(shop, name, kind)
        assert export_and_erase(db, names[erased]) == notes
        assert stored(db) == names.keys() - notes
        with pytest.raises(Refused) as late:
            await write(shop, names[erased], "late")
        assert late.value.code is ErrorCode.ERASED


async def test_a_note_outlives_its_author(db):
    async with customers(db) as shop:
        await shop.store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
        await write(shop, await shop.sender(), "mail")
        assert export_and_erase(db, "anna") == ["mail"]
        assert list(db.run("SELECT note, author FROM customer_record")) == [("mail", None)]


async def test_erasure_recognises_a_search_for_a_number_in_the_fields(db):
    async with customers(db) as shop:
        name = await shop.sender()
        await shop.store.write(queries.set_fields, name, ANNA, {"Phone": "+44 20 7946 0018"})
        assert (await shop.store.read(Identifiers, name)).is_searched_by("79460018")


async def test_it_expires_after_its_last_change_and_the_last_conversation(db):
    async with customers(db) as shop:
        (first, second), chat = await shop.threads(2), await shop.visitor("v-paula")
        await write(shop, first, "mail")
        await write(shop, chat, "chat")
        db.run("UPDATE customer_record SET changed_at = 1")
        await write(shop, "shop:1", "recent")
        for name, left in ((first, {"mail", "chat"}), (second, {"chat"}), (chat, set())):
            expire(db, name)
            assert stored(db) == {"recent", *left}


@pytest.mark.parametrize("kind", ["mail", "chat"])
async def test_the_address_finds_a_record_that_has_outlived_the_conversation(db, kind):
    async with customers(db) as shop:
        name = await (shop.sender() if kind == "mail" else shop.visitor("v-paula"))
        if kind == "chat":
            await shop.verify_by_site(name)
        await write(shop, name, "recent")
        expire(db, name)
        assert (await shop.store.read(ownership.find, [], PAULA)).proven == [name]
        assert export_and_erase(db, name) == ["recent"]
        assert stored(db) == set()


async def test_the_address_expires_with_the_record(db):
    async with customers(db) as shop:
        names = [await shop.sender(), await shop.visitor("v-paula")]
        for name in names:
            await write(shop, name, "old")
        db.run("UPDATE customer_record SET changed_at = 1")
        for name in names:
            expire(db, name)
        assert await shop.store.read(ownership.find, [], PAULA) == ([], [], [], [PAULA])
