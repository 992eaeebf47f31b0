"""Runs a reader for each mailbox whose lease this node holds."""

from __future__ import annotations

import asyncio
import datetime

from zmqchat.config import MailboxConfig
from zmqchat.config.cards import CardId
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.mailboxes.reader import MailboxReader
from zmqchat.settings.mail_accounts import MailAccount
from zmqchat.store.db import key_values
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.leases import Lease, LeasedTask
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

INTERVAL_S = 1.0
UNUSED_INTERVAL_S = 3600.0


class _LeasedReader(LeasedTask):
    def __init__(self, reader: MailboxReader, lease: Lease, account: MailAccount | None) -> None:
        super().__init__(lease, reader.run)
        self.account = account
        self.reader = reader


class MailboxReaders:
    """Follows the settings, the leases and the restore hold."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._snapshot = services.component(MailAccounts).snapshot
        self._readers: dict[str, _LeasedReader] = {}
        self.task = PeriodicTask("read the mailboxes", self._update, self._interval_s)
        services.settings.on_change(self.task.run_soon)
        self.task.run_soon()

    def retry_now(self) -> None:
        for leased in self._readers.values():
            leased.reader.retry_now()

    async def stop(self) -> None:
        await asyncio.gather(*(leased.stop() for leased in self._readers.values()))

    def _interval_s(self) -> float:
        return INTERVAL_S if self._services.config.mailboxes else UNUSED_INTERVAL_S

    async def _update(self) -> None:
        wanted = {one.id: one for one in self._services.config.mailboxes if one.imap_server}
        for name, leased in list(self._readers.items()):
            if wanted.get(name) != leased.reader.mailbox or self._snapshot(name) != leased.account:
                await leased.stop()
                del self._readers[name]
        for name in wanted.keys() - self._readers.keys():
            self._readers[name] = await self._create(wanted[name])
        if not wanted:
            return
        if await self._services.store.read(restore_hold.is_held):
            await self.stop()
            return
        for leased in self._readers.values():
            await leased.run_if_leased()

    async def _create(self, mailbox: MailboxConfig) -> _LeasedReader:
        services, account = self._services, self._snapshot(mailbox.id)
        card = services.settings.merged.cards.get(CardId("mailbox", mailbox.id))
        enabled_ms = (card.row.changed_at if card else None) or services.clock.now_ms()
        start_ms = await services.store.write(_record_start, mailbox.channel, enabled_ms)
        if mailbox.since:
            since = datetime.datetime.fromisoformat(f"{mailbox.since}T00:00Z")
            start_ms = min(start_ms, int(since.timestamp()) * 1000)
        holder = services.outbound.sender_context.lease_holder
        lease = Lease(services.store, f"reads_{mailbox.channel}", holder)
        return _LeasedReader(MailboxReader(services, mailbox, start_ms), lease, account)


def _record_start(transactions: Transactions, channel: str, enabled_ms: int) -> int:
    """Return when a mailbox was first enabled. Its server may be unreachable until much later."""
    rounded = str(enabled_ms - enabled_ms % 1000)  # IMAP counts seconds
    return int(key_values.set_default(transactions.database, f"start_{channel}", rounded))
