"""Lets a command handle several objects at once, since each request mostly waits."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from typing import TypeVar

OBJECTS_AT_ONCE = 16

_Item = TypeVar("_Item")
_Result = TypeVar("_Result")


def run_parallel(
    work: Callable[[_Item], _Result], items: Iterable[_Item]
) -> Iterator[tuple[_Item, _Result]]:
    """Start the items in order, and yield each with its result as it ends.

    Only the caller's thread reads ``items``. An error is raised once the started ones have ended.
    """
    waiting = iter(items)
    with ThreadPoolExecutor(OBJECTS_AT_ONCE) as pool:
        running: dict[Future[_Result], _Item] = {}
        while True:
            for item in itertools.islice(waiting, OBJECTS_AT_ONCE - len(running)):
                running[pool.submit(work, item)] = item
            if not running:
                return
            for future in wait(running, return_when=FIRST_COMPLETED).done:
                yield running.pop(future), future.result()
