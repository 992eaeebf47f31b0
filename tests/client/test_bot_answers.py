"""The answers of docs/bot.py."""

import importlib.util
import types

import pytest

from tests.support.processes import ROOT
from tests.support.shop import Shop
from tests.web.world import world
from zmqchat.client import Client, Token, Unanswered

ANSWERS = """\
Person, human:
Delivery, Shipping: Two days.
return,refund: 30 days.
"opening hours，closed": 9 to 5.
24: Day and night.
no: We are sorry.
"""


@pytest.fixture(scope="module")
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
async def test_answers_are_found(bot, tmp_path, monkeypatch, question, expected):
    """Case, missing spaces, kinds of commas and YAML keywords make no difference."""
    (tmp_path / "answers.yaml").write_bytes(ANSWERS.encode("utf-8-sig"))
    monkeypatch.setattr(bot, "KNOWN", bot.read_answers(tmp_path / "answers.yaml"))
    asked = types.SimpleNamespace(msg=question)
    assert await bot.answer([asked]) == expected


@pytest.mark.long
async def test_a_question_gets_one_answer(bot, tmp_path):
    async with world(tmp_path, {}) as here:
        shop = Shop(here.node, here["root"], here.everybody)
        await shop.call("/api/messages", {"msg": "When are you open?"}, "carl")
        token = Token(here["faq"].headers["Authorization"].removeprefix("Bearer "))
        for _ in range(2):
            async with Client.connect(here.url, token) as client:
                question, *_ = await client.history("carl")
                await bot.serve(client, question)
        assert len(await shop.history("carl")) == 2


@pytest.mark.long
@pytest.mark.parametrize("is_stored", [False, True])
async def test_an_answer_is_sent_again_after_an_outage(bot, tmp_path, monkeypatch, is_stored):
    async def fail_once(text, **options):
        del client.send
        if is_stored:
            await client.send(text, **options)
        raise Unanswered(options["client_id"])

    monkeypatch.setattr(bot, "RETRY_S", 0)
    async with world(tmp_path, {}) as here:
        shop = Shop(here.node, here["root"], here.everybody)
        await shop.call("/api/messages", {"msg": "When are you open?"}, "carl")
        token = Token(here["faq"].headers["Authorization"].removeprefix("Bearer "))
        async with Client.connect(here.url, token) as client:
            client.send = fail_once
            await bot.serve(client, *await client.history("carl"))
        assert len(await shop.history("carl")) == 2
