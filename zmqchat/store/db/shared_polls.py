"""Lets the polls that start together share one visit to a thread, and one statement.

Each poll first runs as if its prepared queries had no rows. One statement then checks that for all
polls. An idle node thus needs nothing more; a poll that has rows runs again by itself.
"""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Collection
from typing import Any

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import assuming_no_rows

type Poll = Callable[[Database], Any]


class SharedPolls:
    """Collects the polls of two iterations of the event loop; ``read`` is `Store.read`."""

    def __init__(self, read: Callable[..., Awaitable[dict[Poll, Any]]]) -> None:
        self._read = read
        self._waiting: list[tuple[Poll, asyncio.Future[dict[Poll, Any]]]] = []
        self._visits: set[asyncio.Task[None]] = set()

    def try_together(self, poll: Poll) -> asyncio.Future[dict[Poll, Any]]:
        """Return the results by poll. If this one is missing, the caller must run it."""
        loop = asyncio.get_running_loop()
        if not self._waiting:
            visit = loop.create_task(self._visit())
            self._visits.add(visit)
            visit.add_done_callback(self._visits.discard)
        future = loop.create_future()
        self._waiting.append((poll, future))
        return future

    async def _visit(self) -> None:
        await asyncio.sleep(0)  # for the polls in tasks that a job has just started
        waiting, self._waiting = self._waiting, []
        results = {}
        try:
            if len(waiting) > 1:
                # One broken poll must not fail the others. Alone, each gets its own error.
                with contextlib.suppress(Exception):
                    results = await self._read(_read_empty, dict.fromkeys(p for p, _ in waiting))
        finally:
            for _, future in waiting:
                if not future.done():
                    future.set_result(results)


def _read_empty(database: Database, polls: Collection[Poll]) -> dict[Poll, Any]:
    """Return the results of the polls whose prepared queries have no rows."""
    results, checks = {}, []
    for poll in polls:
        with assuming_no_rows() as statements:
            results[poll] = poll(database)
            checks += [(sql, values, poll) for sql, values in statements]
    if checks:
        checks.sort(key=lambda check: check[0])  # SQLite keeps compiled statements by their text
        terms = ",".join(f"EXISTS({sql}) AS c{n}" for n, (sql, *_) in enumerate(checks))
        parameters = [value for _, values, _ in checks for value in values]
        (row,) = database.execute_sql(f"SELECT {terms}", parameters).fetchall()
        for has_rows, (*_, poll) in zip(row, checks, strict=True):
            if has_rows:
                results.pop(poll, None)
    return results
