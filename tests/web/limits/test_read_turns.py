"""Agents' reads take turns, the newest first, and nothing else waits for them."""

import asyncio

import aiohttp
import pytest

from tests.support.accounts import address_for, ask, data_of
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from tests.web.world import world
from zmqchat.web.limits import read_turns
from zmqchat.web.limits.read_turns import AT_ONCE, ReadTurns


@pytest.fixture(autouse=True)
def no_time_limits(monkeypatch):
    monkeypatch.setattr(read_turns, "MAX_TURN_S", 2 * PATIENCE_S)
    monkeypatch.setattr(read_turns, "MAX_WAIT_S", 2 * PATIENCE_S)


def take_all(turns):
    taken = [turns.request() for _ in range(AT_ONCE)]
    assert all(turn.result() for turn in taken)
    return taken


async def test_the_newest_read_gets_the_next_turn():
    turns = ReadTurns()
    running = take_all(turns)
    older, newer, left, cancelled = (turns.request() for _ in range(4))
    turns.end(left)
    cancelled.cancel()
    assert (left.result(), newer.done()) == (False, False)

    turns.end(running[0])
    turns.end(running[0])
    assert (newer.result(), older.done()) == (True, False)
    turns.end(newer)
    assert older.result()


@pytest.mark.parametrize("limit", ["MAX_TURN_S", "MAX_WAIT_S"])
async def test_slow_reads_block_others_only_for_a_while(monkeypatch, limit):
    monkeypatch.setattr(read_turns, limit, 0)
    turns = ReadTurns()
    take_all(turns)
    turn = turns.request()
    assert not turn.done()
    assert await asyncio.wait_for(turn, PATIENCE_S)


@pytest.mark.cluster
async def test_a_waiting_read_is_dropped_if_its_client_leaves(tmp_path, monkeypatch):
    async with world(tmp_path) as here, aiohttp.ClientSession() as session:
        turns, anna, url = here.node.services.limiter.read_turns, here["anna"], here.url
        running, requested, request = take_all(turns), [], turns.request

        def record():
            requested.append(request())
            return requested[-1]

        monkeypatch.setattr(turns, "request", record)
        staying = asyncio.ensure_future(ask(f"{url}/api/conversations", anna))
        await until("the first read", lambda: requested, lambda: requested)
        leaving = asyncio.ensure_future(session.get(f"{url}/api/team", headers=anna.headers))
        await until("the second read", lambda: len(requested) == 2, lambda: requested)
        leaving.cancel()
        assert await asyncio.wait_for(requested[1], PATIENCE_S) is False

        assert await address_for(url, anna)
        data_of(await ask(f"{url}/api/team", anna, {"away": True}, **{"X-XSRF-Token": anna.xsrf}))
        data_of(await ask(f"{url}/chatMsg/getHistoryChat/{here['ann'].user}", here["ann"]))
        assert (await ask(f"{url}/api/team", here["ann"])).code == 403
        assert not staying.done()

        turns.end(running[0])
        data_of(await staying)
        data_of(await ask(f"{url}/api/labels", anna))  # needs the same turn
        labels = {"route": "/api/team", "status": "4xx"}
        registry = here.node.services.registry
        assert registry.get_sample_value("zmqchat_http_request_seconds_count", labels) == 2


@pytest.mark.cluster
async def test_shared_and_slow_reads_hold_no_turn(tmp_path, monkeypatch):
    async with world(tmp_path) as here:
        services, waiting, released = here.node.services, [], asyncio.Event()

        def hold(owner, name):
            read = getattr(owner, name)

            async def read_later(*arguments, **options):
                waiting.append(name)
                await released.wait()
                return await read(*arguments, **options)

            monkeypatch.setattr(owner, name, read_later)

        hold(services.chat.availability, "list_agents")
        hold(services.chat.presence, "online_for")
        hold(services.store.searches, "read")
        running = take_all(services.limiter.read_turns)
        services.limiter.read_turns.end(running[0])
        paths = ("/api/team", "/api/online", "/api/search?q=tent")
        responses = asyncio.gather(*(ask(here.url + path, here["anna"]) for path in paths))
        await until("all reads", lambda: len(waiting) == len(paths), lambda: waiting)
        data_of(await ask(f"{here.url}/api/labels", here["anna"]))
        released.set()
        assert [one.code for one in await responses] == [200] * len(paths)
