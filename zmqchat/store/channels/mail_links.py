"""The revocation of the sign-in links in chat mails that were shown to a third person.

Identities from those links stay valid, since they are most likely the customer's. To end them too,
use `customer_profile.revoke_links`.
"""

from collections.abc import Callable, Collection

from msgspec.structs import replace

from zmqchat.store.channels import receipts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_edits, customer_profile


def revoke(transactions: Transactions, keys: Collection[str]) -> None:
    """Revoke single links; see `tokens.to_revocation_key`."""
    with transactions.write():
        receipts.add_keys(transactions.database, keys)


def revoke_until(transactions: Transactions, customer: str, at_ms: int) -> None:
    """Revoke a customer's links up to the end of a second."""
    database = transactions.database
    with transactions.write() as now_ms:
        if not transactions.erased_names.is_erased(database, customer):
            details, edits = customer_profile.lock(transactions, now_ms, customer)
            edits = replace(edits, links_revoked_at=max(edits.links_revoked_at, at_ms + 1000))
            customer_profile.save(database, customer, details, edits)


def is_revoked(database: Database, customer: str, issued_at_s: int, key: str) -> bool:
    is_outdated = customer_edits.is_link_revoked(database, customer, issued_at_s)
    return is_outdated or receipts.has_key(database, key)


def is_to_former_address(
    database: Database, name_hash: Callable[[str], str], customer: str, address_key: str
) -> bool:
    """Whether a link went to a replaced address. Its time misses a mail that was just leaving."""
    details, edits = customer_profile.find_with_edits(database, customer)
    current_key = customer_profile.entered_address_key(name_hash, details.preferred_email)
    return edits.links_revoked_at > 0 and address_key not in ("", current_key)
