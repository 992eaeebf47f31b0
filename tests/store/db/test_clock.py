"""A node's estimate of the database's clock, and how it notices a set-back."""

import asyncio
import time

import pytest

from tests.store.stores import draft, opened, store_draft
from zmqchat.store.db.clock import TOLERANCE_MS, StoreClock, wall_ms

NOW_MS = 2_000_000_000_000


class Server:
    """A clock that has read ``NOW_MS`` once, at the monotonic time 0."""

    def __init__(self):
        self.elapsed_ms, self.set_backs = 0, []
        self.clock = StoreClock(asyncio.get_running_loop(), monotonic_ms=lambda: self.elapsed_ms)
        self.clock.on_set_back(lambda: self.set_backs.append(self.clock.now_ms()))
        self.read(0)

    def read(self, offset_ms, request_ms=0, response_ms=0, meanwhile=lambda: None):
        def query(_):
            self.elapsed_ms += request_ms
            reading_ms = NOW_MS + self.elapsed_ms + offset_ms
            self.elapsed_ms += response_ms
            meanwhile()
            return reading_ms

        self.clock.watch(query)(None)

    @property
    def offset_ms(self):
        return self.clock.now_ms() - NOW_MS - self.elapsed_ms


@pytest.mark.parametrize(
    ("offset_ms", "request_ms", "response_ms", "estimate_ms"),
    [
        (0, 40_000, 1, 0),
        (0, 1, 40_000, 0),
        (500, 30, 2, 498),
        (-500, 30, 2, -502),
        (-5, 1, 40_000, -254),
    ],
)
async def test_slow_query_never_moves_the_clock_ahead(
    offset_ms, request_ms, response_ms, estimate_ms
):
    server = Server()
    server.read(offset_ms, request_ms, response_ms)
    assert server.offset_ms == estimate_ms


async def test_step_of_the_machine_changes_only_the_skew(monkeypatch):
    server = Server()
    server.elapsed_ms += 700
    monkeypatch.setattr(time, "time_ns", lambda: (NOW_MS + 45_700) * 10**6)
    assert (server.clock.now_ms(), server.clock.skew_ms) == (NOW_MS + 700, -45_000)


@pytest.mark.parametrize(("fall_ms", "count"), [(TOLERANCE_MS, 0), (TOLERANCE_MS + 1, 1)])
async def test_set_back_is_reported_once(fall_ms, count):
    server = Server()
    server.read(-fall_ms)
    server.read(-fall_ms)
    await asyncio.sleep(0)
    assert server.set_backs == [NOW_MS - fall_ms] * count
    assert server.clock.highest_ms == NOW_MS


@pytest.mark.parametrize(("step_ms", "count"), [(0, 0), (-60_000, 1)])
async def test_overtaken_reading_is_ignored(step_ms, count):
    server = Server()
    server.read(0, response_ms=9000, meanwhile=lambda: server.read(step_ms))
    assert server.offset_ms == step_ms
    server.read(step_ms)
    await asyncio.sleep(0)
    assert len(server.set_backs) == count


async def test_local_clock_notices_a_set_back_without_a_query():
    noticed = asyncio.Event()
    clock = StoreClock(asyncio.get_running_loop(), iter([NOW_MS, 5]).__next__)
    clock.on_set_back(noticed.set)
    assert [clock.now_ms(), clock.now_ms()] == [NOW_MS, 5]
    await asyncio.sleep(0)
    assert noticed.is_set()


async def test_every_use_of_the_time_updates_the_clock(db):
    async with opened(db) as store:
        await store.follow(1, print)
        uses = [
            store.time_ms,
            lambda: store_draft(store, draft("u1", "hello")),
            lambda: store.write(lambda transactions: transactions.now_ms()),
        ]
        for use in uses + [store.check_server] * store.is_server:  # an idle node runs the last
            store.time.highest_ms, before_ms = 0, wall_ms()
            await use()
            assert store.time.highest_ms >= before_ms
