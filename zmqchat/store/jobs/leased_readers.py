"""Reads each account of a channel, such as a mailbox, on the one node that holds its lease."""

import abc
import asyncio
import contextlib
from collections.abc import Mapping

from zmqchat.errors import StoreUnavailable
from zmqchat.store.database import Store
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.leases import Lease
from zmqchat.tasks import PeriodicTask

INTERVAL_S = 1.0


class LeasedReader(abc.ABC):
    """Reads one account. Setting ``wake`` ends its wait for the next attempt."""

    def __init__(self, lease: Lease) -> None:
        self.wake = asyncio.Event()
        self._lease = lease
        self._task: asyncio.Task[None] | None = None

    @abc.abstractmethod
    async def _run(self) -> None:
        """Read until cancelled."""

    async def run_if_leased(self) -> None:
        if not await self._lease.acquire_or_renew():
            await self._cancel()
        elif self._task is None or self._task.done():
            self._task = asyncio.create_task(self._run())

    async def stop(self) -> None:
        await self._cancel()
        with contextlib.suppress(StoreUnavailable):  # the lease then expires
            await self._lease.release()

    async def _cancel(self) -> None:
        if self._task is not None and self._task.cancel():
            await asyncio.wait([self._task])

    async def _wait(self, wait_s: float) -> None:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(wait_s):
                await self.wake.wait()


class ReaderSupervisor[Account](abc.ABC):
    """Follows the accounts, the leases and the restore hold. Wake ``task`` when accounts change."""

    def __init__(self, description: str, store: Store, holder: str) -> None:
        self._store = store
        self._holder = holder
        self._readers: dict[str, tuple[Account, LeasedReader]] = {}  # by channel
        self.task = PeriodicTask(
            description, self._update, lambda: INTERVAL_S, is_needed=self._is_needed
        )
        self.task.run_soon()

    @abc.abstractmethod
    def _list_accounts(self) -> Mapping[str, Account]:
        """Return the accounts to read, by channel. One that has changed gets a new reader."""

    @abc.abstractmethod
    async def _create(self, account: Account, lease: Lease) -> LeasedReader: ...

    async def stop(self) -> None:
        await asyncio.gather(*(reader.stop() for _, reader in self._readers.values()))

    def _is_needed(self) -> bool:
        return bool(self._readers or self._list_accounts())

    async def _update(self) -> None:
        wanted = self._list_accounts()
        for channel, (account, reader) in list(self._readers.items()):
            if wanted.get(channel) != account:
                await reader.stop()
                del self._readers[channel]
        for channel in wanted.keys() - self._readers.keys():
            lease = Lease(self._store, f"reads_{channel}", self._holder)
            self._readers[channel] = wanted[channel], await self._create(wanted[channel], lease)
        if not wanted:
            return
        if await self._store.poll(restore_hold.is_held):
            await self.stop()
            return
        for _, reader in self._readers.values():
            await reader.run_if_leased()
