"""What the threads of one e-mail address share, in the store."""

import pytest

from tests.features.persons.customers import PAULA, customers, expire
from tests.features.privacy import copies
from tests.store.stores import TempSqlite, draft, store_draft
from zmqchat.features.email.answers import imported
from zmqchat.features.installed import DATA
from zmqchat.features.persons import links, overview
from zmqchat.features.privacy import ownership, privacy
from zmqchat.features.search import customers as search
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Block, Close, Unblock
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import addresses, blocking, contacts
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import customer_edits
from zmqchat.store.outbound import event_queue

ANNA = Author("anna", "Anna")
FORM = "form@site.example"
TAGGED = "paula+shop@example.com"


def names_in(db, table, where="1 = 1"):
    return {name for (name,) in db.run(f"SELECT customer FROM {table} WHERE {where}")}


def waiting(db):
    return names_in(db, "conversation", "waiting_since IS NOT NULL")


async def act(shop, name, action):
    return set(await shop.store.write(blocking.act, name, action(ANNA), UNRESTRICTED))


async def rename(shop, name, display_name):
    edit = customer_edits.CustomerEdit("anna", UNRESTRICTED, display_name, None)
    await shop.store.write(customer_edits.apply, name, edit)
    await shop.store.write(contacts.share_name, name)


async def test_a_block_closes_all_threads_and_any_thread_ends_it(db):
    async with customers(db) as shop:
        done, *opened = [*await shop.threads(5), await shop.sender(channel="mailbox-old")]
        opened += await shop.threads(1, via=FORM)
        other = await shop.sender("tom@example.com")
        await shop.store.write(cases.act, done, Close(ANNA))
        assert await act(shop, opened[0], Block) == set(opened)
        assert waiting(db) == {other}
        assert await shop.store.read(contacts.is_blocked, PAULA)
        new = addresses.Contact("email", "mailbox-shop", PAULA, thread="new")
        name = await shop.in_transaction(addresses.get_or_create, new)
        assert (await shop.store.read(accounts.get, name)).disabled
        assert await act(shop, opened[-1], Unblock) == set(opened)
        assert waiting(db) == {other, *opened}
        assert db.run("SELECT name FROM user WHERE disabled_at IS NOT NULL") == []


async def test_disabling_the_account_of_an_old_thread_blocks_the_contact(db):
    async with customers(db) as shop:
        first, *_ = await shop.threads(5)
        for change, is_blocked in ((accounts.disable_user, True), (accounts.enable_user, False)):
            await shop.store.write(change, first)
            await shop.store.write(blocking.share, first)
            assert await shop.store.read(contacts.is_blocked, PAULA) is is_blocked


async def test_a_thread_via_another_sender_changes_only_itself(db):
    async with customers(db) as shop:
        [own], [named] = await shop.threads(1), await shop.threads(1, via=FORM)
        await rename(shop, named, "Spammer")
        assert await act(shop, named, Block) == {named}
        assert not await shop.store.read(contacts.is_blocked, PAULA)
        names = await shop.store.read(accounts.display_names, [own, *await shop.threads(1)])
        assert set(names.values()) == {"P. Sample"}


async def test_a_thread_that_only_adds_a_tag_blocks_its_contact(db):
    async with customers(db) as shop:
        [named] = await shop.threads(1, TAGGED, via=FORM)
        assert await act(shop, named, Block) == {named}
        assert not await shop.store.read(contacts.is_blocked, TAGGED)
        own = await shop.threads(5, TAGGED, via=PAULA)
        await shop.store.write(accounts.disable_user, own[0])  # alone, as release 0.9 did
        assert await shop.store.read(contacts.is_blocked, TAGGED)
        await act(shop, own[4], Unblock)
        assert not await shop.store.read(contacts.is_blocked, TAGGED)
        assert await act(shop, own[0], Block) >= set(own)
        assert not await shop.store.read(contacts.is_blocked, PAULA)
        new = addresses.Contact("email", "mailbox-shop", TAGGED, thread="new", via=PAULA)
        name = await shop.in_transaction(addresses.get_or_create, new)
        assert (await shop.store.read(accounts.get, name)).disabled


