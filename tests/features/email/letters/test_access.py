"""Letters respect restricted teams and blocked addresses."""

import pytest
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, EVE, SALES, SUPPORT, TOM, open_shop
from tests.support.accounts import data_of, error_of
from tests.support.client import eventually
from zmqchat.store.cases import case_entries
from zmqchat.store.models import ScheduledMessageTable

pytestmark = pytest.mark.long

HELD = "/api/messages/scheduled"
NEW = {"mailbox": SUPPORT.id, "subject": "Yarn"}
DAY_MS = 86_400_000


async def schedule(shop, who, **fields):
    tomorrow = shop.services.clock.now_ms() + DAY_MS
    body = {"clientId": "a", "msg": "Dear all", "deliverAt": tomorrow}
    return await shop.ask("/api/letters", body | fields, who)


async def send(shop, who, **fields):
    """Return the letter's conversation."""
    data_of(await schedule(shop, who, **fields))
    receipt = await shop.call(f"{HELD}/a", {"act": "deliver"}, who)
    return receipt["message"]["conversation"]


async def receive(shop, sender):
    await shop.receive(From=sender)
    return await shop.customer(sender)


async def make_forward(shop, name):
    (mail,) = await shop.mails(name)
    return {"conversation": name, "forward": mail["id"]}


async def change_case(shop, name, **body):
    await shop.call(f"/api/conversations/{name}/case", body)


def make_due(transactions):
    with transactions.write():
        ScheduledMessageTable.update(due_at=1).execute(transactions.database)


async def test_a_new_mail_cannot_join_the_conversation_of_another_team(tmp_path):
    async with open_shop(tmp_path, [replace(SUPPORT, conversation_per="sender")]) as shop:
        name = await receive(shop, ANN)
        await change_case(shop, name, act="give", team="billing")
        assert error_of(await schedule(shop, "anna", **NEW, to=ANN)) == (403, "forbidden")
        assert await shop.call(HELD, who="anna") == []
        assert await send(shop, "sam", **NEW, to=ANN) == name


async def test_a_forward_belongs_to_the_team_of_its_source(tmp_path):
    async with open_shop(tmp_path) as shop:
        name = await receive(shop, ANN)
        await change_case(shop, name, act="give", team="billing")
        forward = await send(shop, "sam", **await make_forward(shop, name), to=TOM)
        assert (await shop.store.read(case_entries.read_case, forward)).team == "billing"
        assert await shop.call("/api/conversations?list=all", who="anna") == []


async def test_the_recipients_of_another_team_are_not_suggested(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.sent_key(await receive(shop, ANN), ANN)
        await shop.receive(mailbox=SALES, To=SALES.address, From=TOM)
        await shop.sent_key(await shop.customer(TOM, SALES), TOM, copies=(EVE,))
        assert await shop.call("/api/letter-recipients", who="sam") == [TOM, EVE, ANN]
        assert await shop.call("/api/letter-recipients", who="anna") == [ANN]


async def test_a_new_mail_or_forward_to_a_blocked_address_is_refused(tmp_path):
    async with open_shop(tmp_path) as shop:
        blocked = await receive(shop, EVE)
        forward = await make_forward(shop, await receive(shop, ANN))
        await change_case(shop, blocked, act="block")
        for body in (NEW, forward):
            assert error_of(await schedule(shop, "anna", **body, to=EVE)) == (400, "bad_argument")
        assert await shop.call(HELD, who="anna") == []
        await change_case(shop, blocked, act="unblock")
        assert await send(shop, "anna", **forward, to=EVE)


async def test_a_scheduled_answer_becomes_a_note_after_a_block(tmp_path):
    async def deliver_due():
        await shop.services.chat.scheduled.recheck.run_once()
        return await shop.call(HELD, who="anna")

    async with open_shop(tmp_path) as shop:
        blocked = await receive(shop, EVE)
        other = await receive(shop, ANN)
        data_of(await schedule(shop, "anna", conversation=blocked))
        data_of(await schedule(shop, "anna", conversation=other, clientId="b"))
        await change_case(shop, blocked, act="block")
        await shop.store.write(make_due)
        await eventually(deliver_due, lambda held: not held)
        assert "Dear all" in await shop.texts(other)
        assert "Dear all" not in await shop.texts(blocked)
        entries = await shop.store.read(case_entries.list_entries, blocked)
        assert sum("Dear all" in entry.msg for entry in entries) == 1
