"""A poll's window leaves out no time, whatever fails or jumps."""

from types import SimpleNamespace

import pytest

from zmqchat.chat import poll_position


@pytest.fixture
def clock(monkeypatch):
    clock = SimpleNamespace(seconds=0, database_ms=50_000)
    monkeypatch.setattr(poll_position, "time", SimpleNamespace(monotonic=lambda: clock.seconds))
    return clock


@pytest.fixture
def position(clock):
    async def read_time_ms():
        return clock.database_ms + clock.seconds * 1000

    clock.on_set_back = lambda callback: setattr(clock, "notify", callback)
    return poll_position.PollPosition(SimpleNamespace(time_ms=read_time_ms, time=clock), 100)


async def test_only_a_finished_poll_moves_the_position(clock, position):
    position.finish(await position.begin())
    for clock.seconds in (5, 10):
        window = await position.begin()
        assert window.since_ms == 49_900
    position.finish(window)
    assert (await position.begin()).since_ms == 59_900


async def test_window_starts_at_a_skipped_poll_or_the_given_time(clock, position):
    position.finish(await position.begin())
    clock.seconds = 10
    position.skip()
    clock.seconds = 30
    assert (await position.begin()).since_ms == 59_900
    assert (await position.begin(70_000)).since_ms == 69_900


@pytest.mark.parametrize(("jump_ms", "since_ms"), [(20_000, 49_900), (-20_000, 29_900)])
async def test_window_covers_a_clock_jump(clock, position, jump_ms, since_ms):
    position.finish(await position.begin())
    clock.seconds = 5
    clock.database_ms += jump_ms
    assert (await position.begin()).since_ms == since_ms


async def test_window_covers_a_set_back_that_ended_before_it(clock, position):
    window = await position.begin()
    clock.set_back_to_ms = 20_000
    clock.notify()
    position.finish(window)
    window = await position.begin()
    assert window.since_ms == 19_900
    position.finish(window)
    assert (await position.begin()).since_ms == 49_900
