"""The targets and opening hours of earlier times, on each kind of database."""

import asyncio
import datetime
from unittest import mock

import pytest

from tests.store.settings.targets import with_target
from tests.store.stores import draft, opened, store_draft
from tests.support.client import DESK
from zmqchat.config import Auth, Config
from zmqchat.config.sections.sites import Site
from zmqchat.config.sections.support import Hours, Support
from zmqchat.config.targets import DeadlineRules
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.store.settings import past_rules

HOUR_MS = 3_600_000
MONDAY_MS = int(datetime.datetime(2026, 3, 2, tzinfo=datetime.UTC).timestamp()) * 1000
DEFAULTS = DeadlineRules(Config(nodes=[]))


async def record(store, at_ms, config):
    with mock.patch.object(store.transactions, "_clock", return_value=at_ms):
        await store.write(past_rules.record, config)


async def targets_at(store, *times):
    rules_at = await store.read(past_rules.read, DEFAULTS)
    return [rules_at(ms).deadline("u1", 0, team=None) // 1000 for ms in times]


async def end_wait(store, db, at_ms):
    await store_draft(store, draft("u1", "Where is my tent?"))
    await store_draft(store, draft("u1", "On its way.", agent="anna"))
    db.run(f"UPDATE ended_wait SET since = {at_ms}, ended_at = {at_ms}")


async def test_each_time_has_its_values_also_after_a_restore(db, tmp_path):
    times, expected = (500, 1500, 2000, 2001, 3001), [60, 60, 60, 900, 60]
    async with opened(db) as store:
        assert await targets_at(store, 500) == [120]
        await end_wait(store, db, 500)  # before the upgrade
        for at_ms, chat_s in (1000, 60), (2000, 900), (3000, 60):
            await record(store, at_ms, with_target(chat_s))
        assert await targets_at(store, *times) == expected
    backup.save(db.url, tmp_path / "chat.backup")
    db.run("DELETE FROM past_rules")
    backup.restore(db.url, DATA, tmp_path / "chat.backup", desk=DESK)
    async with opened(db) as store:
        assert await targets_at(store, *times) == expected


async def test_an_imported_history_keeps_the_values_at_its_import(db):
    async with opened(db) as store:
        await record(store, 1000, with_target(120))
        await end_wait(store, db, 1500)  # the owner's trial
        await record(store, 2000, with_target(300))
        await end_wait(store, db, 500)
        await record(store, 3000, with_target(900))
        assert await targets_at(store, 500, 1500, 2500, 3500) == [300, 120, 300, 900]


async def test_nodes_record_a_change_once(db):
    async with opened(db) as first, opened(db, "n2") as second:
        for chat_s, rows in (60, 2), (900, 3), (900, 3):
            config = with_target(chat_s)
            await asyncio.gather(*(one.write(past_rules.record, config) for one in (first, second)))
            assert db.run("SELECT COUNT(*) FROM past_rules") == [(rows,)]


@pytest.mark.parametrize("customer", ["shop:ann", "v-email-0123456789abcdef"])
async def test_removed_days_off_and_sites_still_apply_to_their_time(db, customer):
    site = Site("shop", hours=Hours("Europe/Berlin", "9:00-17:00", closed=["03-03"]))
    support = Support(hours=Hours(closed=["2026-03-02"]))
    before = Config(nodes=[], support=support, auth=Auth(sites=[site]))
    async with opened(db) as store:
        await record(store, 1000, before)
        await record(store, 2000, Config(nodes=[]))
        rules_at = await store.read(past_rules.read, DEFAULTS)
    assert rules_at(1500).inputs == DeadlineRules(before).inputs
    # Eight open hours from Monday: until Wednesday at 17:00 in Berlin.
    assert (
        rules_at(1500).deadline(customer, MONDAY_MS, team=None) == MONDAY_MS + (48 + 16) * HOUR_MS
    )
    assert rules_at(2500).inputs == DEFAULTS.inputs
