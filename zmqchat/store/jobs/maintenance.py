"""Periodic tasks that run on every node: deleting unused data, and clock sync."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable

from zmqchat.config import Config
from zmqchat.store.accounts import devices, pictures
from zmqchat.store.database import Store
from zmqchat.store.messages import files
from zmqchat.tasks import PeriodicTask

log = logging.getLogger(__name__)

CLOCK_SYNC_INTERVAL_S = 60.0  # system clocks drift by a few milliseconds in this time
UPLOAD_CLEANUP_INTERVAL_S = 600.0
DEVICE_CLEANUP_INTERVAL_S = 60.0
PICTURE_CLEANUP_INTERVAL_S = 3600.0

MAX_CLOCK_SKEW_MS = 1000  # a clock difference above this is reported
MAX_UNDERESTIMATE_MS = 250  # limits how far a slow query can skew the measured offset


def describe_skew(behind_ms: int) -> str:
    """Describe a clock's offset from the database's clock.

    >>> describe_skew(2500), describe_skew(-60_000)
    ("2.5 s behind the database's clock", "60.0 s ahead of the database's clock")
    """
    direction = "behind" if behind_ms > 0 else "ahead of"
    return f"{abs(behind_ms) / 1000:.1f} s {direction} the database's clock"


def wall_ms() -> int:
    return time.time_ns() // 1_000_000


class StoreClock:
    """The database's clock, measured periodically, so that reading the time needs no query.

    Clients receive a timestamp and later ask any node for the changes since that time. Changes are
    timestamped by the database, so the client's timestamp must come from the same clock.
    """

    def __init__(self, store: Store, wall_ms: Callable[[], int] = wall_ms) -> None:
        self.sync_task = PeriodicTask(
            "read the database's clock", self.measure, lambda: CLOCK_SYNC_INTERVAL_S
        )
        self._store = store
        self._wall_ms = wall_ms
        self.ahead_ms = 0  # how far the database clock is ahead of the system clock
        self._is_skewed = False

    def now_ms(self) -> int:
        return self._wall_ms() + self.ahead_ms

    async def measure(self) -> None:
        """Measure the offset from the database clock.

        If `StoreUnavailable` is raised, the previous offset stays in use.
        """
        started_ms = self._wall_ms()
        database_ms = await self._store.time_ms()
        # The database read its clock at an unknown point during the query, so a sample only bounds
        # the offset. Prefer a low estimate, because a timestamp that is too late makes clients miss
        # messages.
        min_ms, max_ms = database_ms - self._wall_ms(), database_ms - started_ms
        if self.ahead_ms < min_ms:
            self.ahead_ms = min_ms
        elif self.ahead_ms > max_ms:
            self.ahead_ms = max(min_ms, max_ms - MAX_UNDERESTIMATE_MS)
        was_skewed, self._is_skewed = self._is_skewed, abs(self.ahead_ms) > MAX_CLOCK_SKEW_MS
        if self._is_skewed and not was_skewed:
            log.warning("the system clock is %s: check NTP", describe_skew(self.ahead_ms))
        elif was_skewed and not self._is_skewed:
            log.info("the system clock is back in sync with the database clock")


def maintenance_tasks(store: Store, file_config: Config) -> tuple[PeriodicTask, ...]:
    """Return the tasks that delete unused data."""

    async def delete_uploads() -> None:
        if deleted := await store.write(files.delete_unsent):
            log.info("deleted %d unattached uploads", deleted)

    async def delete_pictures() -> None:
        logos = [site.look.logo for site in file_config.auth.sites]
        await store.write(pictures.delete_unused, logos)

    upload_cleanup = PeriodicTask(
        "delete unattached uploads", delete_uploads, lambda: UPLOAD_CLEANUP_INTERVAL_S
    )
    upload_cleanup.run_soon()
    picture_cleanup = PeriodicTask(
        "delete unused pictures", delete_pictures, lambda: PICTURE_CLEANUP_INTERVAL_S
    )
    device_cleanup = PeriodicTask(
        "delete signed-out devices",
        lambda: store.write(devices.clean_up),
        lambda: DEVICE_CLEANUP_INTERVAL_S,
    )
    device_cleanup.run_soon()  # a database of an earlier release may have revoked devices
    return upload_cleanup, picture_cleanup, device_cleanup
