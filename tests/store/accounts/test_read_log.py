"""Read log entries: repeats, long texts, erased customers and expiry."""

from tests.features.search.searching import add_customer
from tests.store.outbound.queued_events import clock
from tests.store.stores import draft, opened, store_draft
from tests.support.dates import believe, confirm_date
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.features.privacy.purge import DAY_MS
from zmqchat.features.privacy.read_log_expiry import read_log_expiry_job
from zmqchat.store.accounts import read_log
from zmqchat.store.accounts.read_log import DEDUP_WINDOW_MS, ReadAccess, ReadKind
from zmqchat.store.db.transactions import open_database


async def logged(store):
    return await store.read(read_log.list_entries, before=None, agent=None, limit=10)


async def test_repeats_are_merged_and_old_entries_expire(db):
    now_ms, now = clock()
    access = ReadAccess("anna", ReadKind.SEARCHED, detail="海" * 300)
    async with opened(db, clock=now_ms) as store:
        for elapsed_ms in (0, DEDUP_WINDOW_MS - 1, 1):
            now[0] += elapsed_ms
            await store.write(read_log.record, access)
        newer, _ = await logged(store)
        job = read_log_expiry_job(store, lambda: 1, now_ms)
        now[0] += DAY_MS
        await store.write(believe, now[0] - 6 * DAY_MS)
        await job.step()
        assert len(await logged(store)) == 2
        await confirm_date(store)
        assert await job.is_due()
        await job.step()
        assert not await job.is_due()
        assert await logged(store) == [newer]


async def test_erased_customer_is_not_logged(db):
    async with opened(db) as store:
        await store_draft(store, draft("u1", "hello"))
        with open_database(db.url) as transactions:
            privacy.erase(transactions, DATA, "u1", desk="super_admin")
        await store.write(read_log.record, ReadAccess("anna", ReadKind.OPENED, "u1"))
        assert await logged(store) == []


async def test_erasure_clears_partly_typed_searches(db):
    async with opened(db) as store:
        await add_customer(store, "u1", "Tom Meier", email="t.meier@example.com")
        for text in ("to", "tom mei", "T.Meier@ex", "tomato"):
            await store.write(read_log.record, ReadAccess("anna", ReadKind.SEARCHED, detail=text))
        with open_database(db.url) as transactions:
            privacy.erase(transactions, DATA, "u1", desk="super_admin")
        assert [entry.detail for entry in await logged(store)] == ["tomato", None, None, "to"]
