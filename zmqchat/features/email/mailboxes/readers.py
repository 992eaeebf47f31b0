"""Runs a reader for each mailbox whose lease this node holds."""

import datetime

from zmqchat.config import MailboxConfig
from zmqchat.config.cards import CardId
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.mailboxes.reader import MailboxReader
from zmqchat.features.email.mailboxes.sent_folder import POSITION_PREFIX, SentFolderReader
from zmqchat.settings.mail_accounts import MailAccount
from zmqchat.store.db import key_values
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs.leased_readers import ReaderSupervisor
from zmqchat.store.jobs.leases import Lease
from zmqchat.web.rest.services import Services

_Mailbox = tuple[MailboxConfig, MailAccount | None]


class MailboxReaders(ReaderSupervisor[_Mailbox]):
    """Restarts a reader when its mailbox's settings or credentials change."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._snapshot = services.component(MailAccounts).snapshot
        holder = services.outbound.sender_context.lease_holder
        super().__init__("read the mailboxes", services.store, holder)
        services.settings.on_change(self.task.run_soon)

    def retry_now(self) -> None:
        for _, reader in self._readers.values():
            reader.wake.set()

    def _list_accounts(self) -> dict[str, _Mailbox]:
        mailboxes = self._services.config.mailboxes
        return {one.channel: (one, self._snapshot(one.id)) for one in mailboxes if one.imap_server}

    async def _create(self, account: _Mailbox, lease: Lease) -> MailboxReader:
        services, (mailbox, _) = self._services, account
        connected_ms = await self._find_connection_time(mailbox, mailbox.channel)
        start_ms = _get_start(mailbox, connected_ms)
        inbox = MailboxReader(services, mailbox, start_ms, lease, connected_ms)
        if not mailbox.sent_folder:
            return inbox
        connected_ms = await self._find_connection_time(mailbox, POSITION_PREFIX + mailbox.id)
        return SentFolderReader(services, inbox, _get_start(mailbox, connected_ms), lease)

    async def _find_connection_time(self, mailbox: MailboxConfig, channel: str) -> int:
        services = self._services
        card = services.settings.merged.cards.get(CardId("mailbox", mailbox.id))
        enabled_ms = (card.row.changed_at if card else None) or services.clock.now_ms()
        return await services.store.write(_record_start, channel, enabled_ms)


def _get_start(mailbox: MailboxConfig, connected_ms: int) -> int:
    if not mailbox.since:
        return connected_ms
    since = datetime.datetime.fromisoformat(f"{mailbox.since}T00:00Z")
    return min(connected_ms, int(since.timestamp()) * 1000)


def _record_start(transactions: Transactions, channel: str, enabled_ms: int) -> int:
    """Return when a mailbox was first enabled. Its server may be unreachable until much later."""
    rounded = str(enabled_ms - enabled_ms % 1000)  # IMAP counts seconds
    return int(key_values.set_default(transactions.database, f"start_{channel}", rounded))
