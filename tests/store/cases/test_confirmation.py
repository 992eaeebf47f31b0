"""A customer's word that a bot's answer has solved it closes the topic."""

import asyncio

import pytest

from tests.store.cases.turns import open_turns
from tests.store.stores import change_rules, one_batch, send, store_draft
from zmqchat.store.cases import bot_work
from zmqchat.store.cases.thanks import is_grateful, is_thanks, list_phrases

STORIES = {
    "ask bot solved": "solved",
    "ask bot thanks": "solved",
    "ask bot notice thanks": "solved",
    "ask shall solved": "solved",
    "ask assign bot solved": "solved",
    "ask person done ask bot solved": "solved",
    "ask bot thanks solved thanks": "solved",
    "ask bot solved ask": "waiting",
    "solved": "waiting",
    "bot bot thanks": "waiting",
    "ask notice solved": "waiting",
    "ask shall thanks": "waiting",
    "ask bot ask solved": "waiting",
    "ask ask bot:1 solved": "waiting",
    "ask bot bot_withdraw:2 solved": "waiting",
    "ask answer solved": "waiting",
    "ask answer bot solved": "waiting",
    "ask bot take solved": "waiting",
    "ask bot bot_wait solved": "waiting",
    "ask urgent bot solved": "waiting",
    "ask bot bot_snooze solved": "waiting",
    "ask bot type solved": "open",
    "ask bot schedule solved": "waiting",
    "ask bot bot_schedule solved": "open",
    "ask bot bot_done solved": "done",
}


async def read_outcome(turns):
    case = await turns.go_on("")
    if case.status != "done":
        return "waiting" if case.waiting_since else "open"
    (*_, last) = await turns.entries()
    return last.reason or "done"


async def test_only_a_confirmed_answer_that_nobody_attends_to_is_solved(db):
    async with open_turns(db) as turns:
        for story, expected in STORIES.items():
            await turns.play(story)
            assert await read_outcome(turns) == expected, story
        await turns.play("ask bot solved solved")
        (entry,) = await turns.entries()
        assert (entry.kind, entry.author, entry.to) == ("done", "", "faq")


async def test_only_thanks_count_as_solved(db):
    mail = {"client_id": "email:1:thanks"}
    async with open_turns(db) as turns:
        for text, fields, expected in (
            ("that solved it!", {}, "solved"),
            ("Great, thanks FAQ. Bye!", {}, "solved"),
            ("谢谢", {}, "solved"),
            ("Thanks!\n\nZoe Miller, ACME Ltd.", mail, "solved"),
            ("Goodbye\n\nZoe Miller, ACME Ltd.", mail, "waiting"),
            ("no thanks", {}, "waiting"),
            ("No, thank you. Thanks!", {}, "waiting"),
            ("ok bye", {}, "waiting"),
            ("ok", {}, "waiting"),
            ("Thanks, and the invoice", {}, "waiting"),
            ("That solved it?", {}, "waiting"),
            ("Thanks!", {"wants_person": True}, "waiting"),
            ("Thanks!", {"replies_to_person": True}, "waiting"),
        ):
            await turns.play("ask bot")
            await turns.say(turns.draft("ask", msg=text, **fields))
            assert await read_outcome(turns) == expected, text


@pytest.mark.parametrize("kind", ["closing", "parting", "declining"])
def test_farewells_and_refusals_need_no_answer_but_are_no_praise(kind):
    for phrase in list_phrases(kind):
        assert (is_thanks(phrase), is_grateful(phrase)) == (True, kind == "closing"), phrase


async def test_the_button_works_where_thanks_are_treated_as_questions(db):
    async with open_turns(db) as turns:
        change_rules(turns.store, keep_done_on_thanks=False)
        for word, expected in {"thanks": "waiting", "solved": "solved"}.items():
            await turns.play(f"ask bot {word}")
            assert await read_outcome(turns) == expected


async def test_a_message_that_crosses_the_confirmation_keeps_the_topic_open(db):
    async with open_turns(db) as turns:
        for kind in ("ask", "answer"):
            await turns.play("ask bot")
            assert (await store_draft(turns.store, turns.draft("solved"))).is_confirmation
            await turns.go_on(kind)
            assert await turns.store.write(bot_work.close_confirmed, turns.name) is None

        await turns.play("ask bot")
        async with one_batch(turns.store, db):
            pending = [send(turns.store, turns.draft(kind)) for kind in ("solved", "ask")]
        assert not any(one.is_confirmation for one in await asyncio.gather(*pending))
        assert await read_outcome(turns) == "waiting"
