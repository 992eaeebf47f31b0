"""Narrows a scope by a customer's address or name, or by a thread's subject."""

import unicodedata
from collections.abc import Collection
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.features.search.customers import EMAIL_SOURCE, NAME_SOURCE, strip_separators
from zmqchat.features.search.scope import Scope, any_of, has_row, read_ids_if_few
from zmqchat.features.search.word_index import MAX_CHAR, WordSource
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.protocol.search_text import fold
from zmqchat.store.channels.address_tags import adds_tag
from zmqchat.store.channels.contacts import IS_EMAIL
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import (
    ConversationTable,
    CustomerDetailsTable,
    UserTable,
    UserWordTable,
    fetch_rows,
)
from zmqchat.store.models.channels import ChannelAddressTable

_EMAIL_PATHS = ("$.email", "$.proven.email", "$.said.email")  # in `Details`
OWN_CHANNEL = ChannelAddressTable.select().where(
    ChannelAddressTable.customer == ConversationTable.customer
)
_OWN_DETAILS = CustomerDetailsTable.select().where(
    CustomerDetailsTable.customer == ConversationTable.customer
)


class NameTest(NamedTuple):
    """A condition on conversations, and queries for the ids of those that satisfy it."""

    condition: Any
    candidates: list[Any]


def by_account(database: Database, scope: Scope, name: str) -> Scope:
    is_named = ConversationTable.customer == name
    candidates = ConversationTable.select(ConversationTable.id).where(is_named)
    return scope.narrow(database, is_named, [candidates])


def by_account_prefix(database: Database, scope: Scope, prefix: str) -> Scope:
    """Find customers who are shown by their account's name, as in open mode. Case matters."""
    name = ConversationTable.customer
    has_prefix = (name >= prefix) & (name < prefix + MAX_CHAR)
    named = UserTable.select().where(UserTable.name == name, UserTable.display_name != "")
    candidates = ConversationTable.select(ConversationTable.id).where(has_prefix)
    if not read_ids_if_few(database, [candidates]):  # too many share a site's prefix
        return scope.with_lengths({})
    return scope.narrow(database, has_prefix & ~has_row(named), [candidates])


def by_address(database: Database, scope: Scope, address: str) -> Scope:
    """``address`` is in lower case, and may be ``@domain``. A thread has only its own address.

    An address also finds the threads that came from it with a ``+tag`` in ``Reply-To``.
    """
    is_contact = _is_address(ChannelAddressTable.address, address) & IS_EMAIL
    is_thread = has_row(OWN_CHANNEL.where(ChannelAddressTable.thread != ""))
    in_details = has_row(_OWN_DETAILS.where(_details_have(address))) & ~is_thread
    word = strip_separators(fold(address))
    candidates = [
        _select_by_word(EMAIL_SOURCE, CustomerDetailsTable.customer, word, word + MAX_CHAR),
        select_by_channel(is_contact),
    ]
    if not address.startswith("@"):
        table = ChannelAddressTable
        is_tagged = adds_tag(table.address, address) & (table.via == address)
        candidates.append(select_by_channel(is_tagged))
        is_contact |= is_tagged
    return scope.narrow(database, has_row(OWN_CHANNEL.where(is_contact)) | in_details, candidates)


def make_name_test(word: str, *, is_whole: bool) -> NameTest:
    """Match the beginning of a word in the customer's name, handle or address."""
    # After a whole word, allow a hyphen, comma or full stop, which all sort before "0", or an "@".
    whole = [(word, word + "0"), (word + "@", word + "@" + MAX_CHAR)]
    ranges = whole if is_whole else [(word, word + MAX_CHAR)]
    conditions, candidates = [], []
    for source, customer in (
        (NAME_SOURCE, UserTable.name),
        (EMAIL_SOURCE, CustomerDetailsTable.customer),
    ):
        own = source.model.select().where(customer == ConversationTable.customer)
        has_word = any_of([source.has_word(start, end) for start, end in ranges])
        conditions.append(has_row(own.where(has_word)))
        candidates += [_select_by_word(source, customer, start, end) for start, end in ranges]
    return NameTest(any_of(conditions), candidates)


