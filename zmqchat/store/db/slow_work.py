"""Keeps slow work out of the threads and connections that the chat needs.

Each kind of slow work has one thread. More would finish no sooner, since they share the GIL, and
the event loop would have to compete with each of them.
"""

import threading
from collections.abc import Callable
from typing import Concatenate

from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.threads import DatabaseThreadPool, run_in_pool

# Per worker, including the running call. It is twice the default of `connections_per_address`, so
# that one program cannot fill the queue. That limit alone is no bound: proxies are exempt from it.
MAX_PENDING_CALLS = 2000


class _RunningCall(threading.local):
    abandoned: threading.Event | None = None


class _AbandonedError(Exception):
    """Ends a call whose result would be discarded."""


_running = _RunningCall()


def stop_if_abandoned() -> None:
    """End a worker's running call if its caller was cancelled. Long loops should call this."""
    if _running.abandoned is not None and _running.abandoned.is_set():
        raise _AbandonedError


class SlowWorker:
    """Runs one call at a time, in order and at low priority. A cancelled call never starts."""

    def __init__(self, name: str, threads: DatabaseThreadPool) -> None:
        self.pending_calls = 0
        self._name = name
        self._threads = threads
        self._thread = threads.add_slow_thread(name)

    async def read[**Args, Result](
        self,
        function: Callable[Concatenate[Database, Args], Result],
        *args: Args.args,
        **kwargs: Args.kwargs,
    ) -> Result:
        """Like `Store.read`, but raises `Refused` if too many calls are pending."""
        threads = self._threads
        await threads.check_link()
        return await self.compute(
            threads.run_on_slow_connection, lambda: function(threads.database, *args, **kwargs)
        )

    async def compute[**Args, Result](
        self, function: Callable[Args, Result], *args: Args.args, **kwargs: Args.kwargs
    ) -> Result:
        """Like `read`, for a function that needs no database."""
        if self.pending_calls >= MAX_PENDING_CALLS:
            raise Refused(ErrorCode.BUSY, f"{MAX_PENDING_CALLS} {self._name} are pending")
        abandoned = threading.Event()

        def run() -> Result:
            _running.abandoned = abandoned
            return function(*args, **kwargs)

        self.pending_calls += 1
        try:
            return await run_in_pool(self._thread, run)
        finally:
            abandoned.set()
            self.pending_calls -= 1
