"""Suggestions over REST, by words and with the real model."""

import pytest

from tests.features.suggestions.shop import MAIL, ODD, REPLIES, open_shop
from tests.support.accounts import ask, error_of
from tests.tools.suggestions import quality
from zmqchat.features.replies.library import Library
from zmqchat.features.self_service.matcher import ArticleMatcher
from zmqchat.features.suggestions.model.embedder import Embedder

pytestmark = pytest.mark.usefixtures("shared_encoder")

SMALL_TALK = ("Hello", "thanks a lot!", "Can you help me?", "what?", "Добрый вечер", "bye for now")


async def test_an_open_question_gets_suggestions_by_words(tmp_path):
    async with open_shop(tmp_path) as shop:
        for text in (*SMALL_TALK, ODD):
            assert await shop.ask(text) == [], text
        assert await shop.suggested("unknown") == []
        ann = await shop.receive("Hi", "Can I have a copy of my invoice?", "Thanks")
        await shop.answer(ann, "One moment please")
        (found,) = await shop.call(f"conversations/{ann}/suggestions")
        assert (found["text"], found["language"], found["seq"]) == (REPLIES["invoice"], "en", 2)
        await shop.answer(ann, "I have sent it.")
        await shop.receive("Thank you", customer=ann)
        assert await shop.suggested(ann) == []
        assert await shop.suggested(await shop.teach("invoice copy", None)) == []


async def test_feedback_is_checked_and_counted(tmp_path):
    async with open_shop(tmp_path) as shop:
        ann = await shop.teach(ODD, "hours")
        assert {one["name"] for one in await shop.call("replies") if one["uses"]} == {"hours"}
        for path, body, status in (
            (f"conversations/{ann}/suggestions", {"act": "used"}, 400),
            (f"conversations/{ann}/suggestions", {"act": "none", "seq": -1}, 400),
            (f"conversations/{ann}/suggestions", {"act": "used", "name": "other"}, 404),
            ("conversations/unknown/suggestions", {"act": "none"}, 404),
            (f"replies/{'0' * 32}/examples", None, 404),
            (f"replies/{shop.keys['hours']}/examples", {"remove": 7}, 404),
        ):
            assert error_of(await ask(f"{shop.url}/api/{path}", body=body))[0] == status


async def test_three_replies_are_suggested_only_where_they_fit(tmp_path, with_model):
    async with open_shop(tmp_path, suggestions=with_model) as shop:
        for text in (*SMALL_TALK, ODD, "Is the sofa made of leather?", MAIL.format("Is it oak?")):
            assert await shop.ask(text) == [], text
        assert await shop.ask("Hallo", "Habt ihr am Samstag geöffnet?", "Danke") == ["hours"]
        assert await shop.ask("Как отследить посылку?", "My name is Ann") == ["tracking"]
        assert (await shop.ask("I found the invoice", "When are you open?"))[0] == "hours"
        assert await shop.ask(MAIL.format("Could you send the invoice again?")) == ["invoice"]
        await shop.save("hours", REPLIES["hours"], questions=[ODD], insteadOf="hours")
        assert await shop.ask("Do quokkas like carrots") == ["hours"]
        shop.component(Embedder).unload("a fault")
        assert await shop.ask("invoice copy") == ["invoice"]


async def test_clauses_and_near_matches(tmp_path, with_model):
    teapot = "I don't like the teapot, can I send it back?"
    near = "Kann ich die Kanne zurückschicken?"
    returns = (
        "How to return an item. You can return unopened goods within 30 days for a full refund."
        " Pack the item. Stick on the label. Take it to the post office"
    )
    async with open_shop(tmp_path, suggestions=with_model) as shop:
        await shop.save("returns", returns)
        await shop.save("storing-tea", "Keep tea dry, dark and airtight.")
        assert "returns" in await shop.ask(teapot)
        assert await shop.ask("Can I send the cups back?") == ["returns", "storing-tea"]  # near

        matcher, among = shop.component(ArticleMatcher), await shop.component(Library).read()
        assert await shop.ask(near) == []
        assert await matcher.find([near], among) == []
        (offered,) = await matcher.find([near], among, near=True)  # as a search does
        assert offered.name == "returns"
        assert await matcher.fits_all(offered, [near], among)
        assert not await matcher.fits_all(offered, [near, teapot], among)

        await shop.teach(teapot, None)
        assert await shop.ask(teapot) == await matcher.find([teapot], among) == []


@pytest.mark.long
async def test_the_quality_on_the_first_day(with_model):
    right, needless = quality.shares(
        await quality.ask_all(with_model, *quality.read_set(quality.GYM))
    )
    assert right >= 0.45
    assert needless <= 0.15
