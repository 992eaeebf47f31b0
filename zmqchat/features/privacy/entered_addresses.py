"""Finds all customers whose details have an e-mail address, also while the word index lags."""

import contextlib
from collections.abc import Iterator

from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.search.customers import to_address_word
from zmqchat.protocol.customer_profile import list_addresses, smtp_address
from zmqchat.store.db import key_values
from zmqchat.store.db.clock import latest_plausible_ms
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.messages import customer_profile
from zmqchat.store.migrations import read_now_ms
from zmqchat.store.models import CustomerDetailsTable, DetailsWordTable, fetch_rows


def find_customers(database: Database, address: str) -> Iterator[str]:
    """Yield the customers with this normalized address. E-mail threads may be missing."""
    table = CustomerDetailsTable
    # The words are read last, so that a row that is indexed meanwhile is in one of the two.
    ids = _list_unindexed(database) | _list_indexed(database, address)
    query = table.select(table.customer, table.details_json, table.edits).order_by(table.id)
    for batch in batched(sorted(ids)):
        for name, *columns in fetch_rows(database, query.where(table.id.in_(batch))):
            entered = list_addresses(*customer_profile.decode(*columns))
            if any(normalize_address(one.address) == address for one in entered):
                yield name


def _list_unindexed(database: Database) -> set[int]:
    """List the rows whose words may be outdated: all of them, if a wrong clock leaves a doubt."""
    table = CustomerDetailsTable
    since_ms = int(key_values.get(database, key_values.DETAILS_WORDS_SINCE) or 0)
    is_checked = key_values.get(database, key_values.WORDS_CHECKED) is not None
    query = table.select(table.id)
    if is_checked and since_ms <= latest_plausible_ms(read_now_ms(database)):
        query = query.where(table.changed_at >= since_ms - LOOK_BACK_MS)
    return {row_id for (row_id,) in fetch_rows(database, query)}


def _list_indexed(database: Database, address: str) -> set[int]:
    spellings = [address]
    with contextlib.suppress(ValueError):  # early releases stored Punycode as it was entered
        spellings.append(smtp_address(address))
    table, words = DetailsWordTable, [to_address_word(one) for one in spellings]
    query = table.select(table.owner).where(table.word.in_(words))
    return {row_id for (row_id,) in fetch_rows(database, query)}
