"""Takes a chat's answers away from an address that it has lost; see `Details.gets_mail_at`.

They become ordinary chat answers, which `answer_mails` sends to the current address. As replies,
they would show the former address's subject, quote and copies to a new, maybe unverified one.
"""

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from msgspec.structs import replace
from peewee import JOIN, fn

from zmqchat.protocol.delivery import EMAIL_CHANNEL, DeliveryState, FailureReason
from zmqchat.protocol.names import get_customer_channel
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.accounts import link_access
from zmqchat.store.cases import case_history, topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile, delivery_states, forgetting
from zmqchat.store.messages.delivery_states import DeliveryResult, Recorded
from zmqchat.store.models import (
    ConversationTable,
    DeliveryStateTable,
    EventTable,
    MessageTable,
    fetch_rows,
)
from zmqchat.store.outbound import answer_mails
from zmqchat.store.outbound.event_queue import IS_CHANNEL_ANSWER


def reroute(transactions: Transactions, customer: str) -> None:
    """Move the replies that have not reached a former address into the chat.

    Repeating this changes nothing. A reply that a node is handing over stays where it is.
    """
    is_chat = not get_customer_channel(customer)
    if is_chat and routes.filter_customers(transactions.reader, [customer]):
        with transactions.write() as now_ms:
            lock_case(transactions.database, customer)
            _reroute(transactions, now_ms, customer)


def _reroute(transactions: Transactions, now_ms: int, customer: str) -> None:
    database = transactions.database
    routes.end_former(database, now_ms, customer)
    for rows in batched(_list_undelivered(database, customer)):
        moved = routes.move_former(database, now_ms, customer, [seq for seq, _, _ in rows])
        for seq, message_id, event in rows:
            if seq in moved and event is not None:
                EventTable.delete().where(EventTable.id == event).execute(database)
                transactions.events.add_chat_mail(database.cursor(), customer, message_id, now_ms)


def _list_undelivered(database: Database, customer: str) -> list[tuple[Any, ...]]:
    """Return the seq, the id and the channel's event of each queued or lost answer."""
    message, event = MessageTable, EventTable
    is_event = (event.conversation == message.conversation) & (event.about == message.id)
    query = message.select(message.seq, message.id, event.id).join(ConversationTable)
    query = query.join(event, JOIN.LEFT_OUTER, on=is_event & IS_CHANNEL_ANSWER)
    is_undelivered = event.id.is_null(False) | case_history.may_be_lost()
    query = query.where(
        ConversationTable.customer == customer, is_undelivered, event.target.is_null()
    )
    return fetch_rows(database, query.order_by(message.seq))


def make_link_access(
    database: Database, name_hash: Callable[[str], str], customer: str
) -> LinkAccess:
    """Like `link_access.make`, with what `disown` needs once the address is gone."""
    link = link_access.make(database, customer)
    address = customer_profile.find(database, customer).preferred_email
    return _add_address(link, name_hash, customer, address)


def _add_address(
    link: LinkAccess, name_hash: Callable[[str], str], customer: str, address: str
) -> LinkAccess:
    if not address:
        return link
    return replace(
        link,
        recipient_hash=answer_mails.hash_recipient(name_hash, customer, address),
        disowned_key=customer_profile.to_disowned_key(name_hash, customer, address),
    )


class Disowned(NamedTuple):
    """The effects of `disown`."""

    removed: str  # the address that e-mails went to
    remaining: str  # the one that they now go to
    recorded: Recorded
    read_seq: int  # the customer's read mark


def disown(transactions: Transactions, customer: str, link: LinkAccess) -> Disowned | None:
    """Apply *This isn't my conversation*: remove the address, its links and its reading.

    That is the link's address, and one that its holder has entered instead. Return None if somebody
    else has just corrected it.
    """
    database, name_hash = transactions.database, transactions.erased_names.hash_name
    with transactions.write() as now_ms:
        lock_case(database, customer)
        details, edits = customer_profile.lock(transactions, now_ms, customer)
        if (ended := link_access.read(database, customer)).covers(link):
            return None
        address, since_ms = details.preferred_email, edits.links_revoked_at
        if ended.kept == link.id:  # he has changed the address
            since_ms = link.after_ms
        current = _add_address(
            link, name_hash, customer, details.email if link.recipient_hash else address
        )
        own = [one for one in dict.fromkeys((link, current)) if one.recipient_hash]
        edits = replace(forgetting.end_links(edits, now_ms), email="", verified_email="")
        for one in own:
            edits = customer_profile.add_disowned(edits, one.disowned_key)
        details = replace(details, email="")
        details = customer_profile.drop_disowned(transactions, customer, details, edits)
        customer_profile.save(database, customer, details, edits)
        link_access.end(transactions, now_ms, customer)
        recipients = [one.recipient_hash for one in own]
        recorded = undo_reading(transactions, now_ms, customer, recipients, since_ms, link.seq)
        row = topics.find_conversation(database, customer)
        read_seq = row.customer_read_seq if row else 0
        return Disowned(address, details.preferred_email, recorded, read_seq)


def undo_reading(
    transactions: Transactions,
    now_ms: int,
    customer: str,
    recipient_hashes: Sequence[str],
    since_ms: int,
    opened_seq: int = 0,
) -> Recorded:
    """Fail what a stranger was e-mailed since the customer's last chat message, and mark it unread.

    The answers after those fail too: his link has shown them, and no e-mail follows a read answer.
    Call this in the transaction that has removed the address, which the chat had from ``since_ms``.
    He opened the link after the message ``opened_seq``, so he may have written or read later ones.
    """
    database, message = transactions.database, MessageTable
    lock_case(database, customer)
    if not recipient_hashes or (row := topics.find_conversation(database, customer)) is None:
        return Recorded()
    in_conversation, is_own = message.conversation == row.id, message.author == customer
    by_mail = fn.COALESCE(message.client_id, "").startswith(f"{EMAIL_CHANNEL}:")
    written = message.select(fn.MAX(message.seq)).where(in_conversation, is_own, ~by_mail)
    if opened_seq:
        written = written.where(message.seq <= opened_seq)
    after_seq = written.scalar(database) or 0
    mailed = (
        answer_mails.find_first_mailed(database, customer, one, since_ms, after_seq=after_seq)
        for one in recipient_hashes
    )
    first_seq = min(filter(None, mailed), default=None)
    if first_seq is None and 0 < opened_seq < row.customer_read_seq:
        first_seq = opened_seq + 1
    if first_seq is None:
        return Recorded()
    unread = ConversationTable.update(customer_read_seq=min(row.customer_read_seq, first_seq - 1))
    unread.where(ConversationTable.id == row.id).execute(database)

    query = message.select(message.seq, DeliveryStateTable.attempts)
    query = query.join(DeliveryStateTable, JOIN.LEFT_OUTER).where(
        in_conversation, message.seq >= first_seq, ~is_own, ~message.is_withdrawn
    )
    attempts = dict(fetch_rows(database, query))
    _reroute(transactions, now_ms, customer)
    for seqs in batched(attempts):  # also the replies that have arrived
        routes.move_former(database, now_ms, customer, seqs)
    failure = (DeliveryState.FAILED, FailureReason.WRONG_RECIPIENT)
    results = [
        DeliveryResult(seq, *failure, attempt=attempt, recipient_hash=recipient_hashes[0])
        for seq, attempt in attempts.items()
    ]
    return delivery_states.apply(transactions, now_ms, customer, EMAIL_CHANNEL, results)
