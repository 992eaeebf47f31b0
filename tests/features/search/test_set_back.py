"""Indexing after a fast clock was corrected."""

import asyncio
import contextlib
from unittest import mock

import pytest

from tests.features.search.searching import add_customer, search_of, texts
from tests.store.stores import opened
from zmqchat.features.search import indexer, word_index, word_repair
from zmqchat.features.search.data import DATA
from zmqchat.store.db import key_values
from zmqchat.store.db.clock import wall_ms
from zmqchat.store.jobs import stored_times

YEAR_MS = 365 * 86_400_000


class Clock:
    """The real time plus a lead."""

    def __init__(self, lead_ms=0):
        self.lead_ms = lead_ms

    def __call__(self):
        return wall_ms() + self.lead_ms


@pytest.fixture(autouse=True)
def _small_batches_and_no_waits(monkeypatch):
    monkeypatch.setattr(indexer, "BATCH_CONVERSATIONS", 2)
    monkeypatch.setattr(indexer, "COLLECT_S", 0)
    monkeypatch.setattr(indexer, "POLL_INTERVAL_S", 3600)
    monkeypatch.setattr(word_index, "BATCH_ROWS", 2)
    monkeypatch.setattr(word_repair, "CHECKSUM_INTERVAL_S", 0)


async def catch_up(store):
    async with asyncio.timeout(60):
        for _ in range(2):  # a run may only adopt the stored progress
            while await search_of(store).index_batch() < indexer.POLL_INTERVAL_S:
                pass


async def repair(store):
    for declared in DATA.stored_times:
        await store.write(stored_times.repair, declared)


async def add(store, *names):
    for name in names:
        await add_customer(store, name, name)


def indexed_names(db):
    return "".join(word for (word,) in db.run("SELECT word FROM user_word ORDER BY word"))


def stored(db, key):
    return int(db.run(f"SELECT value FROM setting WHERE `key` = '{key}'")[0][0])


@pytest.mark.parametrize("lead_ms", [45_000, 3 * YEAR_MS])
@pytest.mark.parametrize("restarts", [False, True])
async def test_indexing_follows_a_correction(db, lead_ms, restarts):
    clock = Clock(lead_ms)
    async with contextlib.AsyncExitStack() as stack:
        store = await stack.enter_async_context(opened(db, clock=clock))
        await add(store, *"abc")
        await catch_up(store)
        await add(store, "d")
        clock.lead_ms = 0
        if restarts:
            await stack.aclose()
            store = await stack.enter_async_context(opened(db, clock=clock))
            await repair(store)
        for names in ("efg", "hij"):
            await add(store, *names)
            await catch_up(store)
        assert indexed_names(db) == "abcdefghij"
        assert db.run("SELECT COUNT(*) FROM search_text") == [(10,)]
        await repair(store)
        await add(store, "k")
        assert len(await texts(store, "hello")) == 11
        await catch_up(store)
        for key in (key_values.SEARCH_SINCE, key_values.USER_WORDS_SINCE):
            assert 0 < stored(db, key) <= clock()


@pytest.mark.parametrize(
    ("change", "names"),
    [
        ("DELETE FROM setting WHERE `key` = 'words_checked'", "abcde"),
        ("UPDATE setting SET value = '99999999999999' WHERE `key` = 'user_words_since'", "abcde"),
        ("SELECT 1", ""),
    ],
)
async def test_rows_that_were_passed_over_are_checked_only_with_a_reason(db, change, names):
    async with opened(db) as store:
        await add(store, *"abcde")
        await catch_up(store)
    db.run("DELETE FROM user_word")
    db.run("UPDATE user SET changed_at = 1")
    db.run(change)
    async with opened(db) as store:
        await repair(store)
        await search_of(store).index_batch()  # the next start must resume the check
    async with opened(db) as store:
        await catch_up(store)
    assert indexed_names(db) == names
    assert stored(db, key_values.WORDS_CHECKED)


async def test_a_right_clock_needs_checksums_only_at_the_start(db):
    async with opened(db) as store:
        await add(store, *"abc")
        db.run("UPDATE user SET changed_at = 1")
        await catch_up(store)
        sources = search_of(store).indexer._word_repair._future_rows
        for source in sources:
            source._select = mock.Mock(return_value=[])
        await catch_up(store)
        assert not any(source._select.called for source in sources)


async def test_rows_from_the_future_are_read_again_only_after_a_change(db):
    clock = Clock()
    async with opened(db, clock=clock) as store:
        await catch_up(store)
        clock.lead_ms = YEAR_MS
        await add(store, *"abcde")
        clock.lead_ms = 0
        await catch_up(store)
        assert indexed_names(db) == "abcde"
        with mock.patch.object(word_index.WordIndexer, "check") as check:
            await catch_up(store)
        check.assert_not_called()
        db.run("UPDATE user SET display_name = 'z', changed_at = changed_at + 1 WHERE name = 'a'")
        await add(store, "f")
        await catch_up(store)
        assert indexed_names(db) == "bcdefz"
        assert stored(db, key_values.USER_WORDS_SINCE) <= wall_ms()
