"""Customer details, one row per customer; see `zmqchat.protocol.customer_profile`.

The details are stored as JSON in the column ``details_json``.
"""

from collections.abc import Callable, Collection
from typing import Any

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.customer_profile import (
    CustomerAttributes,
    Details,
    Edits,
    clean_email,
    smtp_address,
)
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.accounts import link_access
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages.masked_details import mask_details
from zmqchat.store.models import CustomerDetailsTable

MAX_DISOWNED = 20  # per customer

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(Details).decode
_decode_edits = msgspec.json.Decoder(Edits).decode


def find(database: Database, customer: str) -> Details:
    details, _ = find_with_edits(database, customer)
    return details


def find_with_edits(database: Database, customer: str) -> tuple[Details, Edits]:
    for details, edits in _select_row(database, customer):
        return decode(details, edits)
    return Details(), Edits()


@PreparedQuery
def _select_row(customer: str) -> Any:
    table = CustomerDetailsTable
    return table.select(table.details_json, table.edits).where(table.customer == customer)


def decode(details_json: str | None, edits: str | None) -> tuple[Details, Edits]:
    return _decode(details_json or "{}"), _decode_edits(edits or "{}")


def find_all(database: Database, customers: Collection[str]) -> dict[str, Details]:
    found = dict.fromkeys(customers, Details())
    for batch in batched(customers):
        found |= {name: _decode(encoded) for name, encoded in _select_all(database, list(batch))}
    return found


@PreparedQuery
def _select_all(customers: list[str]) -> Any:
    table = CustomerDetailsTable
    return table.select(table.customer, table.details_json).where(table.customer.in_(customers))


def update(
    transactions: Transactions,
    customer: str,
    changes: dict[str, Any],
    link: LinkAccess | None = None,
) -> tuple[Details, Edits, bool]:
    """Update a customer's details. Return the stored row, and whether anything changed.

    ``link`` is the caller's, who keeps that access if the address changes. Raise `Refused` if the
    customer was erased.
    """
    if transactions.masks_card_numbers:
        changes = mask_details(changes, transactions.mask)

    def changed(details: Details, edits: Edits) -> tuple[Details, Edits]:
        if "email" in changes:  # the address is now the customer's own
            edits = msgspec.structs.replace(edits, email="")
        details = msgspec.structs.replace(details, **changes)
        return drop_disowned(transactions, customer, details, edits), edits

    current = find_with_edits(transactions.reader, customer)
    if changed(*current) == current:
        return *current, False  # the usual case, without a write transaction
    with transactions.write() as now_ms:
        old_details, edits = lock(transactions, now_ms, customer)
        details, edits = changed(old_details, edits)
        if changes_address(old_details, details):
            edits = revoke_links(transactions, now_ms, customer, old_details, edits, keep=link)
        save(transactions.database, customer, details, edits)
        return details, edits, True


def add_disowned(edits: Edits, key: str) -> Edits:
    others = (one for one in edits.disowned if one != key)
    return msgspec.structs.replace(edits, disowned=(*others, key)[-MAX_DISOWNED:])


def is_disowned(transactions: Transactions, customer: str, edits: Edits, address: str) -> bool:
    return bool(edits.disowned and address) and (
        to_disowned_key(transactions.erased_names.hash_name, customer, address) in edits.disowned
    )


def to_disowned_key(name_hash: Callable[[str], str], customer: str, address: str) -> str:
    return name_hash(f"disowned for {customer}: {address.lower()}")[:16]


def drop_disowned(
    transactions: Transactions, customer: str, details: Details, edits: Edits
) -> Details:
    """Remove a disowned address that a site repeats with each visit, unless it was also entered."""

    def drop(given: CustomerAttributes) -> CustomerAttributes:
        is_entered = given.email.lower() == details.email.lower()
        if is_entered or not is_disowned(transactions, customer, edits, given.email):
            return given
        return msgspec.structs.replace(given, email="", is_email_verified=False)

    return msgspec.structs.replace(details, said=drop(details.said), proven=drop(details.proven))


