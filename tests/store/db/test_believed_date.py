"""The believed date, in simulated time."""

import random

import pytest

from tests.store.stores import TempDatabase, TempSqlite, draft, opened, store_draft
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


def test_a_step_of_five_days_is_believed_and_a_larger_one_is_not():
    assert BelievedDate(0).at_clock(5 * DAY) == BelievedDate(5 * DAY)
    assert BelievedDate(0).at_clock(5 * DAY + 1) == BelievedDate(0, (DoubtedJump(5 * DAY + 1),))
    assert BelievedDate(DAY).at_clock(5) == BelievedDate(5)


def test_a_small_step_is_believed_while_a_jump_is_doubted():
    doubted = BelievedDate(0).at_clock(30 * DAY)
    assert doubted.at_clock(35 * DAY).at_clock(40 * DAY) == BelievedDate(10 * DAY, doubted.jumps)


def test_the_weekends_that_release_0_11_doubted_are_believed():
    stored = BelievedDate.decode(f"[0,[[{3 * DAY},{DAY}]]]")
    assert stored.at_clock(4 * DAY) == BelievedDate(4 * DAY)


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
            error_ms, running_ms = rng.randrange(6 * DAY, 4000 * DAY), rng.randrange(DAY)
            believed = believed.at_clock(real_ms + error_ms).after_running(running_ms)
            real_ms += running_ms
            assert believed.at_clock(real_ms + error_ms).date_ms <= real_ms
        real_ms += rng.choice((0, DAY, 30 * DAY))  # an outage
        believed = believed.at_clock(real_ms).after_running(WAIT_MS)
        real_ms += WAIT_MS
        assert believed.at_clock(real_ms) == BelievedDate(real_ms)


async def test_a_boot_with_a_wrong_date_deletes_nothing_before_any_job_has_run(db):
    machine = Machine()
    async with machine.open(db) as store:
        await store_draft(store, draft("u1", "today", agent="anna"))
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
        await store_draft(store, draft("u1", "old", agent="anna"))
        machine.clock_ms += 30 * DAY
        nodes = machine.boot(store), machine.boot(store)
        await machine.run(68, *nodes)
        assert await count_after_retention(db, store) == 1
        expiry_ms = await store.read(believed_date.predict_ms, machine.clock_ms, START + 7 * DAY)
        assert expiry_ms == machine.clock_ms + 4 * HOUR
        await machine.run(4, *nodes)
        assert await count_after_retention(db, store) == 0


@pytest.mark.parametrize("hours", [1, 4, 10])
@pytest.mark.parametrize("working_days", [5, 6])
def test_an_office_computer_never_doubts_its_clock(hours, working_days):
    holidays = (7, 88, 91)  # day 0 is a Monday; the last two are around Easter
    believed = BelievedDate(0)
    for day in range(365):
        if day % 7 < working_days and day not in holidays:
            believed = believed.at_clock(day * DAY)
            assert believed == BelievedDate(day * DAY)
            believed = believed.after_running(hours * HOUR)


@pytest.mark.long
async def test_an_office_computer_erases_in_time_and_its_doubt_after_a_holiday_ends(tmp_path):
    db = TempSqlite(tmp_path)
    machine = Machine()
    doubted_days = []
    counts = {}
    async with machine.open(db) as store:
        for day in (day for day in range(40) if day % 7 < 5 and not 14 <= day < 28):
            machine.clock_ms = START + day * DAY
            await machine.run(9, machine.boot(store), step_hours=9)
            if day in (0, 11):
                await store_draft(store, draft("u1", "personal data", agent="anna"))
            counts[day] = await count_after_retention(db, store)
            if await store.read(believed_date.describe_doubt, machine.clock_ms):
                doubted_days.append(day)
    assert doubted_days == [28, 29, 30, 31, 32, 35, 36]  # the eighth day completes 72 hours
    assert [counts[day] for day in (4, 8, 32, 36)] == [1, 0, 1, 0]


async def test_confirming_covers_only_the_date_that_the_admin_saw(db):
    machine = Machine()
    async with machine.open(db) as store:
        await store.write(believe)
        await store_draft(store, draft("u1", "old", agent="anna"))
        machine.clock_ms = START + 1000 * DAY
        assert not await store.write(believed_date.confirm, "ada", START + 30 * DAY)
        machine.clock_ms = START + 30 * DAY
        assert not await store.write(believed_date.confirm, "ada", START + 27 * DAY)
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
        await store_draft(store, draft("u1", "old", agent="anna"))
        machine.clock_ms += 30 * DAY
        await store.write(restore_hold.begin)
        await store.write(restore_hold.confirm, "ada")
        assert await count_after_retention(db, store) == 0
