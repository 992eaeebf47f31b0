"""Reads what the teams' field rules need; see docs/reference/team-rules.md.

Only two kinds of field count: those in a token that the site has signed, and those in the
customer's record. A page's own fields, under ``said``, are never read here.
"""

import collections
import functools
from collections.abc import Collection, Iterable
from typing import Any

import msgspec
from peewee import SQL, fn

from zmqchat.config.field_rules import Fields, merge_fields
from zmqchat.protocol.cases import CaseAction
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import (
    CaseEntryTable,
    ConversationTable,
    CustomerDetailsTable,
    MessageTable,
)
from zmqchat.store.models.customer_records import CustomerRecordTable

_DETAILS, _RECORD, _HANDED_OVER, _HAS_WRITTEN = range(4)  # the kinds of row

_decode_record = msgspec.json.Decoder(dict[str, str]).decode


class CustomerFields:
    """The trusted fields of some customers, and what prevents a new team for them."""

    def __init__(self, rows: Iterable[tuple[Any, ...]]) -> None:
        self._rows = rows

    @functools.cached_property
    def _by_customer(self) -> dict[str, dict[int, str]]:
        found: dict[str, dict[int, str]] = collections.defaultdict(dict)
        for customer, kind, text in self._rows:
            found[customer][kind] = text
        return found

    def get(self, customer: str) -> Fields:
        """The record's value of a field replaces the token's, as it does at the desk."""
        texts = self._by_customer[customer]
        details, _ = customer_profile.decode(texts.get(_DETAILS), None)
        return merge_fields(details.proven.fields, _decode_record(texts.get(_RECORD, "{}")))

    def was_handed_over(self, customer: str) -> bool:
        """Whether a conversation that is done has an entry that names a team."""
        return _HANDED_OVER in self._by_customer[customer]

    def has_written(self, customer: str) -> bool:
        return _HAS_WRITTEN in self._by_customer[customer]


def request(database: Database, customers: Collection[str]) -> CustomerFields:
    """Ask within a transaction. On a server, this shares the next statement's round trip."""
    parts = [_select.defer(database, list(batch)) for batch in batched(customers)]
    return CustomerFields(row for part in parts for row in part)


def read(database: Database, customers: Collection[str]) -> CustomerFields:
    return CustomerFields([row for one in batched(customers) for row in _select(database, [*one])])


def read_for_address(database: Database, address: str) -> dict[str, str]:
    """Return the fields that were set on an e-mail conversation; they belong to its address."""
    rows = _select_for_address(database, address)
    return _decode_record(rows[0][0]) if rows else {}


@PreparedQuery
def _select_for_address(address: str) -> Any:
    table = CustomerRecordTable
    return table.select(table.fields_json).where(table.customer == "", table.address == address)


@PreparedQuery
def _select(customers: list[str]) -> Any:
    details, record, table = CustomerDetailsTable, CustomerRecordTable, ConversationTable
    entry, message = CaseEntryTable, MessageTable
    # COALESCE avoids the large indexes on kind and author.
    handovers = entry.select(entry.id).where(
        entry.conversation == table.id,
        fn.COALESCE(entry.kind, "") == str(CaseAction.ASSIGN),
        entry.team.is_null(False),
    )
    own_messages = message.select(message.id).where(
        message.conversation == table.id, fn.COALESCE(message.author, "") == table.customer
    )

    def select(model: Any, kind: int, text: Any, *conditions: Any) -> Any:
        query = model.select(model.customer, SQL(str(kind)), text)
        return query.where(model.customer.in_(customers), *conditions)

    def has_any(query: Any) -> Any:
        """With EXISTS, MySQL may read all rows of a long conversation."""
        return fn.COALESCE(query.limit(1), -1) != -1

    return (
        select(details, _DETAILS, details.details_json)
        + select(record, _RECORD, record.fields_json)
        + select(table, _HANDED_OVER, SQL("NULL"), table.is_done, has_any(handovers))
        + select(table, _HAS_WRITTEN, SQL("NULL"), has_any(own_messages))
    )
