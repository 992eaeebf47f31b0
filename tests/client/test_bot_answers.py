"""The example bot, docs/bot.py, with its own answers and with slow or failing ones."""

import asyncio
import contextlib
import importlib.util
import types

import pytest
import yaml

from tests.support.client import eventually, until
from tests.support.processes import ROOT
from tests.support.scoped_tokens import scoped
from tests.support.shop import Shop
from tests.support.waits import StoredWait, store_waits
from tests.web.one_node import GENEROUS
from tests.web.world import world

ANSWERS = """\
Person, human:
Delivery, Shipping: Two days.
return,refund: 30 days.
"opening hours，closed": 9 to 5.
24: Day and night.
no: We are sorry.
"""


@pytest.fixture
def bot():
    """Import the example program."""
    spec = importlib.util.spec_from_file_location("example_bot", ROOT / "docs" / "bot.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@pytest.mark.parametrize(
    ("question", "expected"),
    [
        ("How long is SHIPPING?", "Two days."),
        ("i want a refund", "30 days."),
        ("Are you closed?", "9 to 5."),
        ("Are you there 24 hours?", "Day and night."),
        ("No!", "We are sorry."),
        ("I know a thing", None),
        ("May I talk to a human?", None),
    ],
)
def test_answers_are_found(bot, question, expected):
    """Case, missing spaces, kinds of commas and YAML keywords make no difference."""
    bot.KNOWN = yaml.load(ANSWERS.encode("utf-8-sig"), yaml.BaseLoader)
    said = [("carl", "Shipping?"), ("desk", "Two days."), ("carl", question), ("carl", "Hm?")]
    topic = [
        types.SimpleNamespace(seq=seq, conversation="carl", sender=sender, msg=text)
        for seq, (sender, text) in enumerate(said, 1)
    ]
    assert asyncio.run(bot.answer(topic)) == expected


class BotShop(Shop):
    """The bot's `answer` records its texts in ``asked``, and waits for ``may_answer``."""

    def __init__(self, here, bot):
        super().__init__(here.node, here["root"], here.everybody)
        self.bot, self.asked, self.may_answer = bot, [], asyncio.Event()
        bot.answer, bot.QUIET_S = self._answer, 0

    async def _answer(self, conversation):
        self.asked.append([one.msg for one in conversation])
        await self.may_answer.wait()
        if conversation[-1].msg == "Crash":
            raise OSError("status 500 at https://model.example/?key=secret")
        return None if conversation[-1].msg == "Hard" else f"About: {conversation[-1].msg}"

    @contextlib.asynccontextmanager
    async def running_bot(self):
        token = self.people["faq"].headers["Authorization"].removeprefix("Bearer ")
        task = asyncio.create_task(self.bot.main(self.url, token))
        try:
            await self.poll("/api/team", lambda team: any(one["here"] for one in team))
            yield
            await self.wait_until_idle()
            assert not task.done()
        finally:
            task.cancel()
            await asyncio.wait([task])

    async def wait_until_idle(self):
        await until("the turns end", lambda: not self.bot.turns, lambda: self.bot.turns)

    async def wait_until_asked(self, *texts):
        await until("the question", lambda: self.asked[-1:] == [list(texts)], lambda: self.asked)

    async def write(self, text):
        await self.call("/api/messages", {"msg": text}, "carl")

    async def answers(self):
        return [one["msg"] for one in await self.history("carl") if one["sender"] != "carl"]

    async def case(self):
        (row,) = await self.call("/api/conversations?conversation=carl")
        return row["case"]


@pytest.fixture
def open_shop(bot, tmp_path):
    @contextlib.asynccontextmanager
    async def start():
        async with world(tmp_path, {"limits": GENEROUS}) as here:
            yield BotShop(here, bot)

    return start


@pytest.mark.long
async def test_quick_messages_and_an_edit_get_one_answer(open_shop):
    async with open_shop() as shop, shop.running_bot():
        for text in ("Hi", "about my delivery", "when does it go?"):
            await shop.write(text)
        await shop.wait_until_asked("Hi", "about my delivery", "when does it go?")
        edit = {"act": "edit", "msg": "when does it come?"}
        await shop.call("/api/conversations/carl/messages/3", edit, "carl")
        await shop.wait_until_asked("Hi", "about my delivery", "when does it come?")
        shop.may_answer.set()
        await shop.wait_until_idle()
        assert await shop.answers() == ["About: when does it come?"]
        assert (await shop.case())["waitingSince"] is None


