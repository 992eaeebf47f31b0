"""Works off the backlog: downloads files, and then stores their messages.

Each customer has a separate task, so a slow file delays only that customer's later messages.
While the disk is full, files stay with their provider, and their entries in the backlog.
"""

import asyncio
import collections
import contextlib
import logging

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, StoreUnavailable
from zmqchat.features.messengers.accounts.registry import Messengers
from zmqchat.features.messengers.interface.errors import RejectedError
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.interface.updates import OutsideFile
from zmqchat.features.messengers.receiving import files, queries
from zmqchat.features.messengers.receiving.cleaning import clean_file
from zmqchat.features.messengers.receiving.committing import UpdateCommitter
from zmqchat.features.messengers.receiving.failures import describe_failure
from zmqchat.features.messengers.receiving.queries import BacklogEntry
from zmqchat.log import RateLimitedLog
from zmqchat.protocol.client_events import File
from zmqchat.protocol.delivery import FailureReason
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.leases import Lease
from zmqchat.tasks import PeriodicTask, Tasks
from zmqchat.web.rest.services import Services
from zmqchat.web.uploads.received_file import require_room

_throttled_log = RateLimitedLog(logging.getLogger(__name__))

INTERVAL_S = 2.0
MAX_DOWNLOADS = 4  # at once, per account
DOWNLOAD_TIMEOUT_S = 120.0
RETRY_DELAYS_S = (1.0, 2.0, 4.0, 8.0, 15.0, 30.0, 60.0)
RETRY_FOR_MS = 120_000  # after the message has arrived; an older file still gets a second attempt


class BacklogWorker:
    """Holds a lease while there is a backlog. The lease only prevents needless downloads."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._messengers = services.component(Messengers)
        self._committer = UpdateCommitter(services)
        holder = services.outbound.sender_context.lease_holder
        self._lease = Lease(services.store, "downloads_messenger_files", holder)
        self._slots = collections.defaultdict[str, asyncio.Semaphore](
            lambda: asyncio.Semaphore(MAX_DOWNLOADS)
        )
        self._tasks = Tasks()
        self._running: dict[str, asyncio.Task[None]] = {}  # by customer
        self._stalled_at = 0  # when the store last failed; the time for retries starts again then
        # Without accounts, check once for the backlog of a removed one.
        cards = services.settings.merged.cards
        self._is_in_use = all(card.section != "messenger" for card in cards)
        self.task = PeriodicTask(
            "download files from messengers",
            self._update,
            lambda: INTERVAL_S,
            is_needed=self._is_needed,
        )
        services.chat.polls.subscribe(self.task)
        self._messengers.on_change(self.task.run_soon)
        self.task.run_soon()

    def wake(self) -> None:
        self._is_in_use = True
        self._services.chat.polls.run_on_all_nodes(self.task)

    async def stop(self) -> None:
        await self._tasks.cancel()
        with contextlib.suppress(StoreUnavailable):  # the lease then expires
            await self._lease.release()

    def _is_needed(self) -> bool:
        return bool(self._is_in_use or self._messengers.configured)

    async def _update(self) -> None:
        store = self._services.store
        # An account may receive a file, and be removed, during the read.
        had_accounts = bool(self._messengers.configured)
        customers = await store.read(queries.list_backlog_customers)
        self._is_in_use = bool(customers or had_accounts or self._messengers.configured)
        if not customers or await store.read(restore_hold.is_held):
            await self._lease.release()
        elif await self._lease.acquire_or_renew():
            for customer in customers:
                if customer not in self._running:
                    self._running[customer] = self._tasks.spawn(self._work_off(customer))

    async def _work_off(self, customer: str) -> None:
        read, find_next = self._services.store.read, queries.find_next_in_backlog
        try:
            while self._lease.is_held and (entry := await read(find_next, customer)):
                written = entry.written
                fetched = [await self._fetch(entry, n) for n in range(len(written.downloads))]
                written = replace(written, files=(*written.files, *fetched), downloads=())
                await self._committer.complete(entry._replace(written=written))
            self.task.run_soon()
        except StoreUnavailable as error:
            self._stalled_at = self._services.clock.now_ms()
            _throttled_log.warn(
                "cannot store a received file, will retry", "messengers", str(error)
            )
        finally:
            del self._running[customer]

    async def _fetch(self, entry: BacklogEntry, index: int) -> File | str:
        remaining, limit = entry.written.downloads[index:], self._services.config.limits.file_bytes
        if (file := remaining[0]).size > limit:
            return files.make_placeholder(file, ErrorCode.FILE_TOO_LARGE.text)
        account = entry.written.source.id
        size = sum(one.size or limit for one in remaining if one.size <= limit)
        for attempt, delay_s in enumerate((0, *RETRY_DELAYS_S)):
            await asyncio.sleep(delay_s)
            async with self._slots[account]:
                await require_room(self._services.store, size)
                messenger = self._messengers.configured.get(account)  # also during a pause
                if messenger and (part := await self._try(messenger, entry.customer, file)):
                    return part
            since_ms = max(entry.at, self._stalled_at)
            if attempt and self._services.clock.now_ms() > since_ms + RETRY_FOR_MS:
                break
        return files.make_placeholder(file)

    async def _try(self, messenger: Messenger, customer: str, file: OutsideFile) -> File | str:
        """Return an upload or a placeholder, or "" if another attempt may succeed."""
        services = self._services
        try:
            async with asyncio.timeout(DOWNLOAD_TIMEOUT_S):
                fetched = await messenger.download(file, services.config.limits.file_bytes)
            return await files.upload(services, customer, clean_file(services.store, fetched))
        except StoreUnavailable:
            raise
        except Exception as error:  # noqa: BLE001 - even a bug must end in a placeholder
            cause = describe_failure(messenger, error)
            _throttled_log.warn("cannot download a file", messenger.context.config.channel, cause)
            if not isinstance(error, RejectedError):
                return ""
            if error.reason is FailureReason.TOO_LARGE:
                return files.make_placeholder(file, ErrorCode.FILE_TOO_LARGE.text)
            return files.make_placeholder(file)
