"""When a topic is a person's, and what a bot can then no longer do."""

import asyncio
import time

import pytest

from tests.store.cases.turns import DAY_MS, open_turns
from tests.store.db.old_rows import run_migration
from tests.store.stores import one_batch, send
from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.messages import earlier_texts

# Stories that the stored history tells in full.
PERSONS = [
    "ask person",
    "ask bot bot_wait",
    "ask bot_give",
    "ask answer",
    "answer",
    "ask schedule send",
    "ask take",
    "ask take give_back",
    "ask snooze",
    "ask person snooze wake",
    "ask bot done reopen",
    "ask bot wait",
    "ask give",
    "ask give_team",
    f"ask answer +{9 * DAY_MS}",
    f"ask answer done +{DAY_MS - 3} ask",
    f"ask bot done answer +{DAY_MS - 2} ask",
    f"ask answer done ask +{9 * DAY_MS}",
]
BOTS = [
    "ask",
    "ask bot",
    "ask assign",
    "ask note",
    "ask template",
    "ask urgent",
    "ask bot_take",
    "ask bot_snooze",
    "ask bot_give_team",
    "ask bot_give_other_bot",
    "ask bot_done bot_reopen",
    "ask person done ask",
    "ask bot_wait done ask",
    "ask take done ask",
    f"ask answer done +{DAY_MS - 2} ask",
    f"ask answer +{DAY_MS} done ask",
]
MORE_PERSONS = ["reply", "ask bot reply", "ask share", "ask bot urgent", "ask answer give_bot"]


async def test_only_a_person_ends_the_wait_in_a_persons_topic(db):
    async with open_turns(db) as turns:
        for story in (*PERSONS, *MORE_PERSONS, *BOTS, "ask give_bot"):
            is_persons = story in PERSONS or story in MORE_PERSONS
            assert ((await turns.play(story)).for_person is True) == is_persons, story
            asked = await turns.go_on("ask")
            case = await turns.go_on("bot")
            assert turns.stored.message.interim == is_persons, story
            assert (case == asked) if is_persons else (case.waiting_since is None), story
            assert (await turns.go_on("answer")).waiting_since is None, story
            assert (await turns.go_on("done")).for_person is not True, story


async def test_a_bot_cannot_put_a_persons_customer_aside(db):
    async with open_turns(db) as turns:
        for story in ("ask person", "ask bot_wait", "ask answer ask", "ask snooze"):
            before = await turns.play(story)
            for act in ("take", "give_bot", "snooze", "done", "spam", "block", "guarded_wait"):
                with pytest.raises(Refused, match="this topic is a person's") as refused:
                    await turns.go_on(f"bot_{act}")
                assert refused.value.code is ErrorCode.FORBIDDEN
            assert await turns.go_on("") == before, story
        for act in ("take", "snooze"):
            with pytest.raises(Refused, match="this topic is a person's"):
                await turns.play(f"ask answer bot_{act}")
        assert (await turns.go_on("bot_done")).status == "done"


async def test_a_handover_continues_the_wait_and_frees_the_case(db):
    async with open_turns(db) as turns:
        for story in ("bot_take", "bot", "give_bot", "bot_snooze", "bot_done"):
            since = (await turns.play("ask")).waiting_since
            case = await turns.go_on(f"{story} bot_wait")
            assert (case.waiting_since, case.assignee, case.for_person) == (since, None, True), (
                story
            )
            assert (await turns.entries())[-1].reason == "handover"
        with pytest.raises(Refused, match="this topic is done"):
            await turns.play("ask done bot_guarded_wait")


async def test_a_bot_is_not_left_as_the_assignee_of_a_persons_topic(db):
    async with open_turns(db) as turns:
        for story, assignee in {"person": None, "snooze": None, "answer": "anna"}.items():
            assert (await turns.play(f"ask give_bot {story}")).assignee == assignee, story


async def test_a_bots_scheduled_message_follows_the_turn_at_its_delivery(db):
    async with open_turns(db) as turns:
        for story, is_interim, is_waiting in (
            ("ask bot_schedule", False, False),
            ("ask bot_schedule ask", False, True),
            ("ask ask bot_schedule:1", True, True),
            ("ask bot_schedule take", True, True),
            ("ask person bot_schedule", True, True),
        ):
            case, message = await turns.play(f"{story} send"), turns.stored.message
            assert (message.interim, bool(case.waiting_since)) == (is_interim, is_waiting), story
            assert message.automatic


async def test_the_turn_changes_within_a_batch(db):
    async with open_turns(db) as turns:
        for kinds in (("person", "bot"), ("answer", "ask", "bot")):
            await turns.play("ask")
            async with one_batch(turns.store, db):
                pending = [send(turns.store, turns.draft(kind)) for kind in kinds]
            assert (await asyncio.gather(*pending))[-1].message.interim
            assert (await turns.go_on("")).waiting_since


async def test_older_nodes_can_edit_buttons_and_store_a_request(db):
    async with open_turns(db) as turns:
        await turns.play("ask")
        await turns.say(turns.draft("bot", msg="Size?\n\n• S", button_count=1))
        db.run("UPDATE message SET version = 1")
        edited = await turns.store.read(earlier_texts.get_message, turns.name, 2)
        assert edited.to_message().buttons == ()

        await turns.go_on("person")
        db.run("UPDATE conversation SET is_for_person = 0")
        assert (await turns.go_on("bot")).waiting_since
        db.run("UPDATE conversation SET waiting_since = NULL")
        assert not (await turns.go_on("ask bot")).waiting_since


async def test_an_answer_on_an_older_node_stops_a_bot_for_a_day(db):
    async with open_turns(db) as turns:
        for wait_ms, is_refused in ((0, True), (DAY_MS, False)):
            await turns.play(f"ask answer done +{wait_ms} ask")
            db.run("UPDATE conversation SET is_for_person = 0, person_answered_at = 0")
            outcome = await send(turns.store, turns.draft("bot", seen_seq=3))
            assert isinstance(outcome, Refused) == is_refused


async def test_the_migration_finds_the_persons_topics(unmigrated_db):
    db, stories = unmigrated_db, {}
    async with open_turns(db, time.time_ns() // 1_000_000 - 99 * DAY_MS) as turns:
        for story in (*PERSONS, *BOTS):
            await turns.play(story)
            stories[story] = turns.name
        turns.now_ms = time.time_ns() // 1_000_000
        await turns.play("ask answer done")
        for column in ("is_for_person", "person_answered_at", "bot", "bot_until"):
            db.run(f"ALTER TABLE conversation DROP COLUMN {column}")
        run_migration(db.url, "0088_turns")
        migrated = db.run("SELECT * FROM conversation ORDER BY id")
        run_migration(db.url, "0088_turns")
        assert db.run("SELECT * FROM conversation ORDER BY id") == migrated

        assert (await turns.go_on("ask")).for_person is True
        found = []
        for story, turns.name in stories.items():
            found += [story] if (await turns.go_on("")).for_person is True else []
        assert found == PERSONS
