"""Stores some messages of a notice in one transaction."""

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.notices import candidates
from zmqchat.features.notices.recipients import Notice, SkipReason
from zmqchat.protocol.channels import ReplyRoute, uses_messenger
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import routes
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.lockstep import read_each
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import may_change
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.store.outbound import notice_addresses

type SendOutcome = Stored | int | SkipReason  # a repeat has the first message's seq


def send(
    transactions: Transactions,
    store: Store,
    notice: Notice,
    drafts: Sequence[Draft],
    chat_only: Collection[str] = (),
) -> dict[str, SendOutcome]:
    """Store each message, unless its case has changed; return the outcomes by conversation.

    A repeat may have another text, since the customer's name can change in between.
    The chats in ``chat_only`` do not take their route to a mailbox.
    """
    database, names = transactions.database, [draft.conversation for draft in drafts]
    with transactions.write() as now_ms:
        for name in sorted(names):  # in the writer's order
            lock_case(database, name)
        found = read_each(database, topics.find_conversation, names)
        rows = [row for row in found if row and may_change(notice.viewer, row.team, row.assignee)]
        outcomes: dict[str, SendOutcome] = dict.fromkeys(names, SkipReason.NOT_FOUND)
        outcomes |= (done := _find_settled(database, store, notice, rows))
        rows = [row for row in rows if row.customer not in done]
        taken = _pin_routes(database, store, now_ms, notice, rows, chat_only=chat_only)
        outcomes |= dict.fromkeys(taken, SkipReason.SAME_ADDRESS)
        due = {row.customer for row in rows} - taken
        stored = _store(store, now_ms, [one for one in drafts if one.conversation in due])
        return outcomes | {one.message.conversation: one for one in stored}


def _find_settled(
    database: Database, store: Store, notice: Notice, rows: Sequence[ConversationTable]
) -> dict[str, int | SkipReason]:
    """Find the conversations that have the notice, or must not get it."""
    names = [row.customer for row in rows]
    reasons = zip(names, candidates.list_obstacles(database, store, notice, rows), strict=True)
    skipped = {name: reason for name, reason in reasons if reason}
    return {**skipped, **candidates.list_notified(database, notice, names)}


def _pin_routes(
    database: Database,
    store: Store,
    now_ms: int,
    notice: Notice,
    rows: Sequence[ConversationTable],
    *,
    chat_only: Collection[str],
) -> set[str]:
    """Leave out the Cc, for these messages alone, and claim each address.

    Return the e-mail conversations whose address gets the notice through another conversation.
    """
    rows = [row for row in rows if not uses_messenger(row.customer)]
    currents = read_each(database, routes.find_current, [row.customer for row in rows])
    pinned, taken = dict[str, ReplyRoute](), set[str]()
    for row, current in zip(rows, currents, strict=True):
        if current is None or not current.is_active:
            continue
        name, to = row.customer, current.route.to
        if name not in chat_only and notice_addresses.claim(
            database, store.name_hash, now_ms, notice.author, notice.client_id, to, row.id
        ):
            pinned[name] = replace(current.route, copies=())
        elif get_customer_channel(name):
            taken.add(name)
        else:
            pinned[name] = ReplyRoute()
    routes.pin_all(database, now_ms, routes.answer_key(notice.author, notice.client_id), pinned)
    return taken


def _store(store: Store, now_ms: int, drafts: Sequence[Draft]) -> list[Stored]:
    if not drafts:
        return []
    stored = store.append_in_transaction(now_ms, [replace(one, is_interim=True) for one in drafts])
    if any(one.duplicate for one in stored):  # of a message that is no notice
        raise Refused(ErrorCode.CLIENT_ID_REUSED, repr(drafts[0].client_id))
    is_own = MessageTable.id.in_([int(one.message.id, 16) for one in stored])
    MessageTable.update(is_agent_notice=True).where(is_own).execute(store.transactions.database)
    return stored
