"""Plays random stories. ``ZMQCHAT_MODEL_SEED`` selects others for the long search."""

import os

import pytest

from tests.features.email.model.shop import open_shop
from tests.features.email.model.story import WEIGHTS, Story
from zmqchat.features.email.answers import channel

pytestmark = pytest.mark.long

FIRST_SEED = 100 * int(os.environ.get("ZMQCHAT_MODEL_SEED", "1"))


@pytest.fixture(autouse=True)
def answers_leave_at_once(monkeypatch):
    monkeypatch.setattr(channel, "GATHER_MS", 1)


async def play(folder, db, seed, steps):
    async with open_shop(folder, db) as shop:
        played = await Story(shop, seed).play(steps)
    assert len(played) > len(WEIGHTS) / 2


@pytest.mark.parametrize("seed", [1, 2, 3])
@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_every_mail_reaches_the_right_people(tmp_path, db, seed):
    await play(tmp_path, db, seed, 80)


@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_the_words_above_a_redirected_forward_are_erased(tmp_path, db):
    async with open_shop(tmp_path, db) as shop:
        story = Story(shop, 1)
        story.log.append("")
        letter = story.draft(story.people[0])
        story.enclose(letter, "")
        await story.ask(letter)
        await story.play(1, ["answer_somebody_else"])
        await story.erase(letter.matter)


@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_unanswered_duplicates_follow_a_handover(tmp_path, db):
    async with open_shop(tmp_path, db) as shop:
        story = Story(shop, 1)
        story.log.append("")
        for _ in range(4):
            await story.ask(story.draft(story.people[0], to=["support@shop.example"]))
        await story.play(1, ["answer"])
        await story.play(3, ["close_a_duplicate"])
        await story.play(1, ["hand_over"])
        assert sum(one.team == "sales" for one in story.ledger.matters) >= 3


@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_forwards_follow_a_handover(tmp_path, db):
    async with open_shop(tmp_path, db) as shop:
        story = Story(shop, 1)
        await story.play(1, ["write"])
        await story.play(2, ["forward"])
        await story.play(20, ["forward", "reply", "send_an_absence_note", *["hand_over"] * 4])
        await story.erase(story.ledger.matters[0])
        await story.check()


@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_each_tag_of_a_sender_is_another_person(tmp_path, db):
    async with open_shop(tmp_path, db) as shop:
        story = Story(shop, 1)
        await story.play(3, ["write_with_a_tag"])
        await story.play(3, ["answer"])
        await story.play(14, ["reply_with_the_same_tag", *["reply_with_another_tag", "answer"] * 2])
        strangers = [one for one in story.ledger.letters if one.via and one.parent]
        assert any(
            one.parent.is_ours and one.author != one.parent.matter.contact for one in strangers
        )
        await story.play(2, ["erase"])


@pytest.mark.large
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 20))
async def test_long_search(tmp_path, db, seed):
    await play(tmp_path, db, seed, 150)
