"""One request or command erases what is proven to be a person's, and lists the rest."""

import asyncio
import threading

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, SALES, SUPPORT, TOM, open_shop, verified
from tests.features.persons.customers import Customers
from tests.support.accounts import error_of
from tests.support.client import eventually
from zmqchat.cli.privacy import erase, export
from zmqchat.features.backup import backup, revocations
from zmqchat.features.email.intake.sender_rules import SenderAction
from zmqchat.features.importing.loading import keys
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import customer_requests, ownership, privacy
from zmqchat.features.search.service import Search
from zmqchat.store.db.erased_names import erased_since
from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import fetch_rows, table_name, tables
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.models.incoming_mail import SenderRuleTable

pytestmark = pytest.mark.long

REQUEST = {"confirm": "erase", "email": ANN.title()}


async def fill(shop, sales=SALES):
    """Give Ann a chat and two e-mails. Return a visitor who typed her address, and a stranger."""
    await shop.chat(ANN.title(), is_verified=True)
    await shop.receive(From=ANN)
    await shop.receive(From=ANN, mailbox=sales, Subject="A stove")
    await shop.receive(From=f"{ANN}.au")
    typist = shop.here["ben"].user
    await shop.call("/api/messages", {"msg": "Hello"}, "ben")
    await shop.call(f"/api/customers/{typist}", {"email": ANN}, "ben")
    return typist, await shop.customer(f"{ANN}.au")


async def list_names(shop):
    return {row["conversation"] for row in await shop.call("/api/conversations")}


@pytest.mark.parametrize("start", ["chat", "thread", "unknown"])
async def test_request(tmp_path, db, start):
    sales = replace(SALES, conversation_per="thread")
    async with open_shop(tmp_path, (SUPPORT, sales), database=db.url) as shop:
        typist, stranger = await fill(shop, sales)
        names = {"chat": shop.here["ann"].user, "thread": await shop.customer()}
        path = f"/api/customers/{names.get(start, 'shop:42')}/erasure"
        preview = await shop.call(f"{path}?email={ANN}")
        assert (preview["conversations"], preview["messages"]) == (3, 3)
        assert preview["unproven"] == [typist]
        for _ in range(2):
            result = await eventually(lambda: shop.call(path, REQUEST), lambda one: one["done"])
            assert result["unproven"] == [typist]
            assert start == "unknown" or result["userProblem"] is None
            assert await list_names(shop) == {typist, stranger}


async def run_command(shop, folder, *args, command=erase, whom=("--email", ANN)):
    config = {"nodes": [{"name": "n1", "http": "127.0.0.1:0"}], "database": shop.here.database}
    (folder / "nodes.yaml").write_text(yaml.safe_dump(config))
    args = ["--config", str(folder / "nodes.yaml"), *whom, *args]
    return await asyncio.to_thread(CliRunner().invoke, command, args, standalone_mode=False)


async def test_command(tmp_path):
    async with open_shop(tmp_path) as shop:
        typist, stranger = await fill(shop)
        for more, text in (
            ([], "no other data remains"),
            (["--user", "shop:42"], "nothing to erase"),
        ):
            result = await run_command(shop, tmp_path, "--yes", *more)
            assert text in result.output, result
            assert f"not included: {typist}" in result.output
            assert await list_names(shop) == {typist, stranger}


async def test_a_refusal_erases_nothing(tmp_path):
    async with open_shop(tmp_path) as shop:
        await fill(shop)
        for name, email, error in (("anna", ANN, "forbidden"), ("carl", "", "bad_argument")):
            response = await shop.ask(f"/api/customers/{name}/erasure", REQUEST | {"email": email})
            assert error_of(response)[1] == error
        assert len(await list_names(shop)) == 5


async def erase_by_request(shop, name="shop:none"):
    path = f"/api/customers/{name}/erasure"
    return await eventually(lambda: shop.call(path, REQUEST), lambda one: one["done"])


async def schedule(shop, client_id, **fields):
    letter = {"clientId": client_id, "mailbox": SUPPORT.id, "subject": "Offer", "msg": "Hello"}
    later = {"deliverAt": shop.services.clock.now_ms() + 3_600_000}
    await shop.call("/api/letters", letter | later | fields)


async def leave_traces(shop):
    """Store Ann's address wherever that needs no conversation of hers."""

    def add_rows(transactions):
        with transactions.write() as now_ms:
            for row in (
                SenderRuleTable.insert(
                    mailbox=SUPPORT.id,
                    sender=ANN,
                    action=SenderAction.LET_IN,
                    is_spam=False,
                    at=now_ms,
                ),
                CustomerRecordTable.insert(customer="", address=ANN, changed_at=now_ms),
            ):
                row.execute(transactions.database)

    await schedule(shop, "ann", to=ANN)
    await schedule(shop, "tom", to=TOM, bcc=[ANN])
    await shop.call("/api/drafts/d", {"version": "desk.1", "content": {"kind": "new", "to": ANN}})
    await shop.receive(From=ANN, Subject="[SPAM] My new street")
    await shop.receive(From=TOM, Cc=ANN)
    await shop.call(f"/api/search?q={ANN}")
    await shop.store.write(add_rows)
    assert await shop.customer() is None
    assert await shop.store.read(find_tables) >= {"scheduled_message", "letter", "incoming_mail"}


