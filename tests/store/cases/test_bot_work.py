"""A bot's time for an answer, and the answers that come too late."""

import asyncio

import pytest

from tests.store.cases.turns import OTHER_BOT, open_turns
from tests.store.stores import change_rules, one_batch, send
from zmqchat.errors import Refused
from zmqchat.store.cases import bot_work
from zmqchat.store.cases.case_events import GiveBack, Take
from zmqchat.store.models import ConversationTable, fetch_rows

# The bot's remaining time, who has it, and whether agents get the case only afterwards.
TIMES = {
    "ask": (2500, None, True),
    "ask +2499": (1, None, True),
    "ask +2500": (0, None, False),
    "ask +5000 ask": (2500, None, False),
    "ask +118999 ask": (1000, None, False),
    "ask +120000 ask": (0, None, False),
    "ask bot ask": (2500, None, True),
    "ask bot_take": (30_000, "faq", True),
    "ask bot_give_bot": (30_000, "faq", True),
    "ask bot_take +29999": (1, "faq", True),
    "ask bot_take +30000": (0, "faq", False),
    "ask bot_take ask": (29_999, "faq", True),
    "ask bot_take +30000 ask": (2500, None, False),
    "ask bot_take +20000 bot_take": (30_000, "faq", True),
    "ask +99999 bot_take": (20_000, "faq", True),
    "ask +99998 ask bot_take": (20_000, "faq", True),
    "ask bot +99996 ask bot_take bot_withdraw:2": (20_000, "faq", True),
    "ask bot_take notice": (29_999, "faq", True),
    "ask bot_take bot_give_team": (29_999, "faq", True),
    "ask bot_take bot": (0, None, False),
    "ask bot_take bot_give_back": (0, None, False),
    "ask bot_take bot_wait": (0, None, False),
    "ask bot_take bot_give": (0, None, False),
    "ask bot_take person": (0, None, False),
    "ask bot_take take": (0, None, False),
    "ask bot_take done": (0, None, False),
    "ask answer ask": (0, None, False),
    "ask answer done ask": (0, None, False),
}


async def read_time(turns):
    row, table = await turns.row(), ConversationTable
    query = table.select(table.id).where(table.id == row.id, bot_work.is_reserved(turns.now_ms))
    is_reserved = bool(await turns.store.read(fetch_rows, query))
    return max(0, (row.bot_until or 0) - turns.now_ms), row.bot, is_reserved


async def test_a_bots_time_is_limited(db):
    async with open_turns(db) as turns:
        for story, expected in TIMES.items():
            await turns.play(story)
            assert await read_time(turns) == expected, story


async def test_there_is_no_grace_without_a_bot_that_can_answer(db):
    async with open_turns(db) as turns:
        change_rules(turns.store, bots_answer_until_ms=turns.now_ms + 1)
        await turns.play("ask")
        assert await read_time(turns) == (0, None, False)


async def test_a_take_does_not_grow_when_the_clock_is_set_back(db):
    async with open_turns(db) as turns:
        await turns.play("ask bot_take")
        turns.now_ms -= 3_600_000
        assert not (await read_time(turns))[2]


async def test_a_take_changes_neither_the_wait_nor_the_history(db):
    async with open_turns(db) as turns:
        asked = await turns.play("ask +9000")
        taken = await turns.go_on("bot_take bot_give_back bot_take")
        assert (taken.waiting_since, taken.assignee) == (asked.waiting_since, None)
        assert await turns.entries() == []


async def test_a_take_needs_a_recent_question(db):
    async with open_turns(db) as turns:
        for story, reason in {
            "ask bot": "not_waiting",
            "ask done": "not_waiting",
            "ask bot_snooze": "not_waiting",
            "ask +119999": "too_late",
        }.items():
            before = await turns.play(story)
            with pytest.raises(Refused) as refused:
                await turns.go_on("bot_take")
            assert (refused.value.reason, await turns.go_on("")) == (reason, before), story


async def test_only_one_of_two_bots_works_on_a_question(db):
    async with open_turns(db) as turns:
        await turns.play("ask bot_take +29999")
        await turns.act(GiveBack(OTHER_BOT))
        with pytest.raises(Refused, match="'faq' is working on it"):
            await turns.act(Take(OTHER_BOT))
        turns.now_ms += 1
        assert (await turns.act(Take(OTHER_BOT)))[0].bot == "gpt"


def get_code(outcome):
    return outcome.code if isinstance(outcome, Refused) else None


async def test_seq_refuses_an_answer_that_is_outdated_or_talks_over_a_person(db):
    async with open_turns(db) as turns:
        for story, seq, code in (
            ("ask", 1, None),
            ("ask notice bot", 1, None),
            ("ask ask", 2, None),
            ("ask ask", 1, "unread"),
            ("ask ask bot", 1, "unread"),
            ("ask", 2, "bad_event"),
            ("ask take", 1, "forbidden"),
            ("ask person", 1, "forbidden"),
            ("ask answer", 2, "forbidden"),
            ("ask answer done", 1, "forbidden"),
            ("ask answer done", 2, None),
            ("ask bot done", 1, None),
        ):
            before, last_seq = await turns.play(story), (await turns.row()).last_seq
            outcome = await send(turns.store, turns.draft("bot", seen_seq=seq, client_id="a"))
            assert get_code(outcome) == code, (story, seq)
            if code:
                assert outcome.client_id == "a"
                assert (await turns.go_on(""), (await turns.row()).last_seq) == (before, last_seq)


async def test_seq_and_quotes_count_the_messages_of_their_batch(db):
    async with open_turns(db) as turns:
        for kind, code in {"ask": "unread", "answer": "forbidden", "notice": None}.items():
            await turns.play("ask")
            late = turns.draft("bot", seen_seq=1, client_id="a")
            drafts = (turns.draft(kind), late, late, turns.draft("ask"))
            async with one_batch(turns.store, db):
                pending = [send(turns.store, one) for one in drafts]
            outcomes = await asyncio.gather(*pending)
            assert list(map(get_code, outcomes)) == [None, code, code, None]
            assert outcomes[-1].message.seq == (3 if code else 4)

        await turns.play("ask")
        drafts = (turns.draft("ask"), turns.draft("bot", reply_to=1))
        async with one_batch(turns.store, db):
            pending = [send(turns.store, one) for one in drafts]
        assert (await asyncio.gather(*pending))[-1].message.interim


async def test_a_stored_answer_can_be_repeated(db):
    async with open_turns(db) as turns:
        await turns.play("ask")
        answer = turns.draft("bot", seen_seq=1, client_id="a")
        first = await turns.say(answer)
        for story in ("ask", "person"):
            before = await turns.go_on(story)
            assert (await turns.say(answer), turns.stored.duplicate) == (first, True)
            assert await turns.go_on("") == before


async def test_a_bots_quote_of_an_older_message_ends_no_newer_wait(db):
    async with open_turns(db) as turns:
        for story, is_waiting in {
            "ask bot:1": False,
            "ask ask bot:2": False,
            "ask notice bot:2": False,
            "ask bot bot:1": False,
            "ask ask answer:1": False,
            "ask ask bot:1": True,
            "ask bot ask bot:1": True,
            "ask bot ask bot:2": True,
        }.items():
            case, message = await turns.play(story), turns.stored.message
            assert (bool(case.waiting_since), message.interim) == (is_waiting, is_waiting), story
