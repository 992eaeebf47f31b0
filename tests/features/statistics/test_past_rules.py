"""A new target or new opening hours change no earlier figure, however they arrive."""

import asyncio
import datetime
from unittest import mock

import pytest

from tests.settings.admin import admin_node
from tests.store.settings.targets import with_target
from tests.store.stores import TempSqlite, draft, store_draft
from zmqchat.cluster.peers import Peers
from zmqchat.config.sections.desk import AnswerTargets, DeskConfig
from zmqchat.settings.live import RULES_CHECK_JOB
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close, Give
from zmqchat.store.cases.case_state import Author
from zmqchat.store.settings import past_rules

MINUTE_MS = 60_000


async def answer_after_ten_minutes(admin, db, customer):
    await store_draft(admin.store, draft(customer, "Where is my tent?"))
    await store_draft(admin.store, draft(customer, "On its way.", agent="anna"))
    ((last,),) = db.run("SELECT MAX(id) FROM ended_wait")
    statement = f"UPDATE ended_wait SET since = ended_at - {10 * MINUTE_MS} WHERE id = {last}"
    await asyncio.to_thread(db.run, statement)


async def figures(admin):
    total = (await admin.call("/api/numbers/overview"))["total"]
    return total["withinTarget"], total["answers"], total["usualWaitMs"] // MINUTE_MS


@pytest.mark.long
async def test_new_values_apply_only_to_later_answers(tmp_path):
    db, today = TempSqlite(tmp_path), datetime.datetime.now(datetime.UTC).date()
    days_off = f"{today - datetime.timedelta(1)}..{today + datetime.timedelta(1)}"
    async with admin_node(tmp_path) as admin:
        await answer_after_ten_minutes(admin, db, "u1")
        assert await figures(admin) == (0, 1, 10)
        await admin.change("desk/-", {"targets.chat_s": 900})
        assert await figures(admin) == (0, 1, 10)
        await answer_after_ten_minutes(admin, db, "u2")
        assert await figures(admin) == (1, 2, 10)

    desk = DeskConfig(targets=AnswerTargets(chat_s=60))
    async with admin_node(tmp_path, desk=desk) as admin:
        assert await figures(admin) == (1, 2, 10)
        await answer_after_ten_minutes(admin, db, "u3")
        assert await figures(admin) == (1, 3, 10)

        hours = {f"hours.{day}": "0:00-24:00" for day in ("weekdays", "sat", "sun")}
        await admin.change("support/-", hours | {"hours.closed": [days_off]})
        assert await figures(admin) == (1, 3, 10)
        for customer in "u4", "u5", "u6", "u7":
            await answer_after_ten_minutes(admin, db, customer)
        assert await figures(admin) == (5, 7, 0)
        await admin.change("support/-", {"hours.closed": []})
        assert await figures(admin) == (5, 7, 0)


async def test_an_ended_wait_keeps_the_target_of_its_team(tmp_path):
    db, anna = TempSqlite(tmp_path), Author("anna", "Anna")
    async with admin_node(tmp_path) as admin:
        await admin.change("team/slow", {"name": "Slow", "targets.chat_s": 900})
        await admin.change("routing/-", {"default_team": "slow"})
        await answer_after_ten_minutes(admin, db, "u1")
        await store_draft(admin.store, draft("u2", "Where is my tent?"))
        statement = f"UPDATE conversation SET waiting_since = waiting_since - {10 * MINUTE_MS}"
        await asyncio.to_thread(db.run, statement)
        await admin.store.write(cases.act, "u2", Close(anna))

        async def verdicts():
            total = (await admin.call("/api/numbers/overview"))["total"]
            return total["withinTarget"], total["missedTarget"]

        assert await verdicts() == (1, 0)
        await admin.store.write(cases.act, "u1", Give(anna, team="", seen="anna"))
        assert await verdicts() == (1, 0)
        await admin.change("team/slow", {"targets.chat_s": 60})
        assert await verdicts() == (1, 0)
        await answer_after_ten_minutes(admin, db, "u3")
        assert await verdicts() == (1, 1)


async def test_one_node_ends_the_values_of_a_node_that_has_left(tmp_path):
    db = TempSqlite(tmp_path)
    async with admin_node(tmp_path, desk=DeskConfig(targets=AnswerTargets(chat_s=60))) as admin:

        async def rows_after_check():
            await admin.node.jobs.run(RULES_CHECK_JOB)
            return len(db.run("SELECT id FROM past_rules"))

        await answer_after_ten_minutes(admin, db, "u1")
        await admin.store.write(past_rules.record, with_target(900))
        with mock.patch.object(Peers, "running", [admin.node.record.number - 1]):
            assert await rows_after_check() == 3  # the node with the lowest number decides
        assert [await rows_after_check(), await rows_after_check()] == [4, 4]
        await answer_after_ten_minutes(admin, db, "u2")
        assert await figures(admin) == (0, 2, 10)
