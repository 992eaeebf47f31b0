"""Merges SQLite's search index in the background, after a withdrawal or an interrupted erasure."""

import logging
import time

from zmqchat.store.db.dialects import sqlite_index_merge
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.dialects.sqlite_checkpoints import empty_log

log = logging.getLogger(__name__)

POLL_INTERVAL_S = 30.0  # also the rest between merges, since any customer can request one
PAUSE_FACTOR = 19  # the pause is this multiple of a step's duration
MAX_PAUSE_S = 5.0  # a step's duration includes its wait for the lock


def step(database: Database) -> float:
    """Take one step of a pending merge; return the seconds to wait afterwards. Blocking."""
    started = time.monotonic()
    sqlite_index_merge.step(database)
    if sqlite_index_merge.is_pending(database):
        return min(MAX_PAUSE_S, (time.monotonic() - started) * PAUSE_FACTOR)
    if cause := empty_log(database):
        log.warning(
            "SQLite's files may keep withdrawn words until later writes replace them (%s)", cause
        )
    return POLL_INTERVAL_S
