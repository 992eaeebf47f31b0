"""Finds conversations by the whole value of a customer's field; see `field_index`."""

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from msgspec.structs import replace
from peewee import JOIN, SQL, Select, fn

from zmqchat.features.search import field_index
from zmqchat.features.search.field_index import hash_value, list_details_fields, list_record_fields
from zmqchat.features.search.records import ConversationMatch, FoundField
from zmqchat.features.search.scope import Scope, has_row
from zmqchat.store.channels.contacts import IS_EMAIL
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import ConversationTable, CustomerDetailsTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.models.search import DetailsFieldTable, RecordFieldTable


class _Lookup(NamedTuple):
    """One way from the index to conversations."""

    index: Any
    by_customer: Any  # a query of the rows with fields, for a condition on the customer
    by_id: Any  # the same rows, for a condition on their ids
    customer: Any  # the column with the conversation's name
    encoded: Any  # the column with the fields
    decode: Callable[[str], list[FoundField]]


_BY_ACCOUNT = _Lookup(
    RecordFieldTable,
    CustomerRecordTable.select().where(CustomerRecordTable.address == ""),
    CustomerRecordTable.select().where(CustomerRecordTable.address == ""),
    CustomerRecordTable.customer,
    CustomerRecordTable.fields_json,
    list_record_fields,
)
_IS_CONTACT = (ChannelAddressTable.address == CustomerRecordTable.address) & IS_EMAIL
# CROSS JOIN fixes the order. SQLite would start with all records whose customer is "".
_BY_ADDRESS = _BY_ACCOUNT._replace(
    by_customer=ChannelAddressTable.select()
    .join(CustomerRecordTable, JOIN.CROSS)
    .where(_IS_CONTACT, CustomerRecordTable.customer == ""),
    by_id=CustomerRecordTable.select()
    .join(ChannelAddressTable, JOIN.CROSS)
    .where(_IS_CONTACT, CustomerRecordTable.address != ""),
    customer=ChannelAddressTable.customer,
)
_BY_DETAILS = _Lookup(
    DetailsFieldTable,
    CustomerDetailsTable.select(),
    CustomerDetailsTable.select(),
    CustomerDetailsTable.customer,
    CustomerDetailsTable.details_json,
    list_details_fields,
)


class FieldSearch:
    """Looks up one value. All methods block."""

    def __init__(self, database: Database, value: str) -> None:
        self._database = database
        self._key = key = hash_value(value)
        self._lookups: list[tuple[_Lookup, str]] = []  # with their keys, the verified ones first
        self.is_complete = not key or field_index.is_complete(database)
        if not key:
            return
        claim = hash_value(value, unverified=True)
        ((in_record, in_token, in_page),) = _select_presence(database, key, claim)
        if in_record:
            self._lookups += [(_BY_ACCOUNT, key), (_BY_ADDRESS, key)]
        if in_token:
            self._lookups.append((_BY_DETAILS, key))
        if in_page:
            self._lookups.append((_BY_DETAILS, claim))

    def list_scopes(self, scope: Scope) -> Iterator[Scope]:
        """Yield the parts of a scope whose customers have the value."""
        for (index, by_customer, by_id, customer, *_), key in self._lookups:
            is_own = ConversationTable.customer == customer
            is_entry = (index.owner == by_id.model.id) & (index.word == key)
            condition = has_row(by_customer.where(is_own, has_row(index.select().where(is_entry))))
            own_id = ConversationTable.select(ConversationTable.id).where(is_own)
            indexed = by_id.model.id.in_(index.select(index.owner).where(index.word == key))
            yield scope.narrow(self._database, condition, [by_id.select(own_id).where(indexed)])

    def add_fields(self, matches: list[ConversationMatch]) -> list[ConversationMatch]:
        """Add the field with the value to each match that has one, preferring a verified field."""
        if not self._lookups:
            return matches
        names = [match.conversation for match in matches]
        found: dict[str, FoundField] = {}
        for (_, by_customer, _, customer, column, decode), _key in self._lookups:
            query = by_customer.select(customer, column).where(customer.in_(names))
            for name, encoded in fetch_rows(self._database, query):
                for field in decode(encoded):
                    if name not in found and hash_value(field.value) == self._key:
                        found[name] = field
        return [replace(match, field=found.get(match.conversation)) for match in matches]


@PreparedQuery
def _select_presence(key: str, claim: str) -> Any:
    """Select where the value occurs. Most queries are no value, and need no further lookup."""
    places: Any = ((RecordFieldTable, key), (DetailsFieldTable, key), (DetailsFieldTable, claim))
    queries = [table.select(SQL("1")).where(table.word == word) for table, word in places]
    return Select(columns=[fn.EXISTS(query) for query in queries])
