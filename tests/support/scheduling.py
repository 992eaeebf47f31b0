"""Asks Linux to schedule the tests for throughput instead of latency.

Dozens of processes share a few cores. By default each message between them preempts its sender,
and a node's thread that waits for the GIL or a database lock wakes up thousands of times a second
while the holder is not even running.
"""

import contextlib
import ctypes
import os
import sys

TIMER_SLACK_NS = 1_000_000
_PR_SET_TIMERSLACK = 29  # prctl(2)


def prefer_throughput() -> None:
    """Apply to this thread, and to all threads and processes that it starts later."""
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(_PR_SET_TIMERSLACK, TIMER_SLACK_NS, 0, 0, 0)
        with contextlib.suppress(OSError):  # some sandboxes forbid it
            os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
