"""Notifies the desk of edits that are stuck: in an outage, a pause, or for a removed account.

They stay queued. Clearing the ``target`` of their events marks them as reported.
"""

from peewee import fn

from zmqchat.features.messengers.accounts.registry import Messengers
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages.delivery_states import Recorded, note_unchanged
from zmqchat.store.models import ConversationTable, EventTable, MessageTable, fetch_rows
from zmqchat.store.models.messenger_parts import MessengerPartTable
from zmqchat.store.outbound.event_queue import CHANNEL_EDIT
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

LATE_MS = 5 * 60_000
MAX_EDITS = 100  # per run
INTERVAL_S = 60.0


def list_pending(database: Database) -> list[tuple[str, int, int]]:
    """List the customer, answer and time of unreported edits whose earlier text may be visible."""
    event, part = EventTable, MessengerPartTable
    outdated = part.select(part.id).where(
        part.message == MessageTable.id,
        (part.version != MessageTable.version) | (part.digest == ""),
        part.state.not_in([str(DeliveryState.QUEUED), str(DeliveryState.FAILED)]),
    )
    query = event.select(ConversationTable.customer, event.about, event.at)
    query = query.join(MessageTable, on=event.about == MessageTable.id).join(ConversationTable)
    query = query.where(event.target == CHANNEL_EDIT, fn.EXISTS(outdated))
    return list(fetch_rows(database, query.order_by(event.id).limit(MAX_EDITS)))


def report(transactions: Transactions, customer: str, message_id: int) -> Recorded:
    database, event = transactions.database, EventTable
    with transactions.write() as now_ms:
        lock_case(database, customer)
        query = event.select(event.id).join(ConversationTable).where(event.target == CHANNEL_EDIT)
        query = query.where(ConversationTable.customer == customer, event.about == message_id)
        if not (rows := [row for (row,) in fetch_rows(database, query)]):
            return Recorded()
        event.update(target=None).where(event.id.in_(rows)).execute(database)
        return note_unchanged(transactions, now_ms, message_id)


class LateEditReporter:
    """Without an account, it checks once at startup, and then only while edits are pending."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._messengers = services.component(Messengers)
        self._is_in_use = True
        self.task = PeriodicTask(
            "report late edits", self._run, lambda: INTERVAL_S, is_needed=self._is_needed
        )
        self._messengers.on_change(self.task.run_soon)
        self.task.run_soon()

    def _is_needed(self) -> bool:
        return bool(self._is_in_use or self._messengers.configured)

    async def _run(self) -> None:
        services = self._services
        pending = await services.store.read(list_pending)
        self._is_in_use = bool(pending or self._messengers.configured)
        for customer, message_id, at_ms in pending:
            if at_ms < services.clock.now_ms() - LATE_MS:
                recorded = await services.store.write(report, customer, message_id)
                services.chat.delivery_reporter.publish(customer, recorded)
