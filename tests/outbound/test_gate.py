"""Which attempts the gate lets through, with a controlled clock."""

import asyncio
import contextlib
from types import SimpleNamespace

from zmqchat.outbound import gate as gate_module
from zmqchat.outbound.gate import MAX_PAUSE_S, Gate, Priority


class Attempts:
    """Named attempts that stay inside a gate until they are ended."""

    def __init__(self):
        self.now_s = 0.0
        self.gate = Gate(2)
        self.inside = {}
        self.tasks = []

    async def start(self, names, priority=Priority.NORMAL):
        self.tasks += [asyncio.create_task(self._attempt(name, priority)) for name in names]
        return await self.settle()

    async def _attempt(self, name, priority):
        async with self.gate.enter(priority):
            self.inside[name] = asyncio.Event()
            await self.inside[name].wait()

    async def end(self, names, report):
        for name in names:
            report()
            self.inside.pop(name).set()
        return await self.settle()

    async def settle(self, after_s=0):
        """Return the names of the attempts in progress."""
        self.now_s += after_s
        self.gate._wake()  # instead of its timer
        for _ in range(20):
            await asyncio.sleep(0)
        return "".join(self.inside)


@contextlib.asynccontextmanager
async def controlled(monkeypatch):
    attempts = Attempts()
    monkeypatch.setattr(gate_module, "time", SimpleNamespace(monotonic=lambda: attempts.now_s))
    try:
        yield attempts
    finally:
        for task in attempts.tasks:
            task.cancel()
        await asyncio.gather(*attempts.tasks, return_exceptions=True)


async def test_one_item_probes_with_growing_pauses_and_the_others_follow(monkeypatch):
    async with controlled(monkeypatch) as attempts:
        gate = attempts.gate
        assert await attempts.start("abcdefg") == "ab"
        assert await attempts.end("ab", gate.receiver_failed) == ""
        assert await attempts.settle(after_s=0.49) == ""
        assert await attempts.settle(after_s=0.52) == "c"
        assert await attempts.end("c", gate.receiver_failed) == ""
        assert await attempts.settle(after_s=0.99) == ""
        assert await attempts.settle(after_s=1.02) == "d"
        assert await attempts.end("d", gate.recover) == "ef"
        assert gate.recoveries == 1


async def test_pauses_have_jitter_and_a_limit(monkeypatch):
    async with controlled(monkeypatch) as attempts:
        pauses = set()
        for _ in range(30):
            attempts.gate.receiver_failed()
            pauses.add(attempts.gate._paused_until - attempts.now_s)
            attempts.now_s += MAX_PAUSE_S
        assert len(pauses) == 30
        assert MAX_PAUSE_S / 2 <= max(pauses) <= MAX_PAUSE_S


async def test_an_item_that_keeps_failing_holds_up_others_only_once(monkeypatch):
    async with controlled(monkeypatch) as attempts:
        gate = attempts.gate
        gate.item_failed("bad")
        assert await attempts.start("abcd") == ""
        assert await attempts.settle(after_s=1) == "a"
        assert await attempts.end("a", gate.recover) == "bc"
        assert await attempts.end("b", lambda: gate.item_failed("bad")) == "cd"


async def test_a_new_item_waits_a_second_at_most_behind_failing_ones(monkeypatch):
    async with controlled(monkeypatch) as attempts:
        for item in range(30):
            attempts.now_s += MAX_PAUSE_S
            attempts.gate.item_failed(item)
        await attempts.start("abc", Priority.RETRY)
        assert await attempts.start("x") == ""
        assert await attempts.settle(after_s=1.01) == "x"


async def test_a_person_skips_the_pause_and_an_alert_skips_the_line(monkeypatch):
    async with controlled(monkeypatch) as attempts:
        attempts.gate.receiver_failed()
        await attempts.start("ab")
        assert await attempts.start("x", Priority.ALERT) == ""
        assert await attempts.start("123", Priority.INTERACTIVE) == "12"
        assert await attempts.end("12", attempts.gate.recover) == "3x"


async def test_a_cancelled_item_frees_its_place(monkeypatch):
    async with controlled(monkeypatch) as attempts:
        await attempts.start("abcd")
        attempts.tasks[2].cancel()
        assert await attempts.end("a", attempts.gate.recover) == "bd"


async def test_a_recently_failed_item_stays_known_when_many_have_failed(monkeypatch):
    monkeypatch.setattr(gate_module, "MAX_FAILED_ITEMS", 2)
    async with controlled(monkeypatch) as attempts:
        for item in ("oldest", "bad", "newest"):
            attempts.gate.item_failed(item)
        attempts.now_s += MAX_PAUSE_S
        attempts.gate.recover()
        attempts.gate.item_failed("bad")
        assert await attempts.start("ab") == "ab"