def find_tables(database):
    """Name the tables that have Ann's address, except in the originals of other people's mail."""
    found = (one for one in tables() if ANN in str(fetch_rows(database, one.select())))
    return set(map(table_name, found)) - {"mail_chunk"}


@pytest.mark.parametrize("way", ["request", "command", "restore"])
async def test_an_address_needs_no_conversation(tmp_path, db, way):
    def restore():
        with open_database(db.url) as transactions:
            ((key,),) = revocations.read_erase_key(transactions.database)
            ((name_hash, at_ms),) = revocations.read_erasures(transactions.database)
            return [
                revocations.reapply_erasures(transactions, key, [(name_hash, at)], DATA, "desk")
                for at in (at_ms, at_ms + 1)  # the backup has the first erasure
            ]

    async with open_shop(tmp_path, database=db.url) as shop:
        await erase_by_request(shop)  # an earlier erasure does not cover later data
        assert await shop.store.write(keys.find_erasure, ANN)
        assert not await shop.store.read(erased_since, 0)  # no desk reloads for nothing
        await leave_traces(shop)
        if way == "request":
            await erase_by_request(shop)
        elif way == "command":
            result = await run_command(shop, tmp_path, "--yes")
            assert (result.return_value, f"erased {ANN}: " in result.output) == (0, True)
        else:
            assert await asyncio.to_thread(restore) == [0, 1]
        assert await shop.store.read(find_tables) == set()
        assert await shop.store.read(erased_since, 0)
        assert [one["clientId"] for one in await shop.call("/api/messages/scheduled")] == ["tom"]
        assert await list_names(shop) == {await shop.customer(TOM)}
        assert len(db.run("SELECT id FROM audit WHERE action = 'erase'")) == 1


async def add_owner(shop, name):
    people = Customers(shop.store, Search(shop.store))
    await people.verify_by_site(await people.visitor(name, ""), ANN)
    return people


async def raise_doubt(shop, people, doubt):
    if doubt == "shared":
        await add_owner(shop, "shop:43")
    elif doubt == "unlinked":
        await shop.receive(From=ANN)
        await people.decide("shop:42", "link", await shop.customer())
        await people.decide("shop:42", "unlink", await shop.customer())


def read_traces(database):
    """Return the rows with Ann's address, except details, searches and others' originals."""
    skipped = ("customer_details", "details_word", "read_log", "search_text", "mail_chunk")
    found = (one for one in tables() if table_name(one) not in skipped)
    rows = (
        f"{table_name(one)} {row}" for one in found for row in fetch_rows(database, one.select())
    )
    return {row for row in rows if ANN in row}


@pytest.mark.parametrize("way", ["request", "command"])
@pytest.mark.parametrize("doubt", ["none", "shared", "unlinked"])
async def test_only_an_own_address_is_exported_and_erased(tmp_path, doubt, way):
    async with open_shop(tmp_path) as shop:
        await leave_traces(shop)
        await raise_doubt(shop, await add_owner(shop, "shop:42"), doubt)
        before, whom = await shop.store.read(read_traces), ("--user", "shop:42")
        if way == "request":
            path = "/api/customers/shop:42"
            exported = (await shop.ask(f"{path}/export")).body.decode()
            body = {"confirm": "erase"}
            await eventually(lambda: shop.call(f"{path}/erasure", body), lambda one: one["done"])
        else:
            exported = (await run_command(shop, tmp_path, command=export, whom=whom)).stdout
            result = await run_command(shop, tmp_path, "--yes", whom=whom)
            assert (f"own addresses: {ANN}" in result.stderr) is (doubt == "none")
        is_own = doubt == "none"
        for text in ("My new street", '"kind":"sender rule"'):
            assert exported.count(text) == is_own
        assert await shop.store.read(read_traces) == (set() if is_own else before)
        assert bool(await shop.store.write(keys.find_erasure, ANN)) is is_own


async def test_replies_in_a_former_owners_chat_keep_an_address_shared(tmp_path):
    async with open_shop(tmp_path) as shop:
        people = await add_owner(shop, "shop:43")
        await shop.reply(await shop.sent_key("shop:43"), "My stove leaks", **verified(ANN))
        assert "My stove leaks" in await shop.texts("shop:43")
        await people.verify_by_site("shop:43", TOM)
        await add_owner(shop, "shop:42")
        assert b"stove" not in (await shop.ask("/api/customers/shop:42/export")).body
        await shop.store.write(privacy.erase, DATA, "shop:42", desk="desk")
        assert "My stove leaks" in await shop.texts("shop:43")


