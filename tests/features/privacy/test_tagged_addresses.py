"""Two buyers write through one marketplace, which tags its address for each."""

import asyncio
import contextlib

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

from tests.features.email.intake.shop import SUPPORT, open_shop, verified
from tests.support.client import eventually
from zmqchat.cli.privacy import erase
from zmqchat.store.channels import contacts

pytestmark = pytest.mark.long

MARKET, ANN, BOB = (f"orders{tag}@market.example" for tag in ("", "+ann", "+bob"))
MAILBOX = replace(SUPPORT, conversation_per="thread")


async def write(shop, address, subject):
    await shop.receive(
        f"I am {address}.", MAILBOX, Subject=subject, Reply_To=address, **verified(MARKET)
    )


@contextlib.asynccontextmanager
async def open_market(folder, db):
    """Yield the shop, and the first threads of the marketplace itself, of Ann and of Bob."""
    async with open_shop(folder, [MAILBOX], database=db.url) as shop:
        names = []
        for address in (MARKET, ANN, BOB):
            await write(shop, address, "Tent")
            names += await shop.store.read(contacts.list_anchors, address)
        await write(shop, ANN, "Pegs")
        yield shop, *names


async def list_writers(shop):
    """Return the address in the text of each conversation."""
    rows = await shop.call("/api/conversations?list=all")
    return sorted(row["lastMessage"]["msg"].split()[-1].rstrip(".") for row in rows)


async def request_erasure(shop, address):
    path, body = "/api/customers/nobody/erasure", {"confirm": "erase", "email": address}
    return await eventually(lambda: shop.call(path, body), lambda one: one["done"])


async def run_erase(folder, db, *args):
    config = {"nodes": [{"name": "n1", "http": "127.0.0.1:0"}], "database": db.url}
    (folder / "nodes.yaml").write_text(yaml.safe_dump(config))
    args = ["--config", str(folder / "nodes.yaml"), "--linked", "--yes", *args]
    result = await asyncio.to_thread(CliRunner().invoke, erase, args, standalone_mode=False)
    assert result.return_value == 0, result.output
    return result.output


async def test_a_request_for_the_plain_address_only_lists_the_buyers(tmp_path, db):
    async with open_market(tmp_path, db) as (shop, own, *buyers):
        preview = await shop.call(f"/api/customers/nobody/erasure?email={MARKET}")
        assert (preview["proven"], preview["unproven"]) == ([own], sorted(buyers))
        assert (preview["conversations"], preview["messages"]) == (1, 1)
        assert await shop.linked(own) == await shop.linked(own, "offers") == []
        export = (await shop.ask(f"/api/customers/{own}/export")).body.decode()
        assert [one for one in (MARKET, ANN, BOB, *buyers) if one in export] == [MARKET]
        for _ in range(2):
            assert (await request_erasure(shop, MARKET))["unproven"] == sorted(buyers)
            assert await list_writers(shop) == [ANN, ANN, BOB]


@pytest.mark.parametrize("more", [[], ["--email", MARKET]], ids=["name", "address"])
async def test_the_command_for_the_plain_address_only_lists_the_buyers(tmp_path, db, more):
    async with open_market(tmp_path, db) as (shop, own, ann, bob):
        output = await run_erase(tmp_path, db, "--user", own, *more)
        for name, address in ((ann, ANN), (bob, BOB)):
            assert f"not included: {name}: not proven to be the same person ({address})" in output
        assert "may be other people" in output
        assert await list_writers(shop) == [ANN, ANN, BOB]


async def test_erasing_a_buyer_neither_names_nor_touches_the_other(tmp_path, db):
    async with open_market(tmp_path, db) as (shop, _, ann, bob):
        output = await run_erase(tmp_path, db, "--user", ann, "--email", ANN)
        assert not any(one in output for one in (bob, BOB, "not included"))
        await write(shop, ANN, "Bag")
        assert (await request_erasure(shop, ANN))["unproven"] == []
        assert await list_writers(shop) == [BOB, MARKET]


async def test_blocking_a_buyer_stops_her_alone(tmp_path, db):
    async with open_market(tmp_path, db) as (shop, own, ann, bob):
        await shop.call(f"/api/conversations/{ann}/case", {"act": "block"})
        waiting = await shop.call("/api/conversations?list=waiting")
        assert {row["conversation"] for row in waiting} == {own, bob}
        for address in (MARKET, ANN, BOB):
            await write(shop, address, "Bag")
        (aside,) = await shop.set_aside()
        assert (aside["sender"]["address"], aside["reason"]) == (ANN, "blocked")
        await shop.call(f"/api/conversations/{ann}/case", {"act": "unblock"})
        await write(shop, ANN, "Stove")
        assert await list_writers(shop) == [ANN, ANN, ANN, BOB, BOB, MARKET, MARKET]


async def test_the_search_finds_buyers_by_the_plain_address(tmp_path, db):
    async with open_market(tmp_path, db) as (shop, own, ann, bob):

        async def search(q):
            page = await shop.call("/api/conversation-search", {"q": q})
            return {one["conversation"] for one in page["matches"]}

        assert await search(MARKET) > {own, ann, bob}
        assert await search(BOB) == {bob}
