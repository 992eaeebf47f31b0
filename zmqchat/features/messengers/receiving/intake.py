"""The entry point for the updates of all messengers, with a group commit per account."""

import asyncio
import collections
import logging
from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.interface.updates import NewMessage, Update
from zmqchat.features.messengers.receiving import files, storing
from zmqchat.features.messengers.receiving.cleaning import clean
from zmqchat.features.messengers.receiving.committing import UpdateCommitter
from zmqchat.features.messengers.receiving.records import (
    CleanUpdate,
    ReceivedUpdate,
    SourceAccount,
    Written,
)
from zmqchat.log import RateLimitedLog
from zmqchat.tasks import Tasks, retrieve_exception
from zmqchat.web.rest.services import Services
from zmqchat.web.uploads.received_file import DiskFullError, require_room

__all__ = ["MessengerIntake", "ReceivedUpdate"]

_throttled_log = RateLimitedLog(logging.getLogger(__name__))

MAX_BATCH_UPDATES = 100  # per transaction
MAX_WAITING_CALLS = 1000  # per account
# Under load, a small batch waits for more calls, since a commit costs as much as ten messages.
SMALL_BATCH_CALLS = 30
COLLECT_S = 0.005
_STOPPING = "the node is stopping"


class _QueuedCall(NamedTuple):
    updates: Sequence[CleanUpdate]
    position: str | None
    result: asyncio.Future[list[ReceivedUpdate]]


def _take_batch(queue: collections.deque[_QueuedCall]) -> list[_QueuedCall]:
    """Take the oldest calls. Only the last of them can have a position."""
    calls = [queue.popleft()]
    room = MAX_BATCH_UPDATES - len(calls[0].updates)
    while queue and calls[-1].position is None and (room := room - len(queue[0].updates)) >= 0:
        calls.append(queue.popleft())
    return calls


class MessengerIntake:
    """Stores each update once. Calls that arrive during a commit share the next one."""

    def __init__(self, services: Services, on_backlog: Callable[[], None]) -> None:
        self._services = services
        self._committer = UpdateCommitter(services, on_backlog)
        self._queues: dict[SourceAccount, collections.deque[_QueuedCall]] = {}
        self._tasks = Tasks()
        self._is_stopping = False

    async def receive(
        self, messenger: Messenger, updates: Sequence[Update], position: str | None = None
    ) -> list[ReceivedUpdate]:
        """Store updates and the read position. Retry after `Refused` or `StoreUnavailable`."""
        config, results = messenger.context.config, []
        kind = messenger.kind.name
        source = SourceAccount(config.id, kind, config.channel, config.site, config.team)
        await self._require_room(updates)
        for start in range(0, len(updates) or 1, MAX_BATCH_UPDATES):
            end = start + MAX_BATCH_UPDATES
            batch = [await self._prepare(source, update) for update in updates[start:end]]
            results += await self._enqueue(source, batch, position if end >= len(updates) else None)
        return results

    async def stop(self) -> None:
        self._is_stopping = True
        await self._tasks.finish()

    async def _require_room(self, updates: Sequence[Update]) -> None:
        """Refuse files that cannot be downloaded later, before anything is stored."""
        attached = (file for one in updates if isinstance(one, NewMessage) for file in one.files)
        if size := sum(len(file.content or b"") for file in attached):
            try:
                await require_room(self._services.store, size)
            except DiskFullError as error:
                self._services.limiter.rejection_counts["free_disk_bytes"] += 1
                raise Refused(ErrorCode.BUSY, str(error)) from None

    async def _prepare(self, source: SourceAccount, update: Update) -> CleanUpdate:
        """Clean an update, and upload the files that came with it."""
        services = self._services
        one = clean(services.store, source, update)
        if one is None:
            _throttled_log.warn("ignored an update with an invalid id", source.channel)
        if not isinstance(one, Written) or all(file.content is None for file in one.downloads):
            return one
        customer = await services.store.write(storing.find_uploader, one)
        uploads = [
            await files.upload(services, customer, file)
            if customer
            else files.make_placeholder(file)
            for file in one.downloads
            if file.content is not None
        ]
        remaining = tuple(file for file in one.downloads if file.content is None)
        return replace(one, files=tuple(uploads), downloads=remaining)

    def _enqueue(
        self, source: SourceAccount, updates: Sequence[CleanUpdate], position: str | None
    ) -> asyncio.Future[list[ReceivedUpdate]]:
        if self._is_stopping:  # a new task would be cancelled before it could report that
            raise Refused(ErrorCode.BUSY, _STOPPING)
        if (queue := self._queues.get(source)) is None:
            queue = self._queues[source] = collections.deque()
            self._tasks.spawn(self._drain(source, queue))
        if len(queue) >= MAX_WAITING_CALLS:
            raise Refused(ErrorCode.BUSY, "too many messages are arriving at once")
        queue.append(_QueuedCall(updates, position, asyncio.get_running_loop().create_future()))
        return queue[-1].result

    async def _drain(self, source: SourceAccount, queue: collections.deque[_QueuedCall]) -> None:
        calls: list[_QueuedCall] = []
        failure: Exception = Refused(ErrorCode.BUSY, _STOPPING)
        try:
            while queue:
                await self._commit(source, calls := _take_batch(queue))
                if 0 < len(queue) < SMALL_BATCH_CALLS:
                    await asyncio.sleep(COLLECT_S)
        except Exception as error:  # noqa: BLE001 - the callers raise it
            failure = error
        finally:
            del self._queues[source]
            for call in (*calls, *queue):
                if not call.result.done():
                    call.result.set_exception(failure)
                    retrieve_exception(call.result)

    async def _commit(self, source: SourceAccount, calls: Sequence[_QueuedCall]) -> None:
        updates = [update for call in calls for update in call.updates]
        results = iter(await self._committer.receive(source, updates, calls[-1].position))
        for call in calls:
            own = [next(results) for _ in call.updates]
            if not call.result.done():
                call.result.set_result(own)
