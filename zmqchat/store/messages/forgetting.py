"""*Forget* and *This isn't my conversation*, which end access and delete no message."""

from typing import NamedTuple

from msgspec.structs import replace

from zmqchat.protocol.customer_profile import Edits
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.accounts import link_access
from zmqchat.store.cases import topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile
from zmqchat.store.messages.delivery_states import Recorded
from zmqchat.store.outbound import former_addresses


class Disowned(NamedTuple):
    """The effects of `disown`."""

    removed: str  # the address that e-mails went to
    remaining: str  # the one that they now go to
    recorded: Recorded
    read_seq: int  # the customer's read mark


def forget(transactions: Transactions, customer: str, *, is_visitor: bool) -> None:
    """End the earlier links, and all identities of a visitor. Others can sign in again anyway."""
    with transactions.write() as now_ms:
        details, edits = customer_profile.lock(transactions, now_ms, customer)
        customer_profile.save(transactions.database, customer, details, _end_links(edits, now_ms))
        if is_visitor:
            link_access.end_all(transactions, now_ms, customer)


def disown(transactions: Transactions, customer: str, link: LinkAccess) -> Disowned | None:
    """Remove the address that e-mails go to, end all access from its links, and undo its reading.

    Return None if the link's address has just been corrected.
    """
    database = transactions.database
    with transactions.write() as now_ms:
        lock_case(database, customer)
        details, edits = customer_profile.lock(transactions, now_ms, customer)
        if link_access.read(database, customer).covers(link):
            return None
        address, since_ms = details.preferred_email, edits.links_revoked_at
        edits = replace(_end_links(edits, now_ms), email="", verified_email="")
        edits = customer_profile.add_disowned(transactions, customer, edits, address)
        details = replace(details, email="")
        details = customer_profile.drop_disowned(transactions, customer, details, edits)
        customer_profile.save(database, customer, details, edits)
        link_access.end(transactions, now_ms, customer)
        recorded = former_addresses.undo_reading(transactions, now_ms, customer, address, since_ms)
        row = topics.find_conversation(database, customer)
        read_seq = row.customer_read_seq if row else 0
        return Disowned(address, details.preferred_email, recorded, read_seq)


def _end_links(edits: Edits, now_ms: int) -> Edits:
    """Links are dated in seconds. This ends the current one, and the mailer uses the next."""
    return replace(edits, links_revoked_at=max(edits.links_revoked_at, now_ms) + 1000)