def changes_address(old: Details, new: Details) -> bool:
    """Whether the address that e-mails go to is added, changed or removed."""
    return old.preferred_email.lower() != new.preferred_email.lower()


def revoke_links(
    transactions: Transactions,
    now_ms: int,
    customer: str,
    old: Details,
    edits: Edits,
    *,
    keep: LinkAccess | None = None,
) -> Edits:
    """End the links to a former address, and all access that came from them except ``keep``.

    Call this after `lock` if `changes_address`, and `save` the result.
    """
    # A stranger who has removed the mistyped address was kept, but only until the next one.
    if old.preferred_email or link_access.read(transactions.database, customer).kept:
        link_access.end(transactions, now_ms, customer, keep)
    if not old.preferred_email:
        return edits
    revoked_at = max(now_ms, edits.links_revoked_at + 1)  # a lower time would revive links
    return msgspec.structs.replace(edits, links_revoked_at=revoked_at, verified_email="")


def verify_email(transactions: Transactions, customer: str, key: str) -> bool:
    """Mark the entered address as verified, if it has this key; return whether that is new."""
    with transactions.write() as now_ms:
        details, edits = lock(transactions, now_ms, customer)
        hash_name, email = transactions.erased_names.hash_name, details.email
        if email in ("", edits.verified_email) or entered_address_key(hash_name, email) != key:
            return False
        edits = msgspec.structs.replace(edits, verified_email=email)
        save(transactions.database, customer, details, edits)
        return True


def lock(transactions: Transactions, now_ms: int, customer: str) -> tuple[Details, Edits]:
    """Lock and read a customer's row in a transaction, so that no concurrent change is lost."""
    database = transactions.database
    if transactions.erased_names.is_erased(database, customer):
        raise Refused(ErrorCode.ERASED, repr(customer))
    _insert_empty_row(database, customer, now_ms)
    _touch_row(database, customer, now_ms)
    return find_with_edits(database, customer)


@PreparedQuery
def _insert_empty_row(customer: str, now_ms: int) -> Any:
    query = CustomerDetailsTable.insert(customer=customer, details_json="{}", changed_at=now_ms)
    return query.on_conflict_ignore()


@PreparedQuery
def _touch_row(customer: str, now_ms: int) -> Any:
    table = CustomerDetailsTable
    return table.update(changed_at=now_ms).where(table.customer == customer)


def save(database: Database, customer: str, details: Details, edits: Edits) -> None:
    """Write a row that `lock` has locked."""
    edits_json = None if edits == Edits() else _encode(edits).decode()
    _update_row(database, customer, _encode(details).decode(), edits_json)


@PreparedQuery
def _update_row(customer: str, details_json: str, edits: str | None) -> Any:
    table = CustomerDetailsTable
    return table.update(details_json=details_json, edits=edits).where(table.customer == customer)


# Unsubscribed addresses: each is stored as a hash, and is not linked to a customer.


def address_key(name_hash: Callable[[str], str], address: str) -> str:
    """Return the settings key that marks an address as unsubscribed."""
    return f"no_mail_{name_hash(address.lower())[:48]}"  # not casefold: straße.de is not strasse.de


def entered_address_key(name_hash: Callable[[str], str], address: str) -> str:
    """Return the key that the e-mails to an entered address carry; "" if it is invalid."""
    try:
        return address_key(name_hash, smtp_address(clean_email(address)))
    except ValueError:
        return ""


def unsubscribe(transactions: Transactions, key: str) -> None:
    key_values.set_default(transactions.database, key, "")


def is_unsubscribed(database: Database, key: str) -> bool:
    return key_values.get(database, key) is not None


def list_address_keys(name_hash: Callable[[str], str], address: str) -> set[str]:
    # An old key is the hash of the address as it was entered.
    return {address_key(name_hash, address), entered_address_key(name_hash, address)} - {""}


def is_address_unsubscribed(
    database: Database, name_hash: Callable[[str], str], address: str
) -> bool:
    return any(is_unsubscribed(database, key) for key in list_address_keys(name_hash, address))
