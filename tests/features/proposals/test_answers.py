"""Common answers are found, without personal data."""

from itertools import pairwise

import pytest

from tests.features.persons.customers import customers
from tests.features.proposals.conversations import ANSWERS, CHINESE_ANSWERS, make_up, store_all
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.proposals import answers, history, messages, personal_text
from zmqchat.store.accounts import accounts
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import customer_profile

GUESTS = [f"guest{number}" for number in range(6)]
PLAIN = "You can return every item within 30 days."


async def proposed(store):
    recent = await store.read(history.read, "answer", UNRESTRICTED, store.time.now_ms())
    return [one.text for one in answers.find(recent, [])]


async def answer_all(store, text, names=GUESTS):
    await store_all(store, [draft(name, text, agent="Tom Lee") for name in names])


@pytest.mark.parametrize("seed", range(3))
async def test_made_up_conversations(db, seed):
    drafts, personal = make_up(seed, 250)
    async with opened(db) as store:
        await store_all(store, drafts)
        texts = await proposed(store)
    assert [(value, text) for value in personal for text in texts if value in text] == []
    for answer in ANSWERS + CHINESE_ANSWERS:
        assert any(answer.split("|")[1] in text for text in texts), answer
    assert len(texts) <= len(ANSWERS + CHINESE_ANSWERS) + 2


@pytest.mark.parametrize("clue", ["link", "address", "name", "question", "answer"])
async def test_one_person_as_several_guests(db, clue):
    async with customers(db) as shop:
        store = shop.store
        await answer_all(store, PLAIN + (" That includes 48213." if clue == "answer" else ""))
        for one, other in pairwise(GUESTS):
            if clue == "link":
                await shop.decide(one, "link", other)
            elif clue == "address":
                await store.write(customer_profile.update, one, {"email": "ann@example.com"})
            elif clue == "name":
                await store.write(accounts.save_customer, one, "Ann Berg")
            elif clue == "question":
                await store_all(store, [draft(one, "我的订单48213呢")])
        assert await proposed(store) == []


@pytest.mark.parametrize("number", ["Ａ－４８２１", "٤٨٢١٣"])
def test_numbers_of_other_keyboards_are_masked(number):
    assert personal_text.mask(f"订单{number}，３天到") == "订单{?}，３天到"


@pytest.mark.parametrize("pause", "。۔—")
def test_a_pause_without_a_space_separates_identifiers(pause):
    found = personal_text.find_identifiers(f"订单48213{pause}ann@example.com{pause}3天")
    assert found == ["48213", "ann@example.com"]


@pytest.mark.parametrize("mark", "?？؟")
async def test_a_question_mark_stays_between_two_gaps(db, mark):
    async with opened(db) as store:
        for name, word in zip(GUESTS, ["red", "blue", "pink", "grey", "tan", "teal"], strict=True):
            await answer_all(store, f"{PLAIN} Is it {word}{mark} {word}", [name])
        [text] = await proposed(store)
    assert mark in text.replace("{?}", "")


async def test_data_that_every_recipient_shares(db):
    async with opened(db) as store:
        for name in GUESTS:
            await store.write(accounts.save_customer, name, "Anna")
        await store_all(store, [draft(name, "I live at rose cottage") for name in GUESTS])
        await answer_all(store, "Sorry Anna, we will send a new one to Rose Cottage today. Tom")
        await answer_all(store, "王先生您好，包裹已经寄往北京市中山路12号，请注意查收。")
        assert sorted(await proposed(store)) == [
            "Sorry {?}, we will send a new one to {?} today. {agent}",
            "{?}您好，包裹已经寄往{?}，请注意查收。",
        ]


async def test_limits(db, monkeypatch):
    async with opened(db) as store:
        await answer_all(store, PLAIN, GUESTS[:4] * 3)
        for useless in ("One moment, please.", "Too long to be read to its end. " * 70, "?" * 1999):
            await answer_all(store, useless)
        assert await proposed(store) == []
        await answer_all(store, PLAIN, GUESTS[4:5])
        assert await proposed(store) == [PLAIN]
        for limit, value in (("MAX_SCANNED", 9), ("MAX_MESSAGES", 9), ("MAX_TOTAL_CHARS", 5000)):
            with monkeypatch.context() as patch:
                patch.setattr(messages, limit, value)
                assert await proposed(store) == []


async def test_ids_from_the_future_do_not_displace_recent_messages(db, monkeypatch):
    monkeypatch.setattr(messages, "MAX_SCANNED", 1)
    async with opened(db) as store:
        for text in ("ahead", "recent"):
            await store_draft(store, draft(text, text))
        db.run("UPDATE message SET id = id + (1 << 58) WHERE msg = 'ahead'")
        found = await store.read(
            messages.read_recent, "question", UNRESTRICTED, store.time.now_ms()
        )
        assert [one.text for one in found] == ["recent"]
