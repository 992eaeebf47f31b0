"""Plays random stories of drafts. ``ZMQCHAT_MODEL_SEED`` selects others for the long search."""

import os

import pytest
from msgspec.structs import replace

from tests.features.email.model.desks import DeskStory
from tests.features.email.model.shop import open_shop
from tests.features.email.model.witness import make_file
from tests.support.accounts import data_of, error_of
from zmqchat.features.email.answers import channel
from zmqchat.features.email.letters import api, drafting, unseen, versions

pytestmark = pytest.mark.long

FIRST_SEED = 100 * int(os.environ.get("ZMQCHAT_MODEL_SEED", "1"))


@pytest.fixture(autouse=True)
def the_story_ends_each_hold(monkeypatch):
    monkeypatch.setattr(api, "UNDO_MS", 3_600_000)
    monkeypatch.setattr(channel, "GATHER_MS", 1)


async def play(folder, db, seed):
    async with open_shop(folder, db) as shop:
        story = DeskStory(shop, seed)
        await story.open_desks()
        await story.play(200)
        assert shop.sent
    return set(story.witness.outcomes)


@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_each_mail_is_one_send_and_no_text_disappears(tmp_path, db):
    outcomes = await play(tmp_path, db, 1)
    assert {"send refused", "cancel acted"} <= outcomes
    for act in ("save", "send", "undo", "discard"):
        assert {f"{act} acted", f"{act} ignored"} <= outcomes


@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_copies_of_a_letter_share_an_upload_while_their_author_has_access(tmp_path, db):
    async with open_shop(tmp_path, db) as shop:
        file = await shop.upload("sam", "sam", "a.pdf", make_file("a"))
        content = {"kind": "new", "mailbox": "support", "to": "kim@home.example", "subject": "Wool"}
        body = {"version": "tab.1", "content": content | {"files": [file]}}

        async def send(number):
            return await shop.ask(f"/api/drafts/{number:032}/send", body, "sam")

        data_of(await send(1))
        data_of(await send(2))
        await shop.end_hold(f"{1:032}")
        (first,) = await shop.list_rows("all")
        data_of(await send(3))
        await shop.end_hold(f"{2:032}")
        await shop.end_hold(f"{3:032}")
        for name in await shop.list_rows("all"):
            await shop.wait_for_states(name, "sent")
        assert len(shop.sent) == 3
        for sent in shop.sent:
            assert [one.get_content() for one in sent.mail.iter_attachments()] == [make_file("a")]

        handover = {"act": "give", "team": "sales", "seen": "sam"}
        await shop.call(f"/api/conversations/{first}/case", handover)
        assert error_of(await send(4))[1] == "no_file"


def last_save_wins(_real, state, *_):
    return state == "draft"


def forgotten_version(_real, version):
    return version.partition(".")[0] + ".0"


def overlooked(_real, *_):
    return False


def without_last_file(real, transactions, now_ms, change, sending):
    letter = replace(sending.letter, files=sending.letter.files[:-1])
    return real(transactions, now_ms, change, sending._replace(letter=letter))


@pytest.mark.large
@pytest.mark.parametrize(
    ("owner", "name", "fault", "problem"),
    [
        (versions, "acts", last_save_wins, "a text disappeared|acted twice"),
        (versions, "after_hold", forgotten_version, "acted twice|a repeated Send|disappeared"),
        (unseen, "_has_held", overlooked, "an answer passed an unseen row"),
        (drafting, "_hold", without_last_file, "a mail has other files"),
    ],
)
@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_a_planted_fault_is_found(tmp_path, db, monkeypatch, owner, name, fault, problem):
    real = getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda *args: fault(real, *args))
    with pytest.raises(AssertionError, match=problem):
        await play(tmp_path, db, 1)


@pytest.mark.large
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 10))
async def test_long_search(tmp_path, db, seed):
    await play(tmp_path, db, seed)
