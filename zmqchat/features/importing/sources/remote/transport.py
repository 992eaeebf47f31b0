"""Blocking GET requests through the address check, with retries and waits for rate limits."""

import asyncio
import time
from collections.abc import Callable, Coroutine, Mapping
from http import HTTPStatus
from typing import Any

from zmqchat.config import OutgoingProxy
from zmqchat.outbound.http import CheckedHttpClient, HttpFailure, HttpResponse

TIMEOUT_S = 120.0
RETRY_DELAYS_S = (1.0, 4.0, 15.0)
RATE_LIMIT_DELAYS_S = (1.0, 5.0, 15.0, *[60.0] * 15)  # or longer, if the response asks for it
MAX_DELAY_S = 600.0
TICK_S = 1.0


class RetryingTransport:
    """Runs its own event loop. ``on_tick`` is called while it waits, and may raise to stop."""

    def __init__(self, proxy: OutgoingProxy) -> None:
        self.on_tick: Callable[[], None] = lambda: None
        self._runner = asyncio.Runner(loop_factory=asyncio.new_event_loop)
        self._public = CheckedHttpClient(internal=False, proxy=proxy)
        self._internal = CheckedHttpClient(internal=True, proxy=proxy)

    def get(
        self, url: str, headers: Mapping[str, str], max_bytes: int, *, internal: bool, retry: bool
    ) -> HttpResponse:
        """Return the last attempt's response, or raise its `HttpFailure`."""
        client = self._internal if internal else self._public
        after_error = iter(RETRY_DELAYS_S if retry else ())
        after_limit = iter(RATE_LIMIT_DELAYS_S)
        while True:
            try:
                response = self._run(
                    client.fetch(url, headers=headers, max_bytes=max_bytes, timeout_s=TIMEOUT_S)
                )
            except HttpFailure as failure:
                if failure.is_not_public or (delay_s := next(after_error, None)) is None:
                    raise
            else:
                is_limit = response.status == HTTPStatus.TOO_MANY_REQUESTS
                delay_s = next(after_limit if is_limit and retry else after_error, None)
                if delay_s is None or not is_temporary(response.status):
                    return response
                delay_s = max(delay_s, requested_delay_s(response, time.time()))
            self._run(asyncio.sleep(delay_s))

    def close(self) -> None:
        for client in (self._public, self._internal):
            self._runner.get_loop().run_until_complete(client.close())
        self._runner.close()

    def _run[T](self, work: Coroutine[Any, Any, T]) -> T:
        loop = self._runner.get_loop()
        task = loop.create_task(work)
        while not task.done():
            self.on_tick()
            loop.run_until_complete(asyncio.wait([task], timeout=TICK_S))
        return task.result()


def is_temporary(status: int) -> bool:
    retried = (HTTPStatus.REQUEST_TIMEOUT, HTTPStatus.TOO_MANY_REQUESTS)
    return status in retried or status >= HTTPStatus.INTERNAL_SERVER_ERROR


def requested_delay_s(response: HttpResponse, now_s: float) -> float:
    """Read Retry-After, or the Unix time at which Intercom's rate limit is reset."""
    reset = response.headers.get("x-ratelimit-reset", "")
    until_reset_s = float(reset) - now_s if reset.isdecimal() else 0
    return max(0, min(response.retry_after_s or until_reset_s, MAX_DELAY_S))
