"""Which conversations are linked, offered, or left alone."""

import asyncio

import pytest

from tests.features.persons.customers import PAULA, customers
from zmqchat.features.persons import graph, links, overview
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import customer_profile

NONE = set()


async def test_the_same_address_is_offered_once_there_is_a_mailbox(db):
    async with customers(db) as shop:
        first, second = await shop.visitor("u1"), await shop.visitor("u2", "Paula@Example.com")
        for i, similar in enumerate((f"a.{PAULA}", f"{PAULA}.au", "paula@exämple.com", "")):
            await shop.visitor(f"other{i}", similar)
        assert await shop.related(first) == (NONE, NONE)
        mail = await shop.sender()
        assert await shop.related(first) == (NONE, {second, mail})
        assert await shop.related(mail) == (NONE, {first, second})
        assert await shop.related("other3") == await shop.related("unknown") == (NONE, NONE)


@pytest.mark.parametrize("address", ["_p+x@straße.de", f"{'p' * 60}.abc@{'e' * 60}.example"])
async def test_visitors_of_earlier_releases_are_found(db, address):
    db.fill(1, 1)
    db.run(
        "INSERT INTO customer_details (customer, told, changed_at)"
        f""" VALUES ('c1', '{{"said": {{"email": "{address}"}}}}', 1)"""
    )
    async with customers(db) as shop:
        await shop.index()
        assert await shop.related(await shop.sender(address)) == (NONE, {"c1"})


@pytest.mark.parametrize("order", ["mail site", "site mail", "mail link", "link mail"])
async def test_only_two_verified_addresses_are_linked(db, order):
    async with customers(db) as shop:
        chat, mail = await shop.visitor("u1"), await shop.sender()
        stranger = await shop.visitor("u2")
        await shop.verify_by_site(stranger, "stranger@example.com")
        for proof in order.split():
            assert await shop.related(mail) == (NONE, {chat, stranger})
            await getattr(shop, f"verify_by_{proof}")(mail if proof == "mail" else chat)
        assert await shop.related(mail) == ({chat}, {stranger})
        person = await shop.person(chat)
        assert (person.linked[0].proven, person.unproven) == (True, False)


async def test_a_link_proves_nothing(db):
    async with customers(db) as shop:
        chat, mail = await shop.visitor("u1"), await shop.sender()
        await shop.verify_by_mail(mail)
        await shop.in_transaction(links.link, chat, mail)
        person = await shop.person(chat)
        assert (person.unproven_address, person.linked[0].proven) == (PAULA, False)
        assert not (await shop.person(mail)).unproven
        await shop.verify_by_link(chat)
        assert not (await shop.person(chat)).unproven
        await shop.store.write(customer_profile.update, chat, {"email": "new@example.com"})
        assert (await shop.person(chat)).unproven


async def test_a_visitor_cannot_join_the_mail_of_two_senders(db):
    async with customers(db) as shop:
        chat, victim = await shop.visitor("u1"), await shop.sender()
        await shop.in_transaction(links.link, chat, victim)
        own = await shop.sender("tom@example.com")
        await shop.verify_by_site(chat, "tom@example.com")
        await shop.verify_by_mail(own, "tom@example.com")
        await shop.in_transaction(links.link, chat, own)
        assert await shop.related(own) == (NONE, {chat})
        second_mailbox = await shop.sender(channel="mailbox-sales")
        await shop.in_transaction(links.link, chat, second_mailbox)
        assert await shop.related(chat) == ({victim, second_mailbox}, {own})


@pytest.mark.parametrize("acts", [["decline"], ["link", "unlink"]], ids="-".join)
async def test_only_an_agent_overrules_an_agent(db, acts):
    async with customers(db) as shop:
        chat, phone, mail = await shop.visitor("u1"), await shop.visitor("u2"), await shop.sender()
        for act in acts:
            assert await shop.decide(chat, act, mail) == {chat, mail}
            assert await shop.decide(chat, act, mail) == NONE
        await shop.decide(chat, "link", phone)
        for name in (chat, phone):
            await shop.verify_by_site(name)
            await shop.verify_by_mail(mail)
            await shop.in_transaction(links.offer, mail, name)
            await shop.in_transaction(links.link, mail, name)
        assert await shop.related(mail) == (NONE, NONE)
        await shop.decide(mail, "link", chat)
        await shop.decide(mail, "decline", chat)  # from a desk that still showed the offer
        assert await shop.related(mail) == ({chat, phone}, NONE)


async def test_unlinking_restores_both_persons(db):
    db.fill(4, 4)
    async with customers(db) as shop:
        for a, b in (("c1", "c2"), ("c3", "c4"), ("c2", "c3")):
            await shop.decide(a, "link", b)
        assert await shop.related("c1") == ({"c2", "c3", "c4"}, NONE)
        ordered = await shop.store.read(graph.sort_outwards, "c1", ["c4", "c2", "c3"])
        assert ordered == ["c2", "c3", "c4"]
        await shop.decide("c1", "unlink", "c3")
        assert await shop.related("c1") == ({"c2"}, NONE)
        assert await shop.related("c4") == ({"c3"}, NONE)


async def test_a_stored_offer_can_become_a_link(db):
    async with customers(db) as shop:
        chat, mail = await shop.visitor("u1", ""), await shop.sender()
        for other in (chat, "unknown", mail):
            await shop.in_transaction(links.offer, chat, other)
        assert await shop.related(chat) == (NONE, {mail})
        for function in (links.link, links.offer):
            await shop.in_transaction(function, mail, chat)
        assert db.run("SELECT state FROM person_link") == [("linked",)]


async def test_the_size_of_a_person_is_limited(db):
    count = graph.MAX_CONVERSATIONS + 2
    db.fill(count, count)
    async with customers(db) as shop:
        attempts = (shop.decide("c1", "link", f"c{i}") for i in range(2, count + 1))
        results = await asyncio.gather(*attempts, return_exceptions=True)
        errors = [error.detail for error in results if isinstance(error, Exception)]
        assert errors == ["a person can have at most 20 conversations"] * 2
        mail = await shop.sender()
        await shop.verify_by_site("c1")
        await shop.verify_by_mail(mail)
        await shop.in_transaction(links.link, "c1", mail)
        assert await shop.related(mail) == (NONE, {"c1"})
        assert await shop.store.read(links.find_missing, mail) == []


async def test_lookups_use_indexes(db, monkeypatch):
    db.fill(2000, 2000)
    for table, values in (
        ("customer_details (id, customer, told, changed_at)", "id, customer, '{}', 0"),
        ("details_word (owner_id, word)", "id, customer"),
        ("person_link (customer, other, state, at)", "customer, id, 'separate', 0"),
    ):
        db.run(f"INSERT INTO {table} SELECT {values} FROM conversation")
    async with customers(db) as shop:
        mail = await shop.sender()
    with open_database(db.url) as transactions:
        database, queries = transactions.database, []
        execute = database.execute_sql
        monkeypatch.setattr(
            database, "execute_sql", lambda *args: queries.append(args) or execute(*args)
        )
        overview.read(database, mail)
    for table in ("details_word", "person_link"):
        query = next(query for query in queries if table in query[0])
        assert db.scans(*query, may_walk=False) == []