def make_variant_test(word: str, letters: str) -> NameTest:
    """Like `make_name_test`, but with ``letters``, only in names that have one of them."""
    if not letters:
        return make_name_test(word, is_whole=False)
    cased = letters + letters.upper()
    forms = [*cased, *(unicodedata.normalize("NFD", letter) for letter in cased)]
    has_letter = any_of([fn.INSTR(UserTable.display_name, form) > 0 for form in forms])
    own = UserTable.select().where(UserTable.name == ConversationTable.customer, has_letter)
    condition = has_row(own.where(NAME_SOURCE.has_word(word, word + MAX_CHAR)))
    candidates = _select_by_word(NAME_SOURCE, UserTable.name, word, word + MAX_CHAR)
    return NameTest(condition, [candidates.where(has_letter)])


def make_split_test(splits: list[tuple[str, str]], *, is_whole: bool) -> NameTest:
    """Match a name in which one word ends with a split's first part, and one has the second."""
    table, end = UserWordTable, "0" if is_whole else MAX_CHAR
    has_parts = any_of(
        [(table.word == first) & NAME_SOURCE.has_word(rest, rest + end) for first, rest in splits]
    )
    has_space = any_of([fn.INSTR(UserTable.display_name, one) > 0 for one in " \u00a0\u3000"])
    names = table.select(_conversation_id(UserTable.name)).join(UserTable)
    names = names.where(table.word.in_([first for first, _ in splits]), has_space, has_parts)
    return NameTest(has_row(names.where(UserTable.name == ConversationTable.customer)), [names])


def make_phone_test(digits: str) -> NameTest:
    """Also match within a number in the name or handle, which may begin with a country code."""
    word = UserWordTable.word
    has_digits = fn.INSTR(word, digits) > 0
    numbers = _select_by_word(NAME_SOURCE, UserTable.name, "0", "9" + MAX_CHAR).where(has_digits)
    is_own = has_row(numbers.where(UserTable.name == ConversationTable.customer))
    condition, candidates = make_name_test(digits, is_whole=False)
    return NameTest(condition | is_own, [*candidates, numbers])


def by_exact_subject(database: Database, scope: Scope, subjects: list[str]) -> Scope:
    column = ChannelAddressTable.subject
    is_equal = fn.LENGTH(column).in_([fn.LENGTH(subject) for subject in subjects])  # faster
    is_equal &= fn.LOWER(column).in_([fn.LOWER(subject) for subject in subjects])
    condition = has_row(OWN_CHANNEL.where(is_equal))
    return scope.narrow(database, condition, [select_by_channel(is_equal)])


def find_verified(database: Database, customers: Collection[str], address: str) -> set[str]:
    """Return those of the customers who have proved the address, or one at the ``@domain``."""
    channel, details, names = ChannelAddressTable, CustomerDetailsTable, list(customers)
    is_proven = channel.is_verified & _is_address(channel.address, address) & IS_EMAIL
    query = channel.select(channel.customer).where(channel.customer.in_(names), is_proven)
    verified = {name for (name,) in fetch_rows(database, query)}
    profiles = details.select(details.customer, details.details_json, details.edits)
    for name, *columns in fetch_rows(database, profiles.where(details.customer.in_(names))):
        for one in list_addresses(*customer_profile.decode(*columns)):
            own = one.address.lower()
            if one.verified and address in (own, own[own.rfind("@") :]):
                verified.add(name)
    return verified


def _is_address(column: Any, address: str) -> Any:
    if address.startswith("@"):
        return fn.SUBSTR(column, -len(address)) == address
    return column == address


def _details_have(address: str) -> Any:
    values = [fn.JSON_EXTRACT(CustomerDetailsTable.details_json, path) for path in _EMAIL_PATHS]
    emails = [fn.LOWER(fn.REPLACE(value, '"', "")) for value in values]  # MySQL keeps the quotes
    return any_of([_is_address(email, address) for email in emails])


def _select_by_word(source: WordSource, customer: Any, start: str, end: str) -> Any:
    table: Any = source.word
    query = table.select(_conversation_id(customer)).join(source.model)
    return query.where(table.word >= start, table.word < end)


def select_by_channel(condition: Any) -> Any:
    table = ChannelAddressTable
    return table.select(_conversation_id(table.customer)).where(condition)


def _conversation_id(customer: Any) -> Any:
    table = ConversationTable
    return table.select(table.id).where(table.customer == customer)
