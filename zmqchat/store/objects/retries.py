"""Lets a long command outlast a busy provider.

The library's own retries stay short: they ignore Ctrl-C, and also wait for a wrong address.
"""

import logging
import random
import time
from collections.abc import Callable

from zmqchat import backoff
from zmqchat.store.objects.failures import BucketBusyError, BucketUnreachableError

log = logging.getLogger(__name__)

PATIENCE_S = 180.0
FIRST_PAUSE_S = 0.5
MAX_PAUSE_S = 15.0


class BucketRetries:
    """Repeats each blocking request for up to ``patience_s``. Threads may share it."""

    def __init__(self, patience_s: float) -> None:
        self._patience_s = patience_s
        self._has_succeeded = False
        self._has_given_up = False  # the remaining requests of the command must not wait again

    def run[Result](self, request: Callable[[], Result]) -> Result:
        deadline: float | None = None
        retries = 0
        while True:
            try:
                result = request()
            except (BucketBusyError, BucketUnreachableError) as error:
                if isinstance(error, BucketUnreachableError) and not self._has_succeeded:
                    raise
                if deadline is None:  # from now: a transfer may itself outlast the patience
                    deadline = time.monotonic() + self._patience_s
                if self._has_given_up or time.monotonic() >= deadline:
                    self._has_given_up = True
                    raise
                if not retries:
                    log.warning("%s; will retry for up to %d s", error, self._patience_s)
                pause_s = backoff.exponential(retries, FIRST_PAUSE_S, MAX_PAUSE_S)
                time.sleep(random.SystemRandom().uniform(pause_s / 2, pause_s))
                retries += 1
            else:
                self._has_succeeded = True
                self._has_given_up = False
                return result
