"""Slow requests wait for their own worker, and are dropped when the client leaves."""

import asyncio
import contextlib
import threading

import aiohttp
import pytest

from tests.support.accounts import ask, data_of
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from tests.support.slow_work import occupied, wait_for_calls
from tests.web.world import world
from zmqchat.features.statistics import facts

pytestmark = pytest.mark.cluster

YEAR = "/api/numbers/overview?from=2025-01-01&to=2025-12-31"


@contextlib.asynccontextmanager
async def requested(here, path):
    """Send an admin's request, and disconnect after the block."""
    async with aiohttp.ClientSession(headers=here["root"].headers) as session:
        request = asyncio.ensure_future(session.get(here.url + path))
        yield
        assert request.cancel()
        await asyncio.wait([request])


async def test_waiting_requests_leave_the_desk_alone_and_are_dropped(tmp_path):
    async with world(tmp_path) as here:
        store = here.node.services.store
        for worker, path in (
            (store.reports, YEAR),
            (store.reports, "/api/numbers"),
            (store.reports, "/api/numbers/groups"),
            (store.reports, "/api/numbers/conversations"),
            (store.reports, "/api/ratings"),
            (store.searches, "/api/search?q=tent"),
            (store.exports, f"/api/customers/{here['ann'].user}/erasure"),
            (store.exports, f"/api/conversations/{here['ann'].user}/transcript"),
        ):
            async with occupied(worker):
                async with requested(here, path):
                    await wait_for_calls(worker, 2)
                    data_of(await ask(f"{here.url}/api/conversations", here["anna"]))
                await wait_for_calls(worker, 1)


async def test_150_transcripts_at_once_all_arrive(tmp_path):
    async with world(tmp_path) as here:
        data_of(await ask(f"{here.url}/api/messages", here["ann"], body={"msg": "A tent, please"}))
        exports = here.node.services.store.exports
        url = f"{here.url}/api/conversations/{here['ann'].user}/transcript"

        async def download():
            async with aiohttp.request("GET", url, headers=here["root"].headers) as response:
                return await response.text()

        downloads = []
        async with occupied(exports):
            for _ in range(10):  # a node limits the connections that are being opened
                downloads += [asyncio.create_task(download()) for _ in range(15)]
                await wait_for_calls(exports, 1 + len(downloads))
        for transcript in await asyncio.gather(*downloads):
            assert "A tent, please" in transcript


async def test_a_running_report_delays_no_search_and_ends_early(tmp_path, monkeypatch):
    queries = []
    released = threading.Event()
    to_facts = facts._to_facts

    def pause_after_query(*args):
        queries.append(args)
        released.wait(2 * PATIENCE_S)
        return to_facts(*args)

    monkeypatch.setattr(facts, "_to_facts", pause_after_query)
    async with world(tmp_path) as here:
        reports = here.node.services.store.reports
        async with requested(here, YEAR):
            await until("the first query", lambda: bool(queries), str)
            data_of(await ask(f"{here.url}/api/search?q=tent", here["anna"]))
        await wait_for_calls(reports, 0)
        released.set()
        assert await reports.compute(len, queries) == 1
