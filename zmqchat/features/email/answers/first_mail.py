"""Stores the e-mail of ``POST /api/mails``, which starts a thread. The desk uses `letters`."""

from collections.abc import Callable
from typing import NamedTuple

from msgspec.structs import replace

from zmqchat.config import MailboxConfig
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.answers import imported
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.store.cases import topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import addresses, routes
from zmqchat.store.database import Store
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer, may_change


class FirstMail(NamedTuple):
    """A checked request."""

    mailbox: MailboxConfig
    to: str
    subject: str
    request_key: str  # equal for a repeated request
    make_draft: Callable[[str], Draft]  # receives the customer's name


def add(transactions: Transactions, store: Store, viewer: Viewer, mail: FirstMail) -> Stored:
    """Store the message and its route. A repeated request changes nothing."""
    database, mailbox, to = transactions.database, mail.mailbox, mail.to
    contact = addresses.Contact(EMAIL_CHANNEL, mailbox.channel, to, site=mailbox.site, email=to)
    with transactions.write() as now_ms:
        imported.claim(database, mailbox.channel, to)
        if mailbox.conversation_per == "thread":
            contact = contact._replace(thread=mail.request_key, subject=mail.subject)
        customer = addresses.get_or_create(transactions, now_ms, contact)
        lock_case(database, customer)
        row = topics.find_conversation(database, customer)
        if row is not None and not may_change(viewer, row.team, row.assignee):
            raise Refused(
                ErrorCode.FORBIDDEN,
                "another team has the conversation with this address",
                reason="other_team",
            )
        draft = replace(mail.make_draft(customer), team=mailbox.team, starts_thread=True)
        (stored,) = store.append_in_transaction(now_ms, [draft])
        if not stored.duplicate:
            route = ReplyRoute(
                mailbox.channel, to, subject=mail.subject, first_seq=stored.message.seq
            )
            routes.add(database, now_ms, customer, stored.message.seq - 1, route)
        return stored
