"""Letters and the limit of scheduled messages."""

from msgspec.structs import replace

from tests.features.email.intake.shop import SUPPORT, TOM, open_shop
from tests.support.accounts import error_of
from tests.web.one_node import GENEROUS
from zmqchat.features.email.letters import api


async def test_the_time_for_undo_is_no_scheduling(tmp_path, db, monkeypatch):
    async def write(client_id, **fields):
        letter = {"mailbox": SUPPORT.id, "to": TOM, "subject": '"later":true', "msg": "Hello"}
        return await shop.ask("/api/letters", {**letter, **fields, "clientId": client_id}, "anna")

    monkeypatch.setattr(api, "UNDO_MS", 3_600_000)
    limits = replace(GENEROUS, agent=replace(GENEROUS.agent, scheduled_messages=1))
    async with open_shop(tmp_path, database=db.url, limits=limits) as shop:
        tomorrow = shop.services.clock.now_ms() + 86_400_000
        assert (await write("a")).code == 200
        assert (await write("b", deliverAt=tomorrow)).code == 200
        assert error_of(await write("c", deliverAt=tomorrow))[1] == "too_many_scheduled"
        assert (await write("d")).code == 200
