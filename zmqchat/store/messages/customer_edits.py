"""An agent's edits of a customer's name and e-mail address.

The new values replace the account's display name and `Details.email`, so everything that reads
those follows. `Edits` records only where they came from.
"""

from typing import NamedTuple

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.cases.case_entries import check_access
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import conversations, customer_profile

AUDIT_ACTION = "customer_edited"


class CustomerEdit(NamedTuple):
    """Validated new values; None leaves a value unchanged."""

    agent: str
    viewer: Viewer
    display_name: str | None
    email: str | None
    seen_name: str | None = None  # the values that the agent saw; None accepts any
    seen_email: str | None = None


def apply(transactions: Transactions, customer: str, edit: CustomerEdit) -> bool:
    """Store and record an edit; return whether anything changed."""
    database = transactions.database
    with transactions.write() as now_ms:
        check_access(database, edit.viewer, customer)
        old_details, edits = customer_profile.lock(transactions, now_ms, customer)
        details, changed = old_details, []
        if edit.display_name is not None:
            new_name = transactions.mask(edit.display_name)
            old_name = _rename(transactions, now_ms, customer, new_name)
            if old_name != new_name:
                _check_seen(edit.seen_name, old_name)  # a refusal rolls the new name back
                own_name = edits.replaced_name if edits.name == old_name else old_name
                edits = replace(edits, name=new_name, replaced_name=own_name)
                changed.append("name")
        if edit.email is not None and edit.email != details.email:
            _check_seen(edit.seen_email, details.email)
            details, edits = replace(details, email=edit.email), replace(edits, email=edit.email)
            if customer_profile.changes_address(old_details, details):
                edits = customer_profile.revoke_links(
                    transactions, now_ms, customer, old_details, edits
                )
            changed.append("email")
        if changed:
            customer_profile.save(database, customer, details, edits)
            # Without the values, since the log outlives the customer's details.
            entry = AuditEntry(AUDIT_ACTION, edit.agent, customer, detail=", ".join(changed))
            audit_log.add(transactions, now_ms, entry)
            transactions.events.add_customer_edit(database.cursor(), customer, now_ms)
        return bool(changed)


def _check_seen(seen: str | None, current: str) -> None:
    if seen is not None and seen != current:
        refusal = Refused(ErrorCode.SETTING_CONFLICT, "the customer's name or address has changed")
        refusal.data = {"current": current}
        raise refusal


def _rename(transactions: Transactions, now_ms: int, customer: str, display_name: str) -> str:
    """Set a customer's display name, and return the previous one."""
    database = transactions.database
    if accounts.find(database, customer) is None and not conversations.last_seq(database, customer):
        raise Refused(ErrorCode.NOT_FOUND, f"there is no customer {customer!r}")
    account = accounts.get_or_create(transactions, now_ms, customer, Role.CUSTOMER, customer)
    if account.role is not Role.CUSTOMER:
        raise Refused(ErrorCode.FORBIDDEN, f"{customer!r} is not a customer")
    if account.display_name != display_name:
        accounts.change(database, now_ms, customer, display_name=display_name)
    return account.display_name


def name_for_token(database: Database, customer: str, name_in_token: str) -> str:
    """Return a site user's display name: the edited one, until the site sends a new name."""
    edits = customer_profile.find_with_edits(database, customer)[1]
    if edits.replaced_name != name_in_token:
        return name_in_token
    account = accounts.find(database, customer)
    return edits.name if account and account.display_name == edits.name else name_in_token


def take_token_name(transactions: Transactions, customer: str, name_in_token: str) -> str | None:
    """Rename an existing site user by `name_for_token`; return the name if it has changed."""

    def find_new_name(database: Database) -> str | None:
        account = accounts.find(database, customer)
        if account is None or account.role is not Role.CUSTOMER:
            return None
        name = transactions.mask(name_for_token(database, customer, name_in_token))
        return None if name == account.display_name else name

    if find_new_name(transactions.reader) is None:
        return None  # the usual case, without a write transaction
    with transactions.write() as now_ms:
        if (name := find_new_name(transactions.database)) is not None:
            accounts.change(transactions.database, now_ms, customer, display_name=name)
        return name


def is_link_revoked(database: Database, customer: str, issued_at_s: int) -> bool:
    """Whether all links up to this one were revoked, such as by a change of the address."""
    edits = customer_profile.find_with_edits(database, customer)[1]
    return issued_at_s < edits.links_revoked_at // 1000
