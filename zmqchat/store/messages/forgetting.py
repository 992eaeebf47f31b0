"""*Forget*, which ends access and deletes no message."""

from msgspec.structs import replace

from zmqchat.protocol.customer_profile import Edits
from zmqchat.store.accounts import link_access
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile


def forget(transactions: Transactions, customer: str, *, is_visitor: bool) -> None:
    """End the earlier links, and all identities of a visitor. Others can sign in again anyway."""
    with transactions.write() as now_ms:
        details, edits = customer_profile.lock(transactions, now_ms, customer)
        customer_profile.save(transactions.database, customer, details, end_links(edits, now_ms))
        if is_visitor:
            link_access.end_all(transactions, now_ms, customer)


def end_links(edits: Edits, now_ms: int) -> Edits:
    """Links are dated in seconds. This ends the current one, and the mailer uses the next."""
    return replace(edits, links_revoked_at=max(edits.links_revoked_at, now_ms) + 1000)
