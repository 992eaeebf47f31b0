"""Skips the time in which a node inside the test's process only waits for its timers."""

import asyncio
import selectors
import time

import pytest

from zmqchat.store.db import threads


class HurriedTime(selectors.DefaultSelector):
    """The selector of an event loop that moves all clocks, while `skip` is running."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__()
        self._skipped_ns = 0
        self._is_skipping = False
        self._database_calls = 0
        for name in ("monotonic", "time"):
            read_ns = self._shifted(getattr(time, f"{name}_ns"))
            monkeypatch.setattr(time, f"{name}_ns", read_ns)
            monkeypatch.setattr(time, name, lambda read_ns=read_ns: read_ns() / 1e9)
        run_in_pool = threads.run_in_pool

        async def run_counted(pool, work):
            self._database_calls += 1
            try:
                return await run_in_pool(pool, work)
            finally:
                self._database_calls -= 1

        monkeypatch.setattr(threads, "run_in_pool", run_counted)

    def _shifted(self, read_ns):
        return lambda: read_ns() + self._skipped_ns

    def select(self, timeout=None):
        if not (self._is_skipping and timeout) or self._database_calls:
            return super().select(timeout)
        if not (events := super().select(0)):
            self._skipped_ns += round(timeout * 1e9)
        return events

    async def skip(self, seconds: float) -> None:
        self._is_skipping = True
        try:
            await asyncio.sleep(seconds)
        finally:
            self._is_skipping = False
