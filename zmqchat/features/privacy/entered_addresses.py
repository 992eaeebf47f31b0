"""Finds all customers whose details have an e-mail address, also while the word index lags."""

import contextlib
from typing import Any

from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.search.customers import to_address_word
from zmqchat.protocol.customer_profile import list_addresses, smtp_address
from zmqchat.store.db import key_values
from zmqchat.store.db.clock import latest_plausible_ms
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery, read_once
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.messages import customer_profile
from zmqchat.store.migrations import read_now_ms
from zmqchat.store.models import CustomerDetailsTable, DetailsWordTable, fetch_rows


def find_customers(database: Database, address: str) -> list[str]:
    """List the customers with this normalized address. E-mail threads may be missing."""
    # The words are read last, so that a row that is indexed meanwhile is in one of the two.
    found = _read_unindexed(database).get(address, {}) | {
        row_id: name
        for row_id, name, *columns in _select_indexed(database, _to_words(address))
        if address in _decode_addresses(*columns)
    }
    return [found[row_id] for row_id in sorted(found)]


def _decode_addresses(details_json: str | None, edits: str | None) -> set[str]:
    entered = list_addresses(*customer_profile.decode(details_json, edits))
    return {normalize_address(one.address) for one in entered}


def _select_details() -> Any:
    table = CustomerDetailsTable
    return table.select(table.id, table.customer, table.details_json, table.edits)


@read_once
def _read_unindexed(database: Database) -> dict[str, dict[int, str]]:
    """Return the customers of `_list_unindexed`, by address and row."""
    found: dict[str, dict[int, str]] = {}
    for batch in batched(_list_unindexed(database)):
        query = _select_details().where(CustomerDetailsTable.id.in_(batch))
        for row_id, name, *columns in fetch_rows(database, query):
            for address in _decode_addresses(*columns):
                found.setdefault(address, {})[row_id] = name
    return found


def _list_unindexed(database: Database) -> set[int]:
    """List the rows whose words may be outdated: all of them, if a wrong clock leaves a doubt."""
    table = CustomerDetailsTable
    since_ms = int(key_values.get(database, key_values.DETAILS_WORDS_SINCE) or 0)
    is_checked = key_values.get(database, key_values.WORDS_CHECKED) is not None
    query = table.select(table.id)
    if is_checked and since_ms <= latest_plausible_ms(read_now_ms(database)):
        query = query.where(table.changed_at >= since_ms - LOOK_BACK_MS)
    return {row_id for (row_id,) in fetch_rows(database, query)}


def _to_words(address: str) -> list[str]:
    spellings = [address]
    with contextlib.suppress(ValueError):  # early releases stored Punycode as it was entered
        spellings.append(smtp_address(address))
    return [to_address_word(one) for one in spellings]


@PreparedQuery
def _select_indexed(words: list[str]) -> Any:
    return _select_details().join(DetailsWordTable).where(DetailsWordTable.word.in_(words))
