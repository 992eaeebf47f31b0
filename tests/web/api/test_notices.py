"""A bot's notice is delivered, and answers nothing."""

from types import SimpleNamespace

import pytest

from tests.support.accounts import error_of
from tests.support.scoped_tokens import scoped
from tests.support.shop import Shop
from tests.web.world import world
from zmqchat.client import Client, Refused, Token
from zmqchat.protocol.cases import CaseAction, Status
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.cases import cases
from zmqchat.store.messages import scheduled_lists

WAITING = "/api/conversations?list=waiting"
NOTICE = {"receiver": "carl", "msg": "It has shipped.", "interim": True}
QUIET = NOTICE | {"startDone": True}


async def with_question(here):
    shop = Shop(here.node, here["faq"], here.everybody)
    await shop.call("/api/messages", {"msg": "Please cancel my order!"}, "carl")
    return shop


async def test_no_way_of_sending_ends_the_wait(tmp_path, db):
    async with world(tmp_path, {"database": db.url}) as here:
        shop = await with_question(here)
        (before,) = await shop.call(WAITING)
        assert (await shop.call("/api/messages", NOTICE))["message"]["interim"]
        token = Token(here["faq"].headers["Authorization"].removeprefix("Bearer "))
        async with Client.connect(here.url, token) as bot:
            assert (await bot.send("Now", to="carl", interim=True)).interim
            async with bot.prepared("Held", to="carl", interim=True) as receipt:
                assert receipt.interim is True
            for _ in range(2):
                receipt = await bot.send(
                    "Later", to="carl", client_id="n", interim=True, delay=3600
                )
                assert receipt.interim is True
            await here.node.jobs.run("deliver scheduled messages")  # deletes the released row
            assert [one.interim for one in await bot.scheduled()] == [True]
        assert await shop.store.read(scheduled_lists.list_answers, "carl") == []
        db.run("UPDATE scheduled_message SET due_at = 1")
        await here.node.jobs.run("deliver scheduled messages")
        (row,) = await shop.call(WAITING)
        assert (row["lastSeq"], row["deskReadSeq"]) == (5, 0)
        assert (row["case"], row["question"]) == (before["case"], before["lastMessage"])


async def test_the_receiver_must_be_a_possible_customer(tmp_path, db):
    async with world(tmp_path, {"database": db.url}) as here:
        shop = Shop(here.node, here["faq"], here.everybody)
        token = Token(here["faq"].headers["Authorization"].removeprefix("Bearer "))
        async with Client.connect(here.url, token) as bot:
            for name, cause in (
                ("zoe@example.com", "expected SITE:ID"),
                ("42", "expected SITE:ID"),
                ("shop:", "expected SITE:ID"),
                ("v-email-0123456789abcdef", "is unknown"),
                ("shpo:42", "unknown site 'shpo'"),
                ("anna", "not a customer"),
            ):
                for when in ({}, {"delayMs": 3_600_000}, {"holdMs": 3_600_000}):
                    body = {"receiver": name, "msg": "Hello"} | when
                    for who, fields in (("faq", {"interim": True}), ("faq", {}), ("root", {})):
                        response = await shop.ask("/api/messages", body | fields, who)
                        assert error_of(response) == (404, "not_found")
                with pytest.raises(Refused, match=cause):
                    await bot.send("Now", to=name)
            assert await bot.scheduled() == []
        assert await shop.call("/api/conversations") == []
        await shop.ask("/api/conversations/42/entries", {"msg": "A note proves no name."})
        response = await shop.ask("/api/messages", {"receiver": "42", "msg": "Hello"})
        assert error_of(response) == (404, "not_found")
        for name in ("shop:42", "carl", here["ann"].user):
            await shop.call("/api/messages", NOTICE | {"receiver": name, "delayMs": 3_600_000})
            await shop.call("/api/messages", NOTICE | {"receiver": name})


async def read_statuses(shop):
    rows = await shop.call("/api/conversations")
    return {row["conversation"]: row["case"]["status"] for row in rows}


async def test_only_a_new_conversation_starts_as_done(tmp_path, db):
    async with world(tmp_path, {"database": db.url}) as here:
        shop = await with_question(here)
        await shop.call("/api/messages", NOTICE | {"receiver": "shop:old"})
        for name in ("carl", "shop:old", "shop:rest"):
            await shop.call("/api/messages", QUIET | {"receiver": name})
        plain = {"receiver": "shop:plain", "delayMs": 3_600_000, "holdIfAnswered": True}
        await shop.call("/api/messages", NOTICE | plain)
        token = Token(here["faq"].headers["Authorization"].removeprefix("Bearer "))
        async with Client.connect(here.url, token) as bot:
            await bot.send("Now", to="shop:socket", interim=True, start_done=True)
            await bot.send("Later", to="shop:later", interim=True, start_done=True, delay=3600)
            async with bot.prepared("Held", to="shop:held", interim=True, start_done=True):
                assert not any(one.answered_by_colleague for one in await bot.scheduled())
        db.run("UPDATE scheduled_message SET due_at = 1")
        await here.node.jobs.run("deliver scheduled messages")
        expected = dict.fromkeys(("carl", "shop:old", "shop:plain"), "open")
        expected |= dict.fromkeys(("shop:rest", "shop:socket", "shop:later", "shop:held"), "done")
        assert await read_statuses(shop) == expected
        assert not db.run("SELECT id FROM case_entry")


