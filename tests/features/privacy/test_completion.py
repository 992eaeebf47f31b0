"""A deletion is reported as done only when it is complete, and desks are notified of it."""

import pytest

from tests.chat.sessions.team_shop import receive
from tests.chat.two_nodes import two_nodes
from tests.settings.admin import admin_node
from tests.store.messages.uploading import upload, with_file
from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.support.accounts import error_of
from tests.support.client import DESK
from tests.support.processes import PATIENCE_S
from tests.web.one_node import one_node
from zmqchat.chat.lists import counts
from zmqchat.config import Retention
from zmqchat.errors import StoreUnavailable
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import customer_requests, privacy
from zmqchat.features.privacy.purge import DAY_MS
from zmqchat.protocol.client_events import FollowLists, Key, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.messages import files
from zmqchat.store.models import FileTable

CONFIRM = {"confirm": "erase"}
PATH = "/api/customers/u1/erasure"


@pytest.fixture(autouse=True)
def _requests_wait_for_the_erasure(monkeypatch):
    monkeypatch.setattr(customer_requests, "ERASURE_WAIT_S", PATIENCE_S)


async def test_failed_erasure_is_reported_and_can_be_repeated(tmp_path, monkeypatch):
    def fail(*_, **__):
        raise StoreUnavailable("gone")

    async with admin_node(tmp_path) as admin:
        await store_draft(admin.store, draft("u1", "secret"))
        with monkeypatch.context() as outage:
            outage.setattr(privacy, "erase", fail)
            assert error_of(await admin.ask(PATH, CONFIRM)) == (503, "unavailable")
        assert (await admin.call(PATH, CONFIRM))["done"]
        assert not await admin.stored_messages("u1")


async def test_erasure_is_not_done_if_the_person_has_arrived_meanwhile(tmp_path, monkeypatch):
    erase_address, request = privacy.erase_address, CONFIRM | {"email": "ann@example.com"}

    def arrive_and_erase(transactions, *args, **kwargs):
        accounts.add_user(transactions, "u1", role=Role.CUSTOMER, password=None)
        return erase_address(transactions, *args, **kwargs)

    async with admin_node(tmp_path) as admin:
        with monkeypatch.context() as race:
            race.setattr(privacy, "erase_address", arrive_and_erase)
            assert not (await admin.call(PATH, request))["done"]
        assert (await admin.call(PATH, request))["done"]
        assert await admin.store.read(accounts.find, "u1") is None


async def test_erased_customer_leaves_the_waiting_count(tmp_path, monkeypatch):
    monkeypatch.setattr(counts, "RECOUNT_S", 0)
    async with two_nodes(tmp_path) as (here, there, _):
        await store_draft(here.store, draft("u1", "question"))
        desk = await there.enter(DESK)
        there.on_event(desk.session, FollowLists(counts=frozenset({"waiting"})))
        await receive(desk, Key.LISTS)
        await here.store.write(privacy.erase, DATA, "u1", desk=DESK)
        await there.revocation.recheck.run_once()
        events = await receive(desk, Key.LISTS, 2)
        assert [count for event in events for *_, count in event["counts"]["groups"]] == [1, 0]


async def test_retention_finishes_the_deletion_of_a_large_file(tmp_path, monkeypatch):
    def discard_as_on_a_server(database, where):
        """SQLite would delete the file at once, and leave nothing to finish."""
        ids = [row.id for row in FileTable.select().where(where).bind(database)]
        return len(files._discard_large(database, ids)) + delete_batch(database, where)

    delete_batch = files._delete_batch
    monkeypatch.setattr(files, "_delete_batch", discard_as_on_a_server)
    db = TempSqlite(tmp_path)
    async with opened(db, clock=lambda: 1000 * DAY_MS) as store:
        file = await upload(store, "u1", chunks=2)
        await store_draft(store, with_file(draft("u1", "file"), file))
        await store_draft(store, draft("u1", "thanks", agent="anna"))
    assert db.run("SELECT COUNT(*) FROM file_chunk") == [(2,)]
    async with one_node(tmp_path, database=db.url, retention=Retention(files_days=30)) as node:
        await node.jobs.run("retention")
    assert db.run("SELECT COUNT(*) FROM file_chunk") == [(0,)]
