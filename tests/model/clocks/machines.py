"""Simulated clocks for nodes that share the test's process and an SQLite file.

Each node has a wall clock, and reads the database's time from one of its members, as with a
server. The event loop keeps the real time, so that a simulated minute causes no network timeout.
"""

import asyncio
import contextvars
import dataclasses
import functools
import threading
import time

import pytest

from zmqchat.store import database
from zmqchat.store.db.clock import StoreClock
from zmqchat.store.db.dialects.sqlite_sql import SqliteStatements
from zmqchat.store.jobs.date_keeper import DateKeeper


@dataclasses.dataclass
class Machine:
    """The machine of a node, or that of all clients."""

    lead_s: int = 0
    member: int = 0  # of the database


current_machine = contextvars.ContextVar[Machine]("machine")


class Clocks:
    """The true time, and the leads of the database's two members. Create it in the event loop."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.member_leads_s = [0, 0]
        self._skipped_ns = 0
        self._real_ns, self._real_monotonic_ns = time.time_ns, time.monotonic_ns
        monkeypatch.setattr(asyncio.get_running_loop(), "time", time.monotonic)
        monkeypatch.setattr(time, "time_ns", self._wall_ns)
        monkeypatch.setattr(time, "time", lambda: self._wall_ns() / 1e9)
        monkeypatch.setattr(time, "monotonic_ns", self._monotonic_ns)
        monkeypatch.setattr(time, "monotonic", lambda: self._monotonic_ns() / 1e9)
        monkeypatch.setattr(DateKeeper.__init__, "__defaults__", (time.monotonic,))
        monkeypatch.setattr(SqliteStatements, "now_ms", lambda *_: self._database_ms())
        monkeypatch.setattr(database, "StoreClock", lambda loop, _: StoreClock(loop))
        start = threading.Thread.start

        def start_on_this_machine(thread: threading.Thread) -> None:
            thread.run = functools.partial(contextvars.copy_context().run, thread.run)
            start(thread)

        monkeypatch.setattr(threading.Thread, "start", start_on_this_machine)

    def skip(self, seconds: int) -> None:
        self._skipped_ns += seconds * 10**9

    def true_ms(self) -> int:
        return (self._real_ns() + self._skipped_ns) // 10**6

    def _monotonic_ns(self) -> int:
        return self._real_monotonic_ns() + self._skipped_ns

    def _wall_ns(self) -> int:
        return self._real_ns() + self._skipped_ns + current_machine.get(Machine()).lead_s * 10**9

    def _database_ms(self) -> int:
        return self.true_ms() + self.member_leads_s[current_machine.get(Machine()).member] * 1000
