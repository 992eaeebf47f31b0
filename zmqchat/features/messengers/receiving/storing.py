"""The one transaction that stores the keys of updates, their effects and the read position."""

from collections.abc import Iterator, Sequence

from zmqchat.config import Config
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.accounts import causes
from zmqchat.features.messengers.interface.context import AccountProblem
from zmqchat.features.messengers.interface.updates import (
    AccountFailure,
    AddressChange,
    BlockUpdate,
    StatusUpdate,
)
from zmqchat.features.messengers.receiving import queries
from zmqchat.features.messengers.receiving.appending import MessageAppender
from zmqchat.features.messengers.receiving.customers import LockedCustomer, LockedCustomers
from zmqchat.features.messengers.receiving.records import (
    IGNORED,
    CleanUpdate,
    ReceivedUpdate,
    SourceAccount,
    Written,
)
from zmqchat.features.messengers.sending import statuses
from zmqchat.store.channels import addresses, receipts
from zmqchat.store.database import Store
from zmqchat.store.db import health
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import ServiceId, ServiceKind
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages.delivery_rules import ARRIVED
from zmqchat.store.messages.delivery_states import Recorded


def _check_hold(database: Database) -> None:
    if restore_hold.is_held(database):
        raise Refused(ErrorCode.BUSY, "nothing is received until the restore is confirmed")


def _list_addresses(updates: Sequence[CleanUpdate]) -> Iterator[str]:
    for update in updates:
        if isinstance(update, BlockUpdate):
            yield update.address
        elif isinstance(update, (Written, AddressChange)):
            yield from filter(None, (update.user.address, update.user.former_address))


def find_uploader(transactions: Transactions, written: Written) -> str | None:
    """Return the customer for a message's files, or None if the message will not be stored."""
    with transactions.write() as now_ms:
        _check_hold(transactions.database)
        if receipts.has_key(transactions.database, written.key):
            return None
        customers = LockedCustomers(transactions, now_ms, written.source)
        customers.lock(set(_list_addresses([written])))
        customer = customers.get_or_create(written.user)
        return customer.name if customer.disabled_at is None else None


class IntakeTransaction:
    """Stores the updates of one account. Its attributes are valid after the commit."""

    def __init__(self, store: Store, config: Config, now_ms: int, source: SourceAccount) -> None:
        self.results: list[ReceivedUpdate] = []
        self.messages = MessageAppender(store, config, now_ms)
        self.customers = LockedCustomers(store.transactions, now_ms, source)
        self.deliveries: list[tuple[str, Recorded]] = []
        self.has_new_backlog = False
        self._transactions = store.transactions
        self._database = store.transactions.database
        self._now_ms = now_ms
        self._channel = source.channel
        self._new_keys: set[str] = set()
        self._sending = ServiceId(ServiceKind.MESSENGER_OUT.value, source.id)
        self._fingerprint = store.health.fingerprints.get(self._sending, "")
        self._outcomes: list[AccountFailure | None] = []  # None for a delivery

    def receive(self, updates: Sequence[CleanUpdate], position: str | None) -> None:
        _check_hold(self._database)
        if position is not None:
            receipts.set_position(self._database, self._channel, position)
        written = [one for one in updates if isinstance(one, Written)]
        self._new_keys = receipts.add_keys(self._database, [one.key for one in written])
        self.customers.lock(set(_list_addresses(updates)))
        self.messages.load({one.message_key for one in written})
        results = [self._apply(update) for update in updates]
        self.messages.flush()
        self.customers.save()
        self.messages.reply()
        self._store_outcome()
        self.results = list(map(self._add_seqs, updates, results, strict=False))

    def complete(self, entry: queries.BacklogEntry) -> None:
        """Store an entry of the backlog, whose downloads have ended."""
        known = addresses.find_by_customer(self._database, entry.customer)
        self.customers.lock([known.address] if known else [])
        customer = self.customers.by_address.get(known.address) if known else None
        is_taken = queries.take_from_backlog(self._database, entry)
        if is_taken and customer and customer.disabled_at is None:
            self.messages.load([entry.written.message_key])
            self.messages.add(customer.name, entry.written)
            self.messages.flush()
            self.messages.reply()

    def discard(self, entry: queries.BacklogEntry) -> None:
        queries.take_from_backlog(self._database, entry)

    def _apply(self, update: CleanUpdate) -> ReceivedUpdate:
        customer = None
        if isinstance(update, Written):
            return self._write(update)
        if isinstance(update, StatusUpdate):
            return self._apply_status(update)
        if isinstance(update, AccountFailure):
            self._outcomes.append(update)
            return ReceivedUpdate()
        if isinstance(update, AddressChange):
            customer = self.customers.find_and_update(update.user)
        elif update is not None and (customer := self.customers.by_address.get(update.address)):
            self.customers.note_block(customer, update)
        return ReceivedUpdate(customer.name) if customer else IGNORED

    def _apply_status(self, update: StatusUpdate) -> ReceivedUpdate:
        applied = statuses.apply(self._transactions, self._now_ms, self._channel, [update])
        self.deliveries += applied.effects.items()
        if applied.has_news and (update.account_failure or update.state in ARRIVED):
            self._outcomes.append(update.account_failure)
        return next(map(ReceivedUpdate, applied.effects), IGNORED)

    def _store_outcome(self) -> None:
        """Record the latest one in the account's health, whose row is locked after all others."""
        if not self._outcomes:
            return
        if failure := self._outcomes[-1]:
            cause = causes.to_cause(AccountProblem(failure.text, failure.problem))
            health.fail_outcome(
                self._database, self._sending, self._fingerprint, cause, self._now_ms
            )
        else:
            health.recover_outcome(self._database, self._sending)

    def _write(self, written: Written) -> ReceivedUpdate:
        if written.key not in self._new_keys:
            known = self.customers.by_address.get(written.user.address)
            return ReceivedUpdate(known.name if known else "", is_duplicate=True)
        self._new_keys.remove(written.key)
        is_early = written.is_change and self._is_early(written)
        customer = self._find_author(written, is_early=is_early)
        if customer is None or customer.disabled_at is not None:
            return ReceivedUpdate(customer.name if customer else "", is_ignored=True)
        if not written.is_change:
            self.customers.note_message(customer, written.sent_at_ms)
        if written.downloads or (customer.has_backlog and not is_early):
            queries.add_to_backlog(self._database, self._now_ms, customer.name, written)
            customer.has_backlog = self.has_new_backlog = True
        else:
            self.messages.add(customer.name, written, may_create=is_early)
        return ReceivedUpdate(customer.name)

    def _is_early(self, change: Written) -> bool:
        key = change.message_key
        return key in self._new_keys or not receipts.has_key(self._database, key)

    def _find_author(self, written: Written, *, is_early: bool) -> LockedCustomer | None:
        """Create a customer only for a new text: the change of an erased message has no effect."""
        if not written.is_change or (is_early and written.text):
            return self.customers.get_or_create(written.user)
        if is_early and written.text is None:  # the deleted message will count as a duplicate
            receipts.add_key(self._database, written.message_key)
            self._new_keys.discard(written.message_key)
        return self.customers.find_and_update(written.user)

    def _add_seqs(self, update: CleanUpdate, result: ReceivedUpdate) -> ReceivedUpdate:
        if isinstance(update, Written) and (rows := self.messages.rows.get(update.message_key)):
            return ReceivedUpdate(rows[0].customer, rows[0].seqs, *result[2:])
        return result