@pytest.mark.long
@pytest.mark.parametrize(
    ("question", "note"),
    [
        ("Hard", "The bot has no answer."),
        ("Crash", "The bot failed: OSError"),
        ("Hang", "The bot failed: TimeoutError"),
    ],
)
async def test_a_failure_is_handed_over_and_the_next_customer_served(
    bot, open_shop, question, note
):
    async with open_shop() as shop, shop.running_bot():
        if question == "Hang":
            bot.ANSWER_TIMEOUT_S = 0.05
        else:
            shop.may_answer.set()
        await shop.write(question)
        await eventually(shop.answers, [bot.HANDOVER_TEXT])
        (entry,) = await shop.call("/api/conversations/carl/entries")
        assert (entry["reason"], entry["msg"]) == ("handover", note)
        shop.may_answer.set()
        await shop.write("Easy")
        await shop.call("/api/messages", {"msg": "Next"}, "ann")
        await eventually(lambda: shop.history(shop.people["ann"].user), lambda found: found[1:])
        await shop.wait_until_idle()
        assert shop.asked == [[question], ["Next"]]
        assert (await shop.case())["waitingSince"]


@pytest.mark.long
async def test_a_slow_answer_repeats_its_take_until_an_agent_takes_over(bot, open_shop):
    bot.TAKE_EVERY_S = 0.1
    async with open_shop() as shop, shop.running_bot():
        await shop.write("Slow")
        await shop.wait_until_asked("Slow")
        first = await shop.case()
        assert first["bot"] == "faq"
        await eventually(shop.case, lambda case: case["botUntil"] > first["botUntil"])
        await shop.call("/api/conversations/carl/case", {"act": "take"}, "anna")
        await shop.wait_until_idle()
        assert await shop.answers() == []


@pytest.mark.long
async def test_it_answers_once_another_bot_has_given_up(open_shop):
    async with open_shop() as shop:
        shop.people["other"] = await scoped(shop.node, "other", "read", "send", "organise")
        await shop.write("Hello")
        await shop.call("/api/conversations/carl/case", {"act": "take"}, "other")
        take, tries = shop.bot.take, []
        shop.bot.take = lambda *args: tries.append(args) or take(*args)
        async with shop.running_bot():
            await until("a second take", lambda: len(tries) > 1, lambda: tries)
            await shop.call("/api/conversations/carl/case", {"act": "give_back"}, "other")
            shop.may_answer.set()
            await eventually(shop.answers, ["About: Hello"])


@pytest.mark.long
async def test_an_answer_does_not_talk_over_an_agent(open_shop):
    async with open_shop() as shop, shop.running_bot():
        await shop.write("Slow")
        await shop.wait_until_asked("Slow")
        await shop.call("/api/messages", {"msg": "I am here.", "receiver": "carl"}, "anna")
        shop.may_answer.set()
        await shop.wait_until_idle()
        assert await shop.answers() == ["I am here."]


@pytest.mark.long
async def test_it_catches_up_with_the_current_topic_only(open_shop):
    async with open_shop() as shop:
        shop.may_answer.set()
        await shop.write("Old")
        await shop.call("/api/conversations/carl/case", {"act": "done", "seq": 1}, "faq")
        await shop.write("New")
        async with shop.running_bot():
            await eventually(shop.answers, ["About: New"])
        assert shop.asked == [["New"]]


@pytest.mark.long
@pytest.mark.parametrize("waited_ms", [0, 3_600_000])
async def test_neither_an_assignee_nor_a_long_wait_stops_it(open_shop, waited_ms):
    async with open_shop() as shop:
        shop.may_answer.set()
        since = shop.services.clock.now_ms() - waited_ms
        await shop.store.write(store_waits, [StoredWait("carl", since, since, assignee="anna")])
        async with shop.running_bot():
            await eventually(shop.answers)