async def test_an_address_lists_its_tags_but_does_not_own_them(db):
    async with customers(db) as shop:
        [own], [tagged, _] = await shop.threads(1), await shop.threads(2, TAGGED, via=PAULA)
        for address, via in (
            ("paula+named@example.com", FORM),
            ("paula+shop@other.example.com", PAULA),
            ("paula.b@example.com", PAULA),
            ("", PAULA),
        ):
            await shop.threads(1, address, via=via)
        assert await shop.store.read(ownership.find, [], PAULA) == (
            [own],
            [tagged],
            [tagged],
            [PAULA],
        )
        assert await shop.store.read(ownership.find, [tagged], PAULA) == (
            [own],
            [],
            [],
            [PAULA, TAGGED],
        )
        assert await shop.store.read(ownership.find, [], TAGGED) == ([tagged], [], [], [TAGGED])
        await shop.index()
        found = [one.email for one in await shop.store.read(search.find, PAULA)]
        assert found[0] == PAULA
        assert TAGGED in found


@pytest.mark.parametrize("address", [PAULA, ""], ids=["no threads", "no address"])
async def test_conversations_that_stay_independent(db, address):
    async with customers(db) as shop:
        thread = "" if address else "t"
        first, second = [await shop.sender(address, box, thread=thread) for box in "ab"]
        assert (await shop.person(first)).threads == []
        assert await act(shop, first, Block) == {first}
        assert await shop.store.read(contacts.is_blocked, address) is bool(address)
    copies.erase(db, first)
    assert waiting(db) == {second}


async def test_name_and_verification_reach_old_and_new_threads(db):
    async with customers(db) as shop:
        own, named = await shop.threads(5), await shop.threads(1, via=FORM)
        await rename(shop, own[4], "Paula B")
        await rename(shop, own[0], "Paula Berg")
        await shop.verify_by_mail(own[0])
        own, named = own + await shop.threads(5), named + await shop.threads(1, via=FORM)
        names = await shop.store.read(accounts.display_names, own + named)
        assert set(names.values()) == {"Paula Berg"}
        assert names_in(db, "channel_address", "is_verified") == set(own)


async def test_an_address_is_one_member_whose_links_outlive_its_first_thread(db):
    async with customers(db) as shop:
        await shop.verify_by_site(await shop.visitor("u1"))
        first, *later = await shop.threads(23)
        for name in (first, *later):
            await shop.verify_by_mail(name)
            await shop.in_transaction(links.offer, name, first)
        assert len(db.run("SELECT id FROM person_link")) == 1
        expire(db, first)
        assert copies.places(db, "Tent 0") == set()
        person = await shop.store.read(overview.read, "u1")
        [linked] = person.linked
        assert linked.conversation in later
        assert (len(person.threads), person.has_more_threads) == (20, True)
        assert await shop.related(later[3]) == ({"u1"}, set())
        await shop.decide("u1", "unlink", later[5])
        assert await shop.related(*await shop.threads(1)) == (set(), set())
        expire(db, "u1")
        assert names_in(db, "person_link") == set()
        assert first not in names_in(db, "channel_address")


async def test_links_from_before_the_first_thread_apply_and_can_be_undone(db):
    async with customers(db) as shop:
        _, second = [await shop.sender(channel=box) for box in "ab"]
        await shop.decide(await shop.visitor("u1", ""), "link", second)
        [thread] = await shop.threads(1)
        assert await shop.related(thread) == ({"u1"}, set())
        await shop.decide(thread, "unlink", "u1")
        assert await shop.related("u1") == (set(), set())


async def test_search_lists_a_contact_once(db, monkeypatch):
    monkeypatch.setattr(search, "MAX_CANDIDATES", 3)
    async with customers(db) as shop:
        paula, paul = await shop.threads(5), await shop.threads(5, "paul@example.com")
        await shop.index()
        for query in ("sample", "paul", "example.com"):
            found = await shop.store.read(search.find, query)
            assert {one.user for one in found} == {paula[-1], paul[-1]}
        [unindexed] = await shop.threads(1)
        db.run("UPDATE conversation SET updated_at = 1")
        for query, expected in (("paula", unindexed), (paula[0], paula[0])):
            assert [one.user for one in await shop.store.read(search.find, query)] == [expected]


