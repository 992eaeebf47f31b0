"""The client's calls for bots."""

import asyncio
import contextlib

import pytest

from tests.store.stores import draft, store_draft
from tests.support.ports import free_ports
from tests.support.shop import Shop
from tests.web.world import world
from zmqchat.client import CaseAction, Client, ErrorCode, Refused, Token
from zmqchat.client import client as client_module
from zmqchat.store.messages import conversations

pytestmark = pytest.mark.long


@contextlib.asynccontextmanager
async def connect_bot(folder):
    async with world(folder) as here:
        shop = Shop(here.node, here["root"], here.everybody)
        await shop.call("/api/messages", {"msg": "Hello?"}, "carl")
        token = Token(here["faq"].headers["Authorization"].removeprefix("Bearer "))
        async with Client.connect(here.url, token) as bot:
            yield shop, bot


async def test_seq_guards_an_answer_and_a_handover(tmp_path):
    async def refusal(call):
        with pytest.raises(Refused) as refused:
            await call
        return refused.value.code

    async with connect_bot(tmp_path) as (shop, bot):
        case = await bot.act(CaseAction.TAKE, on="carl")
        assert (case.bot, case.for_person) == ("faq", False)
        await shop.call("/api/messages", {"msg": "You charged me twice"}, "carl")
        assert await refusal(bot.send("Hi", to="carl", seq=1)) is ErrorCode.UNREAD
        answer = await bot.send("Let me see", to="carl", seq=2)
        assert answer == (await bot.history("carl"))[-1]
        case = await bot.hand_over("carl", note="A refund", notice="One moment", seq=3)
        assert (case.for_person, case.bot, case.bot_until) == (True, "", "")
        assert await refusal(bot.send("Hi", to="carl", seq=4)) is ErrorCode.FORBIDDEN
        assert await refusal(bot.hand_over("carl", notice="Again", seq=4)) is ErrorCode.FORBIDDEN
        notice = (await bot.topic("carl"))[-1]
        assert (notice.msg, notice.interim, notice.automatic) == ("One moment", True, True)
        assert [entry.msg for entry in (await bot.case("carl"))[1]] == ["A refund"]


async def test_a_topic_is_read_without_the_history_before_it(tmp_path, monkeypatch):
    read_page, counts = conversations.read_page, []

    def count_messages(*args, **options):
        page = read_page(*args, **options)
        counts.append(len(page.messages))
        return page

    async with connect_bot(tmp_path) as (shop, bot):

        async def ask(count):
            questions = [draft("carl", "Where is my tent?") for _ in range(count)]
            await asyncio.gather(*(store_draft(shop.store, one) for one in questions))

        async def read_seqs():
            return [one.seq for one in await bot.topic("carl")]

        await ask(199)
        await shop.call("/api/conversations/carl/case", {"act": "done", "seq": 200})
        await ask(2)
        monkeypatch.setattr(conversations, "read_page", count_messages)
        assert await read_seqs() == [201, 202]
        assert 2 <= sum(counts) <= 50
        await ask(98)
        assert await read_seqs() == list(range(201, 301))


async def test_waiting_reads_all_pages(tmp_path, monkeypatch):
    monkeypatch.setattr(client_module, "PAGE_SIZE", 1)
    async with connect_bot(tmp_path) as (shop, bot):
        for who in ("ann", "ben"):
            await shop.call("/api/messages", {"msg": "Hello?"}, who)
        ann, ben = shop.people["ann"].user, shop.people["ben"].user
        assert await bot.waiting() == ["carl", ann, ben]
        await bot.act(CaseAction.DONE, on=ann, seq=1, no_answer_needed=True)
        assert (await bot.case(ann))[1][-1].reason == "no_answer_needed"
        assert await bot.waiting() == ["carl", ben]


async def test_a_general_request_follows_failover(tmp_path):
    async with connect_bot(tmp_path) as (shop, bot):
        (port,) = free_ports(1)
        bot._reconnector.rest.nodes.update([f"http://127.0.0.1:{port}", shop.url])
        await bot.request("/api/messages", {"receiver": "shop:Zoé", "msg": "Hi"})
        rows = await bot.request("/api/conversations", conversation="shop:Zoé")
        assert [row["conversation"] for row in rows] == ["shop:Zoé"]
        for name in ("shop:Zoé", "shop%3AZo%C3%A9"):
            assert (await bot.request(f"/api/conversations/{name}"))["lastSeq"] == 1
        with pytest.raises(Refused, match="not found"):
            await bot.request("/api/articles/none")
        for path in ("api/me", "/api/search?q=tent"):
            with pytest.raises(ValueError, match="path: expected"):
                await bot.request(path)
