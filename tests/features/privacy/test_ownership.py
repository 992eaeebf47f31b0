"""One request or command erases what is proven to be a person's, and lists the rest."""

import asyncio

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, SALES, SUPPORT, open_shop
from tests.support.accounts import error_of
from tests.support.client import eventually
from zmqchat.cli.privacy import erase
from zmqchat.store.db import nodes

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
            assert await list_names(shop) == {typist, stranger}


async def test_command(tmp_path):
    async with open_shop(tmp_path) as shop:
        typist, stranger = await fill(shop)
        config = {"nodes": [{"name": "n1", "http": "127.0.0.1:0"}], "database": shop.here.database}
        (tmp_path / "nodes.yaml").write_text(yaml.safe_dump(config))
        args = ["--config", str(tmp_path / "nodes.yaml"), "--email", ANN, "--yes"]
        for more, text in (
            ([], "no other data remains"),
            (["--user", "shop:42"], "nothing to erase"),
        ):
            result = await asyncio.to_thread(CliRunner().invoke, erase, args + more)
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


async def test_it_waits_for_old_nodes(tmp_path, monkeypatch):
    monkeypatch.setattr(nodes, "FEATURE_LEVEL", nodes.FeatureLevel.RELEASE_0_6.value)
    async with open_shop(tmp_path) as shop:
        assert error_of(await shop.ask("/api/customers/carl/erasure", REQUEST))[1] == "old_nodes"