@pytest.mark.long
async def test_an_interrupted_erasure_finds_the_remaining_threads(db):
    async with customers(db) as shop:
        own = [await shop.sender(channel=box) for box in "ab"] + await shop.threads(2)
        bridged = addresses.Contact("api", "bridge", PAULA)
        stranger = await shop.in_transaction(addresses.get_or_create, bridged)
        await store_draft(shop.store, draft(stranger, "hello"))
    calls = []

    def fail_every_other(_, person):
        calls.append(person.name)
        if len(calls) % 2 == 0:
            raise OSError("interrupted")
        return 0

    failing = privacy.PersonalData("fault", lambda *_: (), prepare=fail_every_other)
    data = DATA._replace(personal_data=[failing, *DATA.personal_data])
    with open_database(db.url) as transactions:
        records = privacy.export(transactions, DATA, own[0])
        assert {one["conversation"] for one in records if one["kind"] == "message"} == set(own)
        for _ in own[1:]:
            with pytest.raises(OSError, match="interrupted"):
                privacy.erase(transactions, data, own[0], desk="desk")
        privacy.erase(transactions, data, own[0], desk="desk")
    assert waiting(db) == {stranger}
    assert copies.places(db, "Tent", "P. Sample", *own) == set()


async def test_webhook_events_have_subject_and_contact(db):
    async with customers(db) as shop:
        await shop.threads(1)
        await shop.visitor("u1")
        db.run(
            "INSERT INTO event (id, receiver, conversation_id, kind, at, due_at, tries)"
            " SELECT id, 'hook', id, 'opened', 1, 1, 0 FROM conversation"
        )
        ids = [row_id for (row_id,) in db.run("SELECT id FROM event")]
        events = [one.event for one in (await shop.store.read(event_queue.read_rows, ids)).values()]
    assert {(one.subject, one.contact) for one in events} == {("Tent 0", PAULA), ("", "")}


async def test_a_mailbox_claims_all_imported_threads(db):
    unclaimed = imported.to_unclaimed_channel("shop@example.com")
    async with customers(db) as shop:
        await shop.threads(1)
        await shop.sender(channel=unclaimed)
        await shop.threads(2, channel=unclaimed)
        await imported.claim_writer(shop.store, "mailbox-shop", PAULA)
    assert db.run("SELECT DISTINCT channel FROM channel_address") == [("mailbox-shop",)]


async def test_the_work_does_not_grow_with_the_threads(tmp_path):
    db = TempSqlite(tmp_path)
    async with customers(db) as shop:
        first, second = await shop.threads(2)
        await shop.verify_by_mail(first)

    def count_steps(numbers):
        """Add old threads, and count SQLite's instructions for receiving and opening a new one."""
        db.run(
            f"WITH RECURSIVE n(i) AS (SELECT {numbers[0]} UNION SELECT i + 1 FROM n"
            f" WHERE i < {numbers[-1]}) INSERT INTO channel_address"
            " (channel, address, customer, is_verified, created_at, thread) SELECT 'mailbox-shop',"
            f" '{PAULA}', printf('v-email-%016x', i), 1, 1, 'n' || i FROM n"
        )
        steps = []
        with open_database(db.url) as transactions, transactions.write() as now_ms:
            database = transactions.database
            database.connection().set_progress_handler(lambda: steps.append(1), 1)
            new = addresses.Contact("email", "mailbox-shop", PAULA, thread=str(numbers[-1]))
            assert not contacts.is_blocked(database, PAULA)
            assert not imported.find_unclaimed(database, new.channel, PAULA)
            assert not addresses.find_all(database, PAULA, thread="")
            name = addresses.get_or_create(transactions, now_ms, new)
            addresses.mark_verified(database, name)
            links.link_verified(transactions, now_ms, name, PAULA)
            assert [one.conversation for one in overview.read(database, second).threads] == [first]
        return len(steps)

    few, many = count_steps(range(200)), count_steps(range(200, 5000))
    assert many < 1.1 * few
