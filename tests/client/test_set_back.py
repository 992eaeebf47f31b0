"""The client delivers each message once, although the database's clock is set back."""

import asyncio
import time
from types import SimpleNamespace

import pytest

from tests.client.reading import texts
from tests.support.client import DESK, until
from tests.support.processes import PATIENCE_S
from tests.support.wrong_clock import HOUR_S, control_clock
from tests.web.one_node import one_node
from zmqchat.client import Client, Name, backfill
from zmqchat.protocol.client_events import ResumeHeads
from zmqchat.store.db.records import Draft


@pytest.fixture
def set_lead(monkeypatch):
    return control_clock(monkeypatch)


async def store_unseen(node, user, text):
    """Store a message that the node does not publish."""
    stored = asyncio.get_running_loop().create_future()
    draft = Draft(user, user, False, user, DESK, None, text, client_id=None)
    assert node.services.store.append(draft, stored.set_result)
    await stored


async def wait_for_backfill(client):
    known = client._reconnector._backfill
    await until("the backfill has ended", lambda: known._order._is_backfill_done, lambda: known)


@pytest.mark.parametrize("name", [DESK, "new"])
@pytest.mark.parametrize(("lead_s", "away_s"), [(8 * HOUR_S, 0), (45, 100)], ids=["ahead", "past"])
async def test_first_connection_under_a_fast_clock(
    tmp_path, monkeypatch, set_lead, name, lead_s, away_s
):
    async with asyncio.timeout(PATIENCE_S), one_node(tmp_path) as node:
        set_lead(lead_s)
        async with Client.connect(node.record.url, Name(name)) as client:
            await wait_for_backfill(client)
            set_lead(0)
            await store_unseen(node, "new", "missed")
            set_lead(away_s)
            later = SimpleNamespace(
                monotonic=lambda: time.monotonic() + away_s, time_ns=time.time_ns
            )
            monkeypatch.setattr(backfill, "time", later)
            for text in ("missed", "next"):
                await client.reconnect()
                assert await texts(client, 1) == [text]
                await store_unseen(node, "new", "next")


async def test_a_passing_lead_delivers_no_history_and_nothing_twice(tmp_path, set_lead):
    async with asyncio.timeout(PATIENCE_S), one_node(tmp_path) as node:
        set_lead(-60)
        await store_unseen(node, "old", "history")
        set_lead(0)
        async with Client.connect(node.record.url, Name(DESK)) as desk:
            await wait_for_backfill(desk)
            for lead_s, user in ((HOUR_S, "old"), (0, "new"), (0, "old")):
                set_lead(lead_s)
                await store_unseen(node, user, text := f"{user} {lead_s}")
                await desk.reconnect()
                assert await texts(desk, 1) == [text]


async def test_a_database_that_falls_behind_delivers_no_history(tmp_path, monkeypatch):
    right = SimpleNamespace(monotonic=time.monotonic, time_ns=time.time_ns)
    monkeypatch.setattr(backfill, "time", right)
    set_lead = control_clock(monkeypatch)
    async with asyncio.timeout(PATIENCE_S), one_node(tmp_path) as node:
        set_lead(-60)
        await store_unseen(node, "old", "history")
        set_lead(0)
        async with Client.connect(node.record.url, Name(DESK)) as desk:
            await wait_for_backfill(desk)
            set_lead(-HOUR_S)
            await desk.reconnect()
            await desk.send("new", to="other")
            await wait_for_backfill(desk)
            assert await texts(desk, 1) == ["new"]


async def test_a_resume_from_the_future_is_incomplete(tmp_path):
    async with one_node(tmp_path) as node, Client.connect(node.record.url, Name(DESK)) as desk:
        session = await desk._reconnector.session()
        for lead_ms, is_complete in ((5000, True), (600_000, False)):
            resumed = await session.resume(ResumeHeads(desk.welcome.time + lead_ms))
            assert resumed.complete is is_complete
