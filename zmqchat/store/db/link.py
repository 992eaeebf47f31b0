"""The state of a node's link to its database server."""

import math
import time


class DatabaseLink:
    """Updated by the database threads; times are those of `time.monotonic`.

    A lock timeout or a cancelled query is a response: a busy server is still reachable.
    """

    def __init__(self) -> None:
        self.responded_at = time.monotonic()
        self.failed_at = -math.inf  # when a connection was last refused, lost or timed out
        self.error = ""  # the cause of that failure
        self.fails_fast = False  # if set, calls fail at once instead of waiting for a timeout

    def record_response(self) -> None:
        self.responded_at = time.monotonic()

    def record_failure(self, error: str) -> None:
        self.failed_at, self.error = time.monotonic(), error
