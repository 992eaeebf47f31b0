"""*Forget* and *This isn't my conversation*, which end access and delete no message."""

from msgspec.structs import replace

from zmqchat.protocol.customer_profile import CustomerAttributes, Details, Edits
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.accounts import link_access
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile


def forget(transactions: Transactions, customer: str, *, is_visitor: bool) -> None:
    """End the earlier links, and all identities of a visitor. Others can sign in again anyway."""
    with transactions.write() as now_ms:
        details, edits = customer_profile.lock(transactions, now_ms, customer)
        customer_profile.save(transactions.database, customer, details, _end_links(edits, now_ms))
        if is_visitor:
            link_access.end_all(transactions, now_ms, customer)


def disown(transactions: Transactions, customer: str, link: LinkAccess) -> tuple[str, str]:
    """Remove the address that e-mails go to, and end its links and all access from them.

    Return the address that e-mails went to, and the one that they now go to.
    """
    database = transactions.database
    with transactions.write() as now_ms:
        details, edits = customer_profile.lock(transactions, now_ms, customer)
        address = details.preferred_email
        if link_access.read(database, customer).covers(link):  # it has just been corrected
            return address, address
        details = _remove_address(details, address.lower())
        edits = replace(_end_links(edits, now_ms), email="", verified_email="")
        customer_profile.save(database, customer, details, edits)
        link_access.end(transactions, now_ms, customer)
        return address, details.preferred_email


def _end_links(edits: Edits, now_ms: int) -> Edits:
    """Links are dated in seconds. This ends the current one, and the mailer uses the next."""
    return replace(edits, links_revoked_at=max(edits.links_revoked_at, now_ms) + 1000)


def _remove_address(details: Details, address: str) -> Details:
    def remove(given: CustomerAttributes) -> CustomerAttributes:
        is_same = given.email.lower() == address
        return replace(given, email="", is_email_verified=False) if is_same else given

    return replace(details, email="", said=remove(details.said), proven=remove(details.proven))
