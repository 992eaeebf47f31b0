"""The believed date, in simulated time."""

from __future__ import annotations

import random

import pytest

from tests.store.stores import TempDatabase, draft, opened, store_draft
from tests.support.dates import believe
from zmqchat.config import Retention
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import retention
from zmqchat.store.database import Store
from zmqchat.store.db import audit_log, believed_date, key_values
from zmqchat.store.db.believed_date import MAX_JUMPS, WAIT_MS, BelievedDate, DoubtedJump
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.date_keeper import DateKeeper

HOUR = 3600 * 1000
DAY = 24 * HOUR
START = 1_800_000_000_000
WEEK = Retention(conversations_days=7)


class Machine:
    """A clock that may jump, and a monotonic one that only running advances."""

    def __init__(self) -> None:
        self.clock_ms = START
        self.running_ms = 0

    def open(self, db: TempDatabase):
        return opened(db, clock=lambda: self.clock_ms)

    def boot(self, store: Store) -> DateKeeper:
        return DateKeeper(store, lambda: self.running_ms / 1000)

    async def run(self, hours: int, *keepers: DateKeeper, step_hours: int = 4) -> None:
        for step in range(hours // step_hours + 1):
            self.clock_ms += step_hours * HOUR if step else 0
            self.running_ms += step_hours * HOUR if step else 0
            for keeper in keepers:
                await keeper.update()


async def count_after_retention(db: TempDatabase, store: Store, periods: Retention = WEEK) -> int:
    while await store.read(retention.is_due, periods, await store.time_ms()):
        await store.write(retention.step, DATA, periods)
    return db.run("SELECT COUNT(*) FROM message")[0][0]


def test_a_step_of_two_days_is_believed_and_a_larger_one_is_not():
    assert BelievedDate(0).at_clock(2 * DAY) == BelievedDate(2 * DAY)
    assert BelievedDate(0).at_clock(2 * DAY + 1) == BelievedDate(0, (DoubtedJump(2 * DAY + 1),))
    assert BelievedDate(DAY).at_clock(5) == BelievedDate(5)


def test_each_jump_has_its_own_wait_and_a_correction_removes_the_newest():
    both = BelievedDate(0).at_clock(30 * DAY).after_running(2 * DAY).at_clock(1032 * DAY)
    assert both.after_running(DAY) == BelievedDate(33 * DAY, (DoubtedJump(1000 * DAY, 2 * DAY),))
    assert both.at_clock(32 * DAY) == BelievedDate(2 * DAY, (DoubtedJump(30 * DAY, DAY),))


def test_a_full_list_fits_its_column_and_a_further_jump_waits_for_a_place():
    believed, size_ms = BelievedDate(START), 900 * 365 * DAY
    for number in range(1, MAX_JUMPS + 2):
        believed = believed.after_running(1).at_clock(START + number * size_ms)
    assert len(believed.jumps) == MAX_JUMPS
    assert len(believed.encode()) <= 255
    believed = believed.after_running(WAIT_MS).at_clock(START + (MAX_JUMPS + 1) * size_ms)
    assert [jump.wait_ms for jump in believed.jumps] == [WAIT_MS]


@pytest.mark.parametrize("seed", range(10))
def test_a_clock_that_is_wrong_for_under_three_days_is_never_believed(seed):
    rng, real_ms, believed = random.Random(seed), START, BelievedDate(START)
    for _ in range(50):
        for _ in range(rng.randrange(3)):  # wrong boots
            error_ms, running_ms = rng.randrange(5 * DAY, 4000 * DAY), rng.randrange(DAY)
            believed = believed.at_clock(real_ms + error_ms).after_running(running_ms)
            real_ms += running_ms
            assert believed.at_clock(real_ms + error_ms).date_ms <= real_ms + 2 * DAY
        real_ms += rng.choice((0, DAY, 30 * DAY))  # an outage
        believed = believed.at_clock(real_ms).after_running(WAIT_MS)
        real_ms += WAIT_MS
        assert believed.at_clock(real_ms) == BelievedDate(real_ms)


async def test_a_boot_with_a_wrong_date_deletes_nothing_before_any_job_has_run(db):
    machine = Machine()
    async with machine.open(db) as store:
        await store_draft(store, draft("u1", "today"))
        assert await count_after_retention(db, store) == 1
        db.run("DELETE FROM setting WHERE `key` = 'believed_date'")  # as release 0.10 leaves it
        for _ in range(2):
            machine.clock_ms += 1000 * DAY
            assert await count_after_retention(db, store) == 1
        assert (await store.read(retention.preview, WEEK, machine.clock_ms)).conversations == 0


async def test_a_run_without_periods_is_not_the_first_date(db):
    machine = Machine()
    async with machine.open(db) as store:
        run = '{"started_ms":5,"periods":[0,0,0]}'
        await store.write(
            lambda one: key_values.set_default(one.database, key_values.RETENTION_PROGRESS, run)
        )
        assert await store.read(believed_date.read, START) == BelievedDate(START)


async def test_after_a_months_outage_two_nodes_count_three_days_once(db):
    machine = Machine()
    async with machine.open(db) as store:
        await machine.run(0, machine.boot(store))
        await store_draft(store, draft("u1", "old"))
        machine.clock_ms += 30 * DAY
        nodes = machine.boot(store), machine.boot(store)
        await machine.run(68, *nodes)
        assert await count_after_retention(db, store) == 1
        expiry_ms = await store.read(believed_date.predict_ms, machine.clock_ms, START + 7 * DAY)
        assert expiry_ms == machine.clock_ms + 4 * HOUR
        await machine.run(4, *nodes)
        assert await count_after_retention(db, store) == 0


async def test_data_expires_on_a_server_that_runs_only_in_office_hours(db):
    machine = Machine()
    async with machine.open(db) as store:
        for day in range(56):
            machine.clock_ms = START + day * DAY
            if day % 7 < 5:
                await machine.run(8, machine.boot(store), step_hours=8)
                lag_ms = machine.clock_ms - await store.write(believed_date.now_ms)
                assert 0 <= lag_ms < 14 * DAY
            if day == 0:
                await store_draft(store, draft("u1", "old"))
        assert await count_after_retention(db, store, Retention(conversations_days=40)) == 0


async def test_confirming_covers_only_the_date_that_the_admin_saw(db):
    machine = Machine()
    async with machine.open(db) as store:
        await store.write(believe)
        await store_draft(store, draft("u1", "old"))
        machine.clock_ms = START + 1000 * DAY
        assert not await store.write(believed_date.confirm, "ada", START + 30 * DAY)
        machine.clock_ms = START + 30 * DAY
        assert await count_after_retention(db, store) == 1
        for _ in range(2):
            assert await store.write(believed_date.confirm, "ada", START + 30 * DAY)
        (entry,) = await store.read(audit_log.read)
        assert (entry.action, entry.actor) == ("date_confirmed", "ada")
        assert await count_after_retention(db, store) == 0


async def test_confirming_the_restore_of_an_old_backup_confirms_the_date(db):
    machine = Machine()
    async with machine.open(db) as store:
        await store.write(believe)
        await store_draft(store, draft("u1", "old"))
        machine.clock_ms += 30 * DAY
        await store.write(restore_hold.begin)
        await store.write(restore_hold.confirm, "ada")
        assert await count_after_retention(db, store) == 0