async def test_her_own_linked_chat_is_no_former_owner(tmp_path):
    async with open_shop(tmp_path) as shop:
        people = await add_owner(shop, "shop:43")
        await shop.reply(await shop.sent_key("shop:43"), "My stove leaks", **verified(ANN))
        await people.verify_by_site("shop:43", TOM)
        await add_owner(shop, "shop:42")
        await people.decide("shop:42", "link", "shop:43")
        assert (await shop.store.read(ownership.find, ["shop:42"])).addresses == [ANN]


@pytest.mark.parametrize("doubt", ["shared", "unlinked"])
async def test_a_doubt_outlasts_the_erased_account(tmp_path, doubt):
    async with open_shop(tmp_path) as shop:
        await raise_doubt(shop, await add_owner(shop, "shop:42"), doubt)
        await shop.store.write(privacy.erase, DATA, "shop:42", desk="desk")
        await add_owner(shop, "shop:43")
        assert (await shop.store.read(ownership.find, ["shop:43"])).addresses == []


@pytest.mark.parametrize(
    ("before", "after", "is_erased"),
    [
        ("", "", True),
        ("shared", "", False),
        ("", "shared", False),
        ("", "unlinked", False),
        ("shared", "no longer shared", True),
        ("shared", "named", True),
        ("", "no address tombstone", True),
    ],
)
async def test_a_restore_erases_the_same_addresses(tmp_path, db, before, after, is_erased):
    def restore():
        backup.restore(db.url, DATA, tmp_path / "backup", desk="desk")
        with open_database(db.url) as transactions:
            assert transactions.erased_names.is_erased(transactions.database, "shop:42")
            return read_traces(transactions.database)

    async with open_shop(tmp_path, database=db.url) as shop:
        await leave_traces(shop)
        people = await add_owner(shop, "shop:42")
        await raise_doubt(shop, people, before)
        traces = await shop.store.read(read_traces)
        await asyncio.to_thread(backup.save, db.url, tmp_path / "backup")
        await raise_doubt(shop, people, after)
        if after == "no longer shared":
            await people.verify_by_site("shop:43", TOM)
        body = REQUEST if after == "named" else {"confirm": "erase"}
        path = "/api/customers/shop:42/erasure"
        await eventually(lambda: shop.call(path, body), lambda one: one["done"])
        if after == "no address tombstone":  # as in the databases of earlier releases
            own = shop.store.transactions.erased_names.hash_name("shop:42")
            db.run(f"DELETE FROM erasure WHERE name_hash != '{own}'")
    for _ in range(2):
        assert await asyncio.to_thread(restore) == (set() if is_erased else traces)


async def test_an_impossible_name_is_reported_and_the_address_erased(tmp_path):
    async with open_shop(tmp_path) as shop:
        preview = await shop.call(f"/api/customers/4242/erasure?email={ANN}")
        assert "expected SITE:ID" in preview["userProblem"]
        await schedule(shop, "a", to=ANN)
        assert (await erase_by_request(shop, "4242"))["userProblem"] == preview["userProblem"]
        assert await shop.store.read(find_tables) == set()

        assert (await run_command(shop, tmp_path)).output == "nothing to erase\n"
        await schedule(shop, "b", to=ANN)
        await run_command(shop, tmp_path)  # not confirmed
        assert await shop.store.read(find_tables)
        result = await run_command(shop, tmp_path, "--user", "4242", "--yes")
        assert (result.return_value, result.stdout.split(":")[0]) == (0, f"erased {ANN}")
        assert preview["userProblem"] in result.stderr


@pytest.mark.parametrize("since", ["nothing", "an hour", "a new e-mail"])
async def test_a_repeat_gets_the_result_of_a_slow_erasure(tmp_path, monkeypatch, since):
    async def finish():
        tasks = [one.task for one in running.values()]
        may_end.release()
        await asyncio.gather(*tasks)

    may_end, path = threading.Semaphore(0), "/api/customers/shop:none/erasure"
    monkeypatch.setattr(privacy, "erase_address", lambda *_, **__: may_end.acquire(timeout=120))
    monkeypatch.setattr(customer_requests, "ERASURE_WAIT_S", 0)
    if since == "an hour":
        monkeypatch.setattr(customer_requests, "RESULT_LIFETIME_S", 0)
    async with open_shop(tmp_path) as shop:
        running = shop.services.component(customer_requests.CustomerRequests)._erasures
        assert not (await shop.call(path, REQUEST))["done"]
        await finish()
        if since == "a new e-mail":
            await schedule(shop, "new", to=ANN)
        repeat = await shop.call(path, REQUEST)
        await finish()
        assert repeat["done"] is (since == "nothing")