async def test_a_bot_that_cannot_read_sends_notices_by_default(tmp_path):
    async with world(tmp_path) as here:
        shop = await with_question(here)
        blind = Shop(here.node, await scoped(here.node, "blind", "send"))
        reader = Shop(here.node, await scoped(here.node, "reader", "send", "read"))
        person = Shop(here.node, await scoped(here.node, "own", "send", user="anna"))
        for name, sender, fields, expected in (
            ("shop:1", blind, {}, (True, "done")),
            ("shop:2", blind, {"interim": True}, (True, "done")),
            ("shop:3", blind, {"startDone": False}, (True, "open")),
            ("shop:4", blind, {"interim": False}, (False, "open")),
            ("shop:5", reader, {}, (False, "open")),
            ("shop:6", reader, {"interim": True}, (True, "open")),
            ("shop:7", person, {}, (False, "open")),
        ):
            sent = await sender.call("/api/messages", {"receiver": name, "msg": "Hi"} | fields)
            is_notice = sent["message"].get("interim", False)
            assert (is_notice, (await read_statuses(shop))[name]) == expected, name
        for fields, waiting in (({}, 1), ({"interim": False}, 0)):
            await blind.call("/api/messages", {"receiver": "carl", "msg": "Shipped."} | fields)
            assert len(await shop.call(WAITING)) == waiting


async def test_the_client_closes_a_question_only_with_its_seq(tmp_path):
    async with world(tmp_path) as here:
        shop = await with_question(here)
        token = Token(here["faq"].headers["Authorization"].removeprefix("Bearer "))
        async with Client.connect(here.url, token) as bot:
            for act in (CaseAction.DONE, CaseAction.SNOOZE):
                with pytest.raises(Refused) as refused:
                    await bot.act(act, on="carl")
                assert refused.value.code == "unread"
            assert len(await shop.call(WAITING)) == 1
            assert (await bot.act(CaseAction.DONE, on="carl", seq=1)).status is Status.DONE


async def test_start_done_keeps_the_order_of_scheduled_messages(tmp_path, db):
    async with world(tmp_path, {"database": db.url}) as here:
        shop = await with_question(here)
        later = {"receiver": "carl", "delayMs": 3_600_000}
        await shop.call("/api/messages", later | {"msg": "Too late"}, "anna")
        await shop.call("/api/messages", QUIET | later | {"msg": "Packed"})
        await shop.call("/api/messages", NOTICE | later | {"msg": "Shipped"})
        db.run("UPDATE scheduled_message SET due_at = 1")
        await here.node.jobs.run("deliver scheduled messages")
        texts = [one.msg for one in await shop.stored_messages("carl")]
        assert texts[1:] == ["Too late", "Packed", "Shipped"]


@pytest.mark.parametrize("acts", [["done"], ["block", "unblock"]])
async def test_a_rating_needs_a_closing(tmp_path, acts):
    async def is_asked():
        frames = []
        session = SimpleNamespace(user="carl", push=frames.append)
        await shop.services.chat.cases._offer_rating(session)
        return bool(frames), await shop.store.read(cases.awaits_rating, "carl", 4)

    async with world(tmp_path) as here:
        shop = Shop(here.node, here["faq"], here.everybody)
        await shop.call("/api/messages", QUIET)
        await shop.call("/api/messages", {"msg": "Thank you!"}, "carl")
        assert await read_statuses(shop) == {"carl": "done"}
        assert await is_asked() == (False, False)
        await shop.call("/api/messages", {"msg": "When does it arrive?"}, "carl")
        await shop.call("/api/messages", {"receiver": "carl", "msg": "Today."}, "anna")
        for act in acts:
            await shop.call("/api/conversations/carl/case", {"act": act}, "anna")
        assert await is_asked() == (True, True)


async def test_refusals(tmp_path):
    async with world(tmp_path) as here:
        shop = await with_question(here)
        for who, fields, error in (
            ("anna", {}, "forbidden"),
            ("carl", {"receiver": None}, "forbidden"),
            ("faq", {"clientId": "template:1"}, "bad_event"),
            ("faq", {"interim": False, "startDone": True}, "bad_event"),
        ):
            assert error_of(await shop.ask("/api/messages", NOTICE | fields, who))[1] == error
        assert len(await shop.history("carl")) == 1


@pytest.mark.parametrize(
    ("answer", "act", "waits"),
    [("Cancelled.", "done", False), ("Cancelled.", "snooze", False), ("Both?", "snooze", True)],
)
async def test_thanks_count_as_without_the_notice(tmp_path, answer, act, waits):
    async with world(tmp_path) as here:
        shop = await with_question(here)
        await shop.call("/api/messages", {"receiver": "carl", "msg": answer}, "anna")
        until = iso_time(shop.services.clock.now_ms() + 3_600_000) if act == "snooze" else None
        await shop.call("/api/conversations/carl/case", {"act": act, "until": until}, "anna")
        await shop.call("/api/messages", NOTICE)
        await shop.call("/api/messages", {"msg": "Thank you!"}, "carl")
        assert bool(await shop.call(WAITING)) == waits
