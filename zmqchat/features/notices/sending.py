"""Stores one customer's message of a notice."""

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.notices import recipients
from zmqchat.features.notices.recipients import Notice, SkipReason
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import routes
from zmqchat.store.channels.allowance import find_bot_obstacle
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import may_change
from zmqchat.store.models import MessageTable


def send(
    transactions: Transactions, store: Store, notice: Notice, draft: Draft
) -> Stored | int | SkipReason:
    """Store the message, unless the case has changed. A repeat returns the first one's seq.

    A repeat may have another text, since the customer's name can change in between.
    """
    database, name = transactions.database, draft.conversation
    with transactions.write() as now_ms:
        lock_case(database, name)
        row = topics.find_conversation(database, name)
        if row is None or not may_change(notice.viewer, row.team, row.assignee):
            return SkipReason.NOT_FOUND
        if seq := recipients.list_notified(database, notice, [name]).get(name):
            return seq
        if reason := recipients.find_case_obstacle(database, row):
            return reason
        is_by_bot = not draft.assigns_case
        if is_by_bot and (obstacle := find_bot_obstacle(database, store.messengers, name, now_ms)):
            return recipients.OBSTACLES[obstacle]
        _pin_route(database, now_ms, draft)
        [stored] = store.append_in_transaction(now_ms, [replace(draft, is_interim=True)])
        if stored.duplicate:  # of a message that is no notice
            raise Refused(ErrorCode.CLIENT_ID_REUSED, repr(draft.client_id))
        is_own = MessageTable.id == int(stored.message.id, 16)
        MessageTable.update(is_agent_notice=True).where(is_own).execute(database)
        return stored


def _pin_route(database: Database, now_ms: int, draft: Draft) -> None:
    """Leave out the Cc, for this message alone. A chat needs no unsubscribed address."""
    name = draft.conversation
    current = routes.find_current(database, name)
    if current is None or not current.is_active:
        return
    route = replace(current.route, copies=())
    if not get_customer_channel(name) and recipients.is_unsubscribed(database, route.to):
        route = ReplyRoute()
    routes.pin(database, now_ms, name, routes.answer_key(draft.author, draft.client_id), route)
