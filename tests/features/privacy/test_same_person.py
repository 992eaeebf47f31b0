"""Export and erasure include the same conversations, by request and by command."""

import asyncio
import json

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, SALES, SUPPORT, TOM, open_shop, verified
from tests.features.persons.customers import PAULA, Customers, customers
from tests.support.accounts import error_of
from tests.support.client import eventually
from zmqchat.cli import privacy as commands
from zmqchat.features.installed import DATA
from zmqchat.features.persons import links
from zmqchat.features.privacy import customer_requests, ownership, privacy
from zmqchat.features.search.service import Search

BOXES = (replace(SUPPORT, conversation_per="thread"), replace(SALES, conversation_per="sender"))


async def add_user(people, name, address=PAULA):
    await people.visitor(name, "")
    await people.verify_by_site(name, address)
    return name


async def run(shop, folder, command, *args):
    config = {"nodes": [{"name": "n1", "http": "127.0.0.1:0"}], "database": shop.here.database}
    (folder / "nodes.yaml").write_text(yaml.safe_dump(config))
    args = ["--config", str(folder / "nodes.yaml"), *args]
    result = await asyncio.to_thread(CliRunner().invoke, command, args, standalone_mode=False)
    assert result.return_value == 0, result.output
    return result


def list_exported(text):
    records = map(json.loads, text.splitlines())
    return {one["conversation"] for one in records if one["kind"] == "conversation"}


@pytest.mark.long
@pytest.mark.parametrize("route", ["request", "command"])
@pytest.mark.parametrize("case", ["own", "shared", "named"])
async def test_the_mail_of_a_verified_address(tmp_path, monkeypatch, route, case):
    monkeypatch.setattr(customer_requests, "ERASURE_WAIT_S", 0)  # the lists must outlast the data
    async with open_shop(tmp_path, BOXES) as shop:

        async def list_names():
            return {row["conversation"] for row in await shop.call("/api/conversations")}

        people = Customers(shop.store, Search(shop.store))
        await add_user(people, "shop:42", ANN)
        for box, subject in ((BOXES[0], "Tent"), (BOXES[0], "Pegs"), (BOXES[1], "Stove")):
            await shop.receive(mailbox=box, Subject=subject, **verified(ANN))
        first = (await shop.customers())[0]
        others = [] if case == "own" else [await add_user(people, "shop:43", ANN)]
        included = {"shop:42"} if case == "shared" else await list_names()
        await people.decide("shop:42", "link", await people.visitor("typist", ANN))
        await shop.receive(From=TOM)
        kept = await list_names() - included
        proven = [] if case == "shared" else [first, *others]
        unproven = ["shop:43", "typist", first] if case == "shared" else ["typist"]

        if route == "request":
            path, email = "/api/customers/shop:42", {"email": ANN} if case == "named" else {}
            query = f"?email={ANN}" if email else ""
            exported = (await shop.ask(f"{path}/export{query}")).body.decode()
            preview = await shop.call(f"{path}/erasure{query}")
            assert preview["conversations"] == len(included)
            body = {"confirm": "erase"} | email
            result = await eventually(
                lambda: shop.call(f"{path}/erasure", body), lambda one: one["done"]
            )
            for one in (preview, result):
                assert (one["proven"], one["unproven"]) == (proven, unproven)
                assert one["addresses"] == ([ANN] if proven else [])
        else:
            args = ["--user", "shop:42", *(["--email", ANN] if case == "named" else [])]
            export = await run(shop, tmp_path, commands.export, *args)
            exported = export.stdout
            for one in (export, await run(shop, tmp_path, commands.erase, "--yes", *args)):
                lines = [line.split(": ") for line in one.stderr.splitlines()]
                assert [line[1] for line in lines if line[0] == "included"] == proven
                assert [line[1] for line in lines if line[0] == "not included"] == unproven
        assert list_exported(exported) == included
        assert await list_names() == kept


