"""Decides how long the writer pauses after a commit, so that more writes share the next one.

Each commit has a high fixed cost, which a busy node saves at the price of a little latency.
"""

import math
from collections.abc import Sequence
from typing import Final

from zmqchat.store.db.queue import Job, LoginJob, MessageJob

BUSY_JOBS: Final = 32  # a batch of this size indicates a burst
BUSY_COMMIT_DELAY_S: Final = 0.003  # in a burst, before a batch that is smaller than the last one
COMMIT_INTERVAL_S: Final = 0.005  # under steady load, commits start at least this far apart
STEADY_GAP_S: Final = 2 * COMMIT_INTERVAL_S  # commits that start closer indicate steady load


class CommitPacer:
    """Compares each batch with the previous one. All times are from a monotonic clock."""

    def __init__(self) -> None:
        self._started = -math.inf
        self._author = ""
        self._conversation = ""

    def pause_s(self, jobs: Sequence[Job], queued: int, started: float, now: float) -> float:
        """Record a committed batch, and return the pause. ``queued`` jobs are already waiting."""
        is_steady = started - self._started < STEADY_GAP_S
        self._started = started
        has_other_sender = self._update_sender(jobs)
        if len(jobs) >= BUSY_JOBS:
            return BUSY_COMMIT_DELAY_S if queued < len(jobs) else 0.0
        if is_steady and has_other_sender and queued < BUSY_JOBS:
            return max(0.0, started + COMMIT_INTERVAL_S - now)
        return 0.0

    def _update_sender(self, jobs: Sequence[Job]) -> bool:
        """Record a batch's last sender; return whether it is independent of the previous one.

        A program that awaits each acknowledgement has nothing to share, and nor do two sides that
        answer each other. A pause would only slow them down.
        """
        for job in reversed(jobs):
            if isinstance(job, MessageJob):
                author, conversation = job.draft.author, job.draft.conversation
            elif isinstance(job, LoginJob):
                author = conversation = job.user
            else:
                continue
            is_independent = author != self._author and conversation != self._conversation
            self._author, self._conversation = author, conversation
            return is_independent
        return False
