"""What this feature adds to a node: nothing, unless ``files.store`` is set."""

import asyncio
import contextlib
import secrets
from collections.abc import Iterator
from typing import TYPE_CHECKING

from zmqchat.errors import StoreUnavailable
from zmqchat.features.record import Feature
from zmqchat.store.jobs import leases
from zmqchat.store.objects import pointers
from zmqchat.tasks import PeriodicTask, Tasks
from zmqchat.web.rest.services import Services

if TYPE_CHECKING:
    from zmqchat.features.file_store.mover import Mover

LEASE_KEY = "moves_files"
MOVE_INTERVAL_S = 10.0
MARK_INTERVAL_S = 6 * 3600.0


def _tasks(services: Services) -> Iterator[PeriodicTask]:
    """These are no timed jobs, because a slow bucket would delay all the others."""
    store = services.store
    if store.bucket is None:
        return
    from zmqchat.features.file_store.mover import JOB_NAME, Mover  # noqa: PLC0415 - optional

    lease = leases.Lease(store, LEASE_KEY, secrets.token_hex(8))
    mover = Mover(store, store.bucket, services.config.files.move_after_days, lease)
    yield PeriodicTask(JOB_NAME, lambda: _move(mover, lease), lambda: MOVE_INTERVAL_S)
    yield PeriodicTask(
        "mark unused objects", lambda: store.write(pointers.mark_unused), lambda: MARK_INTERVAL_S
    )


async def _move(mover: Mover, lease: leases.Lease) -> None:
    renewal = Tasks()
    renewal.spawn(_renew(lease))
    try:
        await mover.run()
    finally:
        await renewal.cancel()
    await lease.release()


async def _renew(lease: leases.Lease) -> None:
    """Retain the lease during a long upload, which another node would otherwise repeat."""
    while True:
        await asyncio.sleep(leases.RENEW_AFTER_S)
        if lease.is_held:
            with contextlib.suppress(StoreUnavailable):
                await lease.acquire_or_renew()


FEATURE = Feature(tasks=_tasks)