@pytest.mark.long
@pytest.mark.parametrize("route", ["request", "command"])
@pytest.mark.parametrize("name", ["shop:42", "v-first"])
@pytest.mark.parametrize("has_written", [False, True])
async def test_a_site_user_and_her_imported_histories(tmp_path, route, name, has_written):
    async with open_shop(tmp_path) as shop:
        people, included = Customers(shop.store, Search(shop.store)), {"v-first", "v-second"}
        for history in included:
            await people.visitor(history, "")
            await people.in_transaction(links.link_proven, history, "shop:42")
        await people.decide("v-first", "link", await people.visitor("typist", ""))
        if has_written:
            included.add(await people.visitor("shop:42", ""))
        if route == "request":
            path, body = f"/api/customers/{name}", {"confirm": "erase"}
            exported = (await shop.ask(f"{path}/export")).body.decode()
            assert (await shop.call(f"{path}/erasure"))["unproven"] == ["typist"]
            await eventually(lambda: shop.call(f"{path}/erasure", body), lambda one: one["done"])
        else:
            exported = (await run(shop, tmp_path, commands.export, "--user", name)).stdout
            erasure = await run(shop, tmp_path, commands.erase, "--yes", "--user", name)
            assert "included: v-second: the same site user" in erasure.stderr
        assert list_exported(exported) == included
        assert [row["conversation"] for row in await shop.call("/api/conversations")] == ["typist"]
        assert await shop.store.read(shop.store.transactions.erased_names.is_erased, "shop:42")


@pytest.mark.long
async def test_an_export_by_address_needs_no_conversation(tmp_path):
    async with open_shop(tmp_path) as shop:
        path = f"/api/customers/shop:none/export?email={ANN}"
        assert error_of(await shop.ask(path))[1] == "not_found"
        await shop.receive("My new street", From=ANN, Subject="[SPAM] Hello")
        await shop.receive("A stranger", From=TOM, Subject="[SPAM] Hello")
        command = await run(shop, tmp_path, commands.export, "--email", ANN)
        for text in ((await shop.ask(path)).body.decode(), command.stdout):
            assert ("My new street" in text, "A stranger" in text) == (True, False)


@pytest.mark.parametrize("doubt", ["none", "forged", "shared", "once shared", "unlinked"])
async def test_a_thread_includes_a_chat_only_without_doubt(db, doubt):
    async with customers(db) as shop:
        user, [thread] = await add_user(shop, "shop:42"), await shop.threads(1)
        if doubt != "forged":
            await shop.verify_by_mail(thread)
        if "shared" in doubt:
            await add_user(shop, "shop:43")
        if doubt == "once shared":
            await shop.store.write(privacy.erase, DATA, "shop:43", desk="desk")
        if doubt == "unlinked":
            await shop.decide(user, "unlink", thread)
            assert (await shop.store.read(ownership.find, [user])).unproven == [thread]
        found = await shop.store.read(ownership.find, [thread])
        assert (found.proven == [user]) is (user not in found.unproven) is (doubt == "none")


@pytest.mark.parametrize("erased", ["another owner", "a typist", "a thread"])
async def test_an_address_stays_shared_after_an_erasure(db, erased):
    async with customers(db) as shop:
        user, thread = await add_user(shop, "shop:42"), await shop.sender()
        if erased == "another owner":
            other = await add_user(shop, "shop:43")
        elif erased == "a typist":
            other = await shop.visitor("typist")
        else:  # the erasure of the only owner was interrupted
            other = await shop.sender(channel="mailbox-sales")
        await shop.store.write(privacy.erase, DATA, other, desk="desk")
        found = await shop.store.read(ownership.find, [user])
        expected = ([], [thread]) if erased == "another owner" else ([thread], [])
        assert (found.proven, found.unproven) == expected
        assert (await shop.store.read(ownership.find, [user], PAULA)).proven == [thread]


@pytest.mark.parametrize("other", ["none", "a typist", "an owner", "an erased owner"])
async def test_an_own_address_needs_no_thread(db, other):
    async with customers(db) as shop:
        user = await add_user(shop, "shop:42")
        if other == "a typist":
            await shop.visitor("typist")
        if "owner" in other:
            await add_user(shop, "shop:43")
        if "erased" in other:
            await shop.store.write(privacy.erase, DATA, "shop:43", desk="desk")
        preview = await shop.store.read(customer_requests.preview, user)
        assert preview.addresses == ([] if "owner" in other else [PAULA])


async def test_a_typed_address_includes_nothing(db):
    async with customers(db) as shop:
        typist, [thread] = await shop.visitor("typist"), await shop.threads(1)
        await shop.decide(typist, "link", thread)
        assert await shop.store.read(ownership.find, [typist]) == ([], [thread], [], [])
