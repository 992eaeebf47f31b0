"""Lets a command handle several objects at once, since each request mostly waits."""

import itertools
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait

OBJECTS_AT_ONCE = 16


def run_parallel[Item, Result](
    work: Callable[[Item], Result], items: Iterable[Item]
) -> Iterator[tuple[Item, Result]]:
    """Start the items in order, and yield each with its result as it ends.

    Only the caller's thread reads ``items``. An error is raised once the started ones have ended.
    """
    waiting = iter(items)
    with ThreadPoolExecutor(OBJECTS_AT_ONCE) as pool:
        running: dict[Future[Result], Item] = {}
        while True:
            for item in itertools.islice(waiting, OBJECTS_AT_ONCE - len(running)):
                running[pool.submit(work, item)] = item
            if not running:
                return
            for future in wait(running, return_when=FIRST_COMPLETED).done:
                yield running.pop(future), future.result()
