"""Ends the access that browsers have gained through the links in a customer's e-mails.

An identity from a link carries a `LinkAccess`, as do its renewals, tickets and file tokens. The
account holds an `EndedAccess`, against which every request and socket is checked. The customer's
own identities carry none, so they stay valid, until a visitor chooses *Forget*.
"""

import secrets

from zmqchat.protocol.client_events import Role
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import EndedAccess
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ConversationTable

ID_BYTES = 8
ENDED = "access has ended: the chat was forgotten, or its e-mail address has changed"


def read(database: Database, customer: str) -> EndedAccess:
    account = accounts.find(database, customer)
    return EndedAccess() if account is None else account.ended_access


def make(database: Database, customer: str) -> LinkAccess:
    """Return the access for a browser that opens a link.

    Call this before checking the link, so that a concurrent `end` stops one of the two.
    """
    table = ConversationTable
    seq = table.select(table.last_seq).where(table.customer == customer).scalar(database)
    return LinkAccess(secrets.token_hex(ID_BYTES), read(database, customer).at_ms, seq or 0)


def end(
    transactions: Transactions, now_ms: int, customer: str, keep: LinkAccess | None = None
) -> None:
    """End all access from links except ``keep``, in a transaction that has locked the customer.

    The kept browser needs no new token, so a lost response cannot lock it out.
    """
    ended = read(transactions.database, customer)
    kept = "" if keep is None or ended.covers(keep) else keep.id
    at_ms = max(now_ms, ended.at_ms + 1)
    save(transactions, now_ms, customer, ended._replace(at_ms=at_ms, kept=kept))


def end_all(transactions: Transactions, now_ms: int, visitor: str) -> None:
    """Like `end`, but also end the identities without a link. A visitor never gets another."""
    at_ms = max(now_ms, read(transactions.database, visitor).at_ms + 1)
    save(transactions, now_ms, visitor, EndedAccess(at_ms, forgotten_at_ms=now_ms))


def save(transactions: Transactions, now_ms: int, customer: str, ended: EndedAccess) -> None:
    """Store ``ended`` in a transaction. A missing account is created: its tokens would be valid."""
    accounts.get_or_create(transactions, now_ms, customer, Role.CUSTOMER, customer)
    values = {
        "link_access_ended_at": ended.at_ms,
        "link_access_kept": ended.kept or None,
        "forgotten_at": ended.forgotten_at_ms or None,
    }
    accounts.change(transactions.database, now_ms, customer, **values)
