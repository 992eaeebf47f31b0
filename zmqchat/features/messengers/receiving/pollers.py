"""Polls each account whose lease this node holds."""

import secrets

from zmqchat import backoff
from zmqchat.errors import Refused, StoreUnavailable
from zmqchat.features.messengers.accounts.registry import Messengers
from zmqchat.features.messengers.interface.errors import MessengerError, OutageError, TooFastError
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.receiving.failures import describe_failure
from zmqchat.features.messengers.receiving.intake import MessengerIntake
from zmqchat.store.channels import receipts
from zmqchat.store.db import key_values
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs.leased_readers import LeasedReader, ReaderSupervisor
from zmqchat.store.jobs.leases import Lease
from zmqchat.web.rest.services import Services

EMPTY_POLL_PAUSE_S = 0.05  # in case a service returns at once
RETRY_DELAYS_S = (1.0, 2.0, 4.0, 8.0, 15.0, 30.0)
MAX_WAIT_S = 3600.0
NOTE_INTERVAL_S = 60.0  # a poller that is silent for longer soon counts as failing


def _request_key(messenger: Messenger) -> str:
    return f"wakes_{messenger.context.config.channel}"


def _store_request(transactions: Transactions, key: str) -> None:
    with transactions.write():
        key_values.put(transactions.database, key, secrets.token_hex(8))


class _AccountPoller(LeasedReader):
    def __init__(self, services: Services, messenger: Messenger, lease: Lease) -> None:
        super().__init__(lease)
        self.messenger = messenger
        self._services = services
        self._account = messenger.context.config
        self._last_request: str | None = None
        self._failures = 0
        self._note = services.component(Messengers).note_receiving

    async def run_if_leased(self) -> None:
        """Also wake the poller if a node has requested a poll."""
        await super().run_if_leased()
        if self._lease.is_held and self.messenger.kind.has_hook:
            request = await self._services.store.read(key_values.get, _request_key(self.messenger))
            if request != self._last_request:
                self._last_request = request
                self.wake.set()

    async def _run(self) -> None:
        while self._lease.is_held:
            self.wake.clear()
            try:
                wait_s = await self._poll()
            except TooFastError as error:
                await self._wait(min(max(error.wait_s, EMPTY_POLL_PAUSE_S), MAX_WAIT_S))
            except StoreUnavailable, Refused:  # the node reports these
                await self._wait(RETRY_DELAYS_S[0])
            except Exception as error:  # noqa: BLE001 - a bug is reported like an outage
                await self._wait_after_failure(error)
            else:
                await self._wait_after_success(wait_s)

    async def _wait_after_failure(self, error: Exception) -> None:
        if not isinstance(error, MessengerError):
            error = OutageError(describe_failure(self.messenger, error))
        self._note(self._account.id, error)
        await self._wait(backoff.stepped(self._failures, RETRY_DELAYS_S))
        self._failures += 1

    async def _wait_after_success(self, wait_s: float) -> None:
        self._failures = 0
        self._note(self._account.id, None)
        while wait_s > NOTE_INTERVAL_S and not self.wake.is_set():
            await self._wait(NOTE_INTERVAL_S)
            self._note(self._account.id, None)
            wait_s -= NOTE_INTERVAL_S
        await self._wait(wait_s)

    async def _poll(self) -> float:
        # A poll confirms its position to the service, so only a committed one is used.
        position = await self._services.store.read(receipts.read_position, self._account.channel)
        polled = await self.messenger.poll(position)
        if polled.updates or polled.position not in (None, position):
            intake = self._services.component(MessengerIntake)
            await intake.receive(self.messenger, polled.updates, polled.position)
        has_advanced = polled.updates and polled.position != position
        return polled.wait_s if has_advanced else max(polled.wait_s, EMPTY_POLL_PAUSE_S)


class MessengerPollers(ReaderSupervisor[Messenger]):
    """Runs a poller for each enabled account of a kind that is polled."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._messengers = services.component(Messengers)
        holder = services.outbound.sender_context.lease_holder
        super().__init__("poll the messengers", services.store, holder)
        services.chat.polls.subscribe(self.task)
        self._messengers.on_change(self.task.run_soon)
        self._messengers.on_tested(self._retry_now)

    async def request_poll(self, messenger: Messenger) -> None:
        """Make the lease's holder poll now. The request is stored, since frames can be lost."""
        await self._services.store.write(_store_request, _request_key(messenger))
        self._services.chat.polls.run_on_all_nodes(self.task)

    def _retry_now(self, account_id: str) -> None:
        for messenger, poller in self._readers.values():
            if messenger.context.config.id == account_id:
                poller.wake.set()

    def _list_accounts(self) -> dict[str, Messenger]:
        accounts = self._messengers.accounts.values()
        return {one.context.config.channel: one for one in accounts if one.kind.is_polled}

    async def _create(self, account: Messenger, lease: Lease) -> _AccountPoller:
        return _AccountPoller(self._services, account, lease)
