"""Commits updates so that a bad one blocks no other, and notifies the cluster."""

import logging
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.features.messengers.interface.updates import OutsideUser
from zmqchat.features.messengers.receiving.queries import BacklogEntry
from zmqchat.features.messengers.receiving.records import (
    CleanUpdate,
    ReceivedUpdate,
    SourceAccount,
    Written,
)
from zmqchat.features.messengers.receiving.storing import IntakeTransaction
from zmqchat.store.db.transactions import Transactions
from zmqchat.web.rest.services import Services

log = logging.getLogger(__name__)

UNSTORABLE = "[this message could not be stored]"


def _is_temporary(error: Exception) -> bool:
    if isinstance(error, StoreUnavailable):
        # A deferred statement may fail in a call to peewee, or in one to the driver.
        return type(error.__cause__).__name__ != "DataError"
    return isinstance(error, Refused) and error.code is ErrorCode.BUSY


def _simplify(written: Written) -> Written | None:
    """Reduce a message to its text, then to a placeholder, and then give up."""
    plain = replace(
        written,
        user=OutsideUser(written.user.address),
        quoted_id="",
        downloads=(),
        files=(UNSTORABLE,) if written.files or written.downloads else (),
    )
    if plain != written:
        return plain
    is_final = written.is_change or written.text == UNSTORABLE
    return None if is_final else replace(plain, text=UNSTORABLE, files=())


class UpdateCommitter:
    """Its methods raise `StoreUnavailable` or `Refused` if a later attempt can succeed."""

    def __init__(self, services: Services, on_backlog: Callable[[], None] = lambda: None) -> None:
        self._services = services
        self._on_backlog = on_backlog

    async def receive(
        self, source: SourceAccount, updates: Sequence[CleanUpdate], position: str | None
    ) -> list[ReceivedUpdate]:
        try:
            return await self._commit(source, lambda one: one.receive(updates, position))
        except Exception as error:
            if _is_temporary(error) or not any(updates):
                raise
            if len(updates) == 1:
                log.exception("cannot store an update of messenger %s completely", source.id)
        if half := len(updates) // 2:
            first = await self.receive(source, updates[:half], None)
            return first + await self.receive(source, updates[half:], position)
        simpler = _simplify(updates[0]) if isinstance(updates[0], Written) else None
        return await self.receive(source, [simpler], position)

    async def complete(self, entry: BacklogEntry) -> None:
        source = entry.written.source
        try:
            await self._commit(source, lambda one: one.complete(entry))
        except Exception as error:
            if _is_temporary(error):
                raise
            log.exception("cannot store an update of messenger %s completely", source.id)
            if simpler := _simplify(entry.written):
                await self.complete(entry._replace(written=simpler))
            else:
                await self._commit(source, lambda one: one.discard(entry))

    async def _commit(
        self, source: SourceAccount, work: Callable[[IntakeTransaction], None]
    ) -> list[ReceivedUpdate]:
        store, config = self._services.store, self._services.config

        def run(transactions: Transactions) -> IntakeTransaction:
            with transactions.write() as now_ms:
                transaction = IntakeTransaction(store, config, now_ms, source)
                work(transaction)
                return transaction

        committed = await store.write(run)
        self._publish(committed)
        return committed.results

    def _publish(self, committed: IntakeTransaction) -> None:
        chat = self._services.chat
        chat.delivery.publish(committed.messages.stored)
        if committed.messages.edited:
            chat.polls.run_on_all_nodes(chat.edits.recheck)
        for edit in committed.messages.edited:
            if edit.case_change is not None:
                chat.cases.publish(edit.message.conversation, *edit.case_change)
        for name, recorded in committed.deliveries:
            chat.delivery_reporter.publish(name, recorded)
        for name, customer in committed.customers.changed.items():
            chat.hints.publish_customer(name, customer.display_name or name)
        if committed.has_new_backlog:
            self._on_backlog()
