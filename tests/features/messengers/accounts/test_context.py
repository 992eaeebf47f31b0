"""What a node gives a messenger."""

import asyncio
from urllib.parse import quote

import pytest

from tests.features.messengers.accounts.pigeon import TOKEN, loft, pigeon_node
from zmqchat.config.cards import CardId
from zmqchat.features.messengers.interface.errors import OutageError, UnconfirmedError
from zmqchat.features.messengers.interface.shared import SharedValues
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store.settings import shared_values

CARD = CardId("messenger", "shop")


async def test_only_the_origin_in_the_file_may_be_internal(tmp_path):
    async with loft() as url, loft() as other, pigeon_node(tmp_path, url=f"{url}/") as shop:
        context = shop.messenger.context
        assert (await context.fetch(f"{context.api_url}/{TOKEN}")).body == b"coo"
        with pytest.raises(UnconfirmedError):
            await context.fetch(f"{url}/hang-up", body=b"")
        disguised = other.replace("http://", f"{url}@")
        for refused in (other, other.replace("http:", "https:"), disguised, ""):
            with pytest.raises(OutageError) as error:
                await context.fetch(f"{refused}/{TOKEN}")
            assert error.value.problem == "not_public"
            assert TOKEN not in str(error.value)


async def test_shared_values_are_secret_and_end_with_the_credentials(tmp_path):
    async with pigeon_node(tmp_path) as shop:
        context, merged = shop.messenger.context, shop.settings.merged
        await context.write_shared("pass", "earlier", 0)
        assert await context.read_shared("pass") is None
        await context.write_shared("pass", "current", 3600)
        assert context.redact(f"earlier current {quote(TOKEN)}").split() == ["[secret]"] * 3
        await shop.settings.reload()
        assert shop.settings.merged is merged

        await shop.save(name="Loft")
        assert await shop.messenger.context.read_shared("pass") == "current"
        await shop.save(values={"token": "7:new"})
        assert await shop.messenger.context.read_shared("pass") is None
        await shop.post("messenger/shop/delete")
        assert await shop.store.read(shared_values.read, CARD, "pass") is None


async def test_one_node_at_a_time_creates_a_shared_value(tmp_path, db):
    tokens = iter(["first", "second"])

    async def create():
        return next(tokens), 60

    async def fail():
        raise UnconfirmedError("connection closed")

    async with pigeon_node(tmp_path, database=db.url) as shop:
        nodes = [
            SharedValues(shop.store, SecretCipher(b"k"), lambda: 0, CARD, "") for _ in range(3)
        ]
        with pytest.raises(OutageError, match="connection closed"):
            await nodes[0].get("pass", fail, None)
        for stale, expected in ((None, "first"), ("first", "second"), ("first", "second")):
            results = await asyncio.gather(*(node.get("pass", create, stale) for node in nodes * 3))
            assert set(results) == {expected}
