"""Daily retention, and the timed worker that runs it."""

import pytest

from tests.features.privacy.old_data import NOW_MS, fill
from tests.store.messages.uploading import upload, with_file
from tests.store.stores import TempDatabase, draft, opened, store_draft
from tests.support.dates import confirm_date
from zmqchat.config import Retention
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import purge, retention
from zmqchat.features.privacy.message_data import OLD_MESSAGES
from zmqchat.features.privacy.purge import DAY_MS
from zmqchat.features.privacy.retention import RetentionPreview
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import AddNote, Close, Reopen, Snooze
from zmqchat.store.cases.case_state import Author
from zmqchat.store.database import Store
from zmqchat.store.db import audit_log
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData, PurgeRule
from zmqchat.store.jobs import leases, restore_hold
from zmqchat.store.jobs.timed_worker import TimedJob, TimedWorker
from zmqchat.store.models import AuditTable

MONTH = Retention(conversations_days=30)
ANNA = Author("anna", "Anna")


@pytest.fixture(autouse=True)
def _small_steps(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(retention, "BATCH_ROWS", 1)
    monkeypatch.setattr(retention, "SCAN_ROWS", 1)


async def run(store: Store, periods: Retention, data: FeatureData = DATA) -> list[str]:
    """Run retention while it is due; return its audit entries."""
    while await store.read(retention.is_due, periods, NOW_MS):
        await store.write(retention.step, data, periods)
    return [one.detail for one in await store.read(audit_log.read) if one.action == "retention"]


def count(db: TempDatabase, table: str) -> int:
    return db.run(f"SELECT COUNT(*) FROM {table}")[0][0]


async def test_the_preview_stops_counting_at_its_limit(db: TempDatabase, monkeypatch) -> None:
    periods = Retention(conversations_days=1)
    async with opened(db) as store:
        db.fill(7, 7)
        for limit, is_exact, expected in (
            (7, False, (7, False)),
            (3, False, (3, True)),
            (3, True, (7, False)),
        ):
            monkeypatch.setattr(retention, "MAX_PREVIEWED", limit)
            counts = await store.read(retention.preview, periods, NOW_MS, is_exact=is_exact)
            assert (counts.conversations, counts.more_conversations) == expected


async def test_each_period_deletes_its_own_data_once_a_day(db: TempDatabase) -> None:
    await fill(db)
    periods = Retention(conversations_days=70, files_days=30, audit_days=40)
    async with opened(db, clock=lambda: NOW_MS) as store:
        assert await run(store, Retention()) == []
        expected = RetentionPreview(conversations=1, files=2, audit_entries=2)
        assert await store.read(retention.preview, periods, NOW_MS) == expected
        assert await run(store, periods) == ["deleted files 2, messages 2, audit entries 2"]
        assert [count(db, table) for table in ("message", "file", "file_chunk")] == [4, 1, 1]
        assert not await store.read(retention.is_due, periods, NOW_MS + DAY_MS - 1)
        assert await store.read(retention.is_due, periods, NOW_MS + DAY_MS)


async def test_a_question_is_spared_until_its_wait_ends(db: TempDatabase) -> None:
    now_ms = NOW_MS - 100 * DAY_MS
    async with opened(db, clock=lambda: now_ms) as store:
        for name in ("imported", "snoozed", "waits"):
            for text, agent in (("old", None), ("answer", "anna"), (name, None)):
                now_ms += 1
                await store_draft(store, draft(name, text, agent=agent))
        await store_draft(store, with_file(draft("waits", "file"), await upload(store, "waits")))
        db.run("UPDATE conversation SET imported_seq = last_seq WHERE customer = 'imported'")
        now_ms = NOW_MS
        await store.write(cases.act, "snoozed", Snooze(ANNA, NOW_MS + DAY_MS))
        await confirm_date(store)
        assert await store.read(retention.preview, MONTH, NOW_MS) == RetentionPreview(3, 0, 0)
        assert await run(store, MONTH) == [
            "deleted messages 7, waits 3; spared for waiting customers: files 1, messages 3"
        ]
        assert sorted(db.run("SELECT msg FROM message")) == [("file",), ("snoozed",), ("waits",)]
        assert await store.read(retention.preview, MONTH, NOW_MS) == RetentionPreview(0, 0, 0)
        for name in ("snoozed", "waits"):
            await store.write(cases.act, name, Close(ANNA))
        await run(store, Retention(conversations_days=31))
    assert [count(db, table) for table in ("message", "file", "file_chunk")] == [0, 0, 0]


async def test_a_spared_question_keeps_the_entries_and_topic_of_its_wait(db: TempDatabase) -> None:
    now_ms = NOW_MS - 100 * DAY_MS
    steps = [None, AddNote(ANNA, "earlier"), Close(ANNA), None, AddNote(ANNA, "approved")]
    steps += [Close(ANNA), Reopen(ANNA)]
    async with opened(db, clock=lambda: now_ms) as store:
        for name in ("imported", "snoozed", "waits"):
            for step in steps:
                now_ms += 1
                if step is None:
                    await store_draft(store, draft(name, "Where is it?"))
                else:
                    await store.write(cases.act, name, step)
        db.run("UPDATE conversation SET imported_seq = last_seq WHERE customer = 'imported'")
        await store.write(cases.act, "snoozed", Snooze(ANNA, NOW_MS + DAY_MS, "call"))
        now_ms = NOW_MS
        await confirm_date(store)
        await run(store, MONTH)
        of_case = "JOIN conversation c ON c.id = conversation_id"
        notes = db.run(f"SELECT customer, msg FROM case_entry {of_case} WHERE msg > ''")
        assert sorted(notes) == [
            ("snoozed", "approved"),
            ("snoozed", "call"),
            ("waits", "approved"),
        ]
        topics = db.run(f"SELECT customer, first_seq FROM topic {of_case}")
        assert sorted(topics) == [("snoozed", 2), ("waits", 2)]
        assert db.run("SELECT reminder FROM conversation WHERE reminder > ''") == [("call",)]
        for name in ("snoozed", "waits"):
            await store.write(cases.act, name, Close(ANNA))
        await run(store, Retention(conversations_days=31))
    assert not db.run(f"SELECT id FROM case_entry WHERE create_time < {NOW_MS}")


async def test_a_question_that_waits_again_during_a_step_is_spared(db: TempDatabase) -> None:
    def delete_scanned(transactions: Transactions, ids: list[int]) -> int:
        with transactions.write() as now_ms:
            rule = retention._without_spared(OLD_MESSAGES)
            return purge.delete_batch(transactions, now_ms, rule, NOW_MS + 1, ids)

    async with opened(db, clock=lambda: NOW_MS) as store:
        await store_draft(store, with_file(draft("u1", "file"), await upload(store, "u1")))
        await store.write(cases.act, "u1", Close(ANNA))
        ids = [row_id for (row_id,) in db.run("SELECT id FROM message")]
        await store.write(cases.act, "u1", Reopen(ANNA))
        assert await store.write(delete_scanned, ids) == 0
    assert count(db, "file") == 1


async def test_another_node_continues_with_the_current_periods(db: TempDatabase) -> None:
    await fill(db)
    async with opened(db, clock=lambda: NOW_MS) as store:
        while count(db, "message") == 6:
            await store.write(retention.step, DATA, MONTH)
    async with opened(db, "n2", clock=lambda: NOW_MS) as store:
        assert await run(store, Retention()) == ["deleted files 2, messages 1"]
    assert count(db, "message") == 5


def _with_rules(*names: str) -> FeatureData:
    """Return a feature whose rules, which run first, each delete one audit entry."""
    return FeatureData(
        purge_rules=[
            PurgeRule(name, AuditTable, lambda _, row_id=row_id: AuditTable.id == row_id)
            for row_id, name in enumerate(names, 1)
        ]
    )


async def test_a_node_with_more_features_continues_at_the_same_rule(db: TempDatabase) -> None:
    await fill(db)
    async with opened(db, clock=lambda: NOW_MS) as store:
        while count(db, "message") == 6:
            await store.write(retention.step, DATA, MONTH)
        assert await run(store, MONTH, _with_rules("drafts")) == ["deleted files 2, messages 4"]


async def test_a_node_without_the_current_rule_starts_again(db: TempDatabase) -> None:
    await fill(db)
    async with opened(db, clock=lambda: NOW_MS) as store:
        await store.write(retention.step, _with_rules("drafts"), MONTH)
        assert await run(store, MONTH) == ["deleted drafts 1, files 2, messages 4"]
    assert db.run("SELECT COUNT(*) FROM setting WHERE `key` LIKE 'retention_c%'") == [(0,)]


async def test_retention_waits_during_the_restore_hold(db: TempDatabase) -> None:
    await fill(db)
    async with opened(db, clock=lambda: NOW_MS) as store:
        await store.write(restore_hold.begin)
        assert await run(store, MONTH) == []
        assert await store.write(restore_hold.confirm, "anna")
        assert await run(store, MONTH) == ["deleted files 2, messages 4"]


async def test_job_queries_only_while_a_period_is_set_or_a_run_is_unfinished(
    db: TempDatabase,
) -> None:
    await fill(db)
    periods = Retention()
    async with opened(db, clock=lambda: NOW_MS) as store:
        job = retention.retention_job(store, DATA, lambda: periods, lambda: NOW_MS)
        assert not await job.is_due()
        periods = MONTH
        assert await job.is_due()
        await job.step()
        periods = Retention()
        assert await job.is_due()
        await run(store, periods)
        assert not await job.is_due()
    assert not await job.is_due()  # a query would fail, since the store is closed


async def test_one_node_runs_the_jobs_until_its_lease_expires(
    db: TempDatabase, caplog: pytest.LogCaptureFixture
) -> None:
    now_ms, steps = NOW_MS, []

    async def is_due() -> bool:
        return True

    async def fail() -> None:
        raise ValueError

    def worker(store: Store, name: str) -> TimedWorker:
        async def step() -> None:
            steps.append(name)

        jobs = [TimedJob("broken", is_due, fail), TimedJob("working", is_due, step)]
        return TimedWorker(store, name, jobs)

    async with opened(db, clock=lambda: now_ms) as store:
        first, second = worker(store, "n1"), worker(store, "n2")
        for one in (first, second, first, second):
            await one.poll()
        assert caplog.text.count("timed job broken failed") == 1
        now_ms += leases.LEASE_MS
        await second.poll()
    assert steps == ["n1", "n1", "n2"]
