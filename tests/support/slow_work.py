"""Pauses a `SlowWorker`."""

import asyncio
import contextlib
import threading

from tests.support.client import until
from tests.support.processes import PATIENCE_S


async def wait_for_calls(worker, count):
    await until(
        f"{count} pending calls",
        lambda: worker.pending_calls == count,
        lambda: worker.pending_calls,
    )


@contextlib.asynccontextmanager
async def occupied(worker):
    released = threading.Event()
    call = asyncio.create_task(worker.read(lambda _: released.wait(2 * PATIENCE_S)))
    try:
        await wait_for_calls(worker, 1)
        yield
    finally:
        released.set()
        was_released = await call
    assert was_released, "something waited for the occupied worker"
