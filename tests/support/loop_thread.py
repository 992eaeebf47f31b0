"""An event loop in a separate thread, for work that continues while the main thread blocks."""

import asyncio
import threading
from collections.abc import Coroutine, Iterator
from typing import Any

from tests.support.resource import Resource


class LoopThread(Resource):
    """Runs coroutines for other threads."""

    def __init__(self, name: str, answer_s: float) -> None:
        self._name = name
        self._answer_s = answer_s  # timeout of each call

    def wait[T](self, work: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine in the thread, and return its result."""
        return asyncio.run_coroutine_threadsafe(work, self._loop).result(self._answer_s)

    def held(self) -> Iterator[None]:
        self._loop = asyncio.new_event_loop()
        thread = threading.Thread(target=self._loop.run_forever, name=self._name)
        thread.start()
        try:
            yield
        finally:
            self._loop.call_soon_threadsafe(self._loop.stop)
            thread.join()
            self._loop.close()
