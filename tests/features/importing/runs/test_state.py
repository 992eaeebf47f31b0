"""The lease and the stored state of a run."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from msgspec.structs import replace

from tests.features.privacy.copies import TEXT, erase, places, run_retention
from tests.store.stores import draft, opened, store_draft
from zmqchat.config import Retention
from zmqchat.config.sections.data import Masking
from zmqchat.features.importing.runs import state
from zmqchat.features.importing.runs.state import RunState
from zmqchat.features.importing.sources.request import ImportRequest
from zmqchat.store.db.transactions import open_database

REQUEST = ImportRequest("archive")


@pytest.fixture
def transactions(db):
    with open_database(db.url, masking=Masking()) as opened_database:
        yield opened_database


def latest(transactions):
    with transactions.write() as now_ms:
        return state.read(transactions.database, now_ms)


def test_one_of_several_concurrent_runs_starts(transactions):
    with ThreadPoolExecutor(4) as pool:
        attempts = [pool.submit(state.begin, transactions, REQUEST, "root") for _ in range(4)]
    errors = [str(one.exception()) for one in attempts if one.exception()]
    assert errors == ["another import (archive) is running as a command"] * 3
    with pytest.raises(state.ImportRunning):
        state.clear(transactions)


def test_a_frozen_run_is_replaced_and_cannot_disturb_the_next(db, transactions):
    frozen = state.begin(transactions, REQUEST, "root")
    db.run("UPDATE import_run SET process = '999999999 another machine'")
    assert latest(transactions).state is RunState.RUNNING
    db.run("UPDATE import_run SET renewed_at = 0")
    assert latest(transactions).state is RunState.INTERRUPTED
    assert state.renew(transactions, frozen)

    db.run("UPDATE import_run SET renewed_at = 0")
    following = state.begin(transactions, REQUEST, "root")
    assert not state.renew(transactions, frozen)
    state.finish(transactions, replace(frozen, state=RunState.STOPPED), "root")
    state.abandon(transactions, frozen)
    assert latest(transactions) == following


@pytest.mark.parametrize("removal", ["erasure", "retention"])
async def test_secrets_are_not_stored_and_the_error_is_removed(db, removal):
    request = ImportRequest("chatwoot", url=f"https://chat.example/?token={TEXT}", token=TEXT)
    async with opened(db) as store:
        await store_draft(store, draft("ann", "hello"))
        run = await store.write(state.begin, request, "root")
        await store.write(state.finish, replace(run, state=RunState.FAILED, error=TEXT), "root")
        assert places(db, TEXT) == {"import_run.details"}
        if removal == "erasure":
            erase(db, "ann")
        else:
            db.run("UPDATE import_run SET renewed_at = 0")
            await run_retention(store, Retention(conversations_days=30))
        assert not places(db, TEXT)


def test_a_lease_from_the_future_lasts_for_one_more_period(db, transactions):
    state.begin(transactions, REQUEST, "root")
    db.run("UPDATE import_run SET renewed_at = renewed_at + 7200000")
    with pytest.raises(state.ImportRunning):
        state.begin(transactions, REQUEST, "root")
    with transactions.write() as now_ms:
        later = state.read(transactions.database, now_ms + state.RUN_LEASE_MS + 1)
    assert later.state is RunState.INTERRUPTED
