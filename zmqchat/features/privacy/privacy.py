"""Exports and erases the personal data that the core and the features declare.

An erasure deletes and anonymizes rows in many small transactions, and can be repeated if it is
interrupted. Its final transaction blocks all other writes, so it handles only the account and the
rows that were added meanwhile. It also inserts a tombstone row, which notifies other nodes and
prevents the name from being reused.

An e-mail contact's conversations are erased one by one. The requested one is last, so that a
repeated request finds the rest.
"""

import functools
import itertools
import operator
from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.intake.lookup import list_owned, to_address_name
from zmqchat.features.privacy import channel_data, ownership
from zmqchat.features.privacy.core_data import PERSONAL_DATA, REFERENCES
from zmqchat.features.privacy.log_data import AUDIT, READ_LOG_ENTRY
from zmqchat.features.privacy.message_data import MESSAGE, complete_file_part
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import contacts
from zmqchat.store.db import audit_log
from zmqchat.store.db.bulk import scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import to_silent
from zmqchat.store.db.records import LOOK_BACK_MS, AuditEntry
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.store.declarations import FeatureData, PersonalData, Record, in_order
from zmqchat.store.messages import files
from zmqchat.store.messages.read_ahead import with_read_ahead
from zmqchat.store.models import (
    ErasureTable,
    columns_with_names,
    fetch_rows,
    free_text_columns,
    table_name,
    tables,
)
from zmqchat.store.person import Identifiers, Person

# Mentions and orphans are reported for these tables first.
_REPORT_ORDER = (
    *("search_text", "message", "message_edit", "scheduled_message", "case_entry", "user"),
    *("customer_details", "announcement", "saved_reply", "reply_translation", "label"),
    "shop_setting",
)


def export(
    transactions: Transactions,
    data: FeatureData,
    name: str,
    *,
    addresses: Collection[str] | None = None,
    by: str = OPERATOR,
    fetch: files.FetchChunk = files.refuse_moved,
) -> Iterator[Record]:
    """Yield all data about a person, and record the export in the audit log.

    Raises `Refused` if no data is stored about the person. For ``addresses``, see `erase`.
    """
    database = transactions.database
    if addresses is None:
        addresses = ownership.find(database, [name]).addresses
    own = [one for one in list_owned(database, name) if one in addresses]
    records = iter_records(database, data, name, own)
    first = next(records, None)
    if first is None:
        raise _not_found_error(transactions, name)
    audit_log.record(transactions, AuditEntry("export", by, subject=name))
    fetch = with_read_ahead(fetch)
    return (complete_file_part(one, fetch) for one in itertools.chain([first], records))


def iter_records(
    database: Database, data: FeatureData, name: str, addresses: Sequence[str]
) -> Iterator[Record]:
    kinds = in_order(PERSONAL_DATA, data.personal_data).values()
    for one in contacts.list_all(database, name):
        for kind in reversed(kinds):
            parts = [kind.export(database, one)]
            if kind.export_address and one == name:
                parts += (kind.export_address(database, name, address) for address in addresses)
            yield from ({"kind": kind.name, **record} for record in itertools.chain(*parts))


def identify(transactions: Transactions, name: str, addresses: Collection[str] = ()) -> Person:
    """Read what identifies a person, which is no longer possible after their erasure."""
    verified = list_owned(transactions.database, name)
    return Person(
        name,
        transactions.erased_names.pseudonym(name),
        Identifiers(transactions.database, name),
        addresses=tuple(one for one in verified if one in addresses),
        shared_addresses=tuple(one for one in verified if one not in addresses),
    )


def erase(
    transactions: Transactions,
    data: FeatureData,
    name: str,
    *,
    desk: str,
    addresses: Collection[str] | None = None,
    by: str = OPERATOR,
    at_ms: int = 0,
    may_be_empty: bool = False,
) -> dict[str, int]:
    """Erase a person; return the number of rows by kind.

    Raise `Refused` if no data is stored about the person, or if ``name`` equals ``desk``, the name
    of the shared account that agents send messages as. ``at_ms`` is the original time of an erasure
    that a restore repeats. ``may_be_empty`` is for a user whose only data may have been the link
    to a history that has just been erased.

    ``addresses`` are those that `ownership.find` has returned for the whole request; by default, it
    is asked about this name alone. The data of the name's other addresses stays.
    """
    if name == desk:
        raise Refused(ErrorCode.FORBIDDEN, f"{name!r} is the desk's account and cannot be erased")
    database = transactions.database
    if addresses is None:
        addresses = ownership.find(database, [name]).addresses
    person = identify(transactions, name, addresses)
    count = count_remaining if transactions.erased_names.is_erased(database, name) else _count_names
    if not (may_be_empty or any(count(transactions, name).values())):
        raise _not_found_error(transactions, name)
    kinds = list(in_order(PERSONAL_DATA, data.personal_data).values())
    rows = Counter({kind.name: 0 for kind in kinds})
    thread_kinds = [kind for kind in kinds if not kind.export_address]
    searched = set(accounts.display_names(database, [name]).values())
    while others := list_erased_with(transactions.database, name):  # more may arrive meanwhile
        display_names = accounts.display_names(database, others)
        for other in others:
            is_searched = other not in display_names or display_names[other] in searched
            searched.add(display_names.get(other, ""))
            thread = identify(transactions, other, addresses)
            rows.update(
                _erase_one(transactions, thread_kinds, thread, by, at_ms, is_searched=is_searched)
            )
    rows.update(_erase_one(transactions, kinds, person, by, at_ms, is_searched=False))
    files.delete_discarded(transactions)  # those that were uploaded meanwhile
    return dict(rows)


def identify_address(transactions: Transactions, address: str) -> Person:
    name = to_address_name(address)
    identifiers = Identifiers(transactions.database, name, address)
    pseudonym = transactions.erased_names.pseudonym(name)
    return Person(name, pseudonym, identifiers, address=address, addresses=(address,))


def erase_address(
    transactions: Transactions,
    data: FeatureData,
    address: str,
    *,
    by: str = OPERATOR,
    at_ms: int = 0,
) -> dict[str, int]:
    """Erase what an e-mail address owns outside its conversations, after those were erased.

    Return the number of rows by kind. For ``at_ms``, see `erase`.
    """
    person = identify_address(transactions, address)
    declared = in_order(PERSONAL_DATA, data.personal_data).values()
    kinds = [kind for kind in declared if kind is not MESSAGE]  # a long scan for the name
    return _erase_one(transactions, kinds, person, by, at_ms, is_searched=False)


def list_erased_with(database: Database, name: str) -> list[str]:
    """List the other conversations that an erasure includes, in the order of their erasure."""
    return [*channel_data.list_sources(database, name), *contacts.list_all(database, name)[:0:-1]]


def _erase_one(
    transactions: Transactions,
    kinds: Sequence[PersonalData],
    person: Person,
    by: str,
    at_ms: int,
    *,
    is_searched: bool,
) -> dict[str, int]:
    """``is_searched`` skips the table scans: another thread has the same name and address."""
    database = transactions.database
    rows = {kind.name: 0 for kind in kinds}
    for kind in reversed(kinds):  # the account first, so that a team member adds no more rows
        rows[kind.name] += kind.prepare(transactions, person)
    recent = person._replace(since_ms=transactions.now_ms() - LOOK_BACK_MS)
    for kind in kinds:
        skips_scan = is_searched and kind in (AUDIT, READ_LOG_ENTRY, MESSAGE)
        changes = kind.rows(database, recent if skips_scan else person)
        rows[kind.name] += sum(change.apply_gradually(transactions) for change in changes)
    files.delete_discarded(transactions)  # while an interrupted erasure can still be repeated
    shared = {*person.shared_addresses, *ownership.list_shared(database, person.name)}
    with transactions.exclusive() as now_ms:
        at_ms = at_ms or now_ms
        for address in shared:
            name_hash = transactions.erased_names.hash_name(ownership.to_shared_name(address))
            put_tombstone(database, to_silent(name_hash), at_ms)
        if not person.address:
            _add_tombstone(transactions, at_ms, person.name)
            # A backup may have data of these addresses, but not yet this account.
            for address in person.addresses:
                _add_address_tombstone(transactions, at_ms, address, is_silent=True)
        for kind in kinds:
            rows[kind.name] += sum(change.apply(database) for change in kind.rows(database, recent))
            rows[kind.name] += kind.erase(database, recent)
        if person.address:
            _add_address_tombstone(
                transactions, at_ms, person.address, is_silent=not any(rows.values())
            )
        if not person.address or any(rows.values()):
            audit_log.add(transactions, now_ms, AuditEntry("erase", by, subject=person.pseudonym))
    return rows


def _add_tombstone(transactions: Transactions, at_ms: int, name: str) -> None:
    row = ErasureTable.insert(name_hash=transactions.erased_names.hash_name(name), erased_at=at_ms)
    row.on_conflict_ignore().execute(transactions.database)


def _add_address_tombstone(
    transactions: Transactions, at_ms: int, address: str, *, is_silent: bool
) -> None:
    name_hash = transactions.erased_names.hash_name(to_address_name(address))
    put_tombstone(transactions.database, to_silent(name_hash) if is_silent else name_hash, at_ms)


def put_tombstone(database: Database, name_hash: str, at_ms: int) -> None:
    """Keep the later time: an address can return, and a restore must repeat its latest erasure."""
    table = ErasureTable
    table.insert(name_hash=name_hash, erased_at=at_ms).on_conflict_ignore().execute(database)
    is_older = (table.name_hash == name_hash) & (table.erased_at < at_ms)
    table.update(erased_at=at_ms).where(is_older).execute(database)


def count_remaining(
    transactions: Transactions, name: str, person: Person | None = None
) -> dict[str, int]:
    """Count the rows that contain a name, or identify its owner in a log, by table.

    Pass the result of `identify` from before the erasure as ``person``. Scans the whole database.
    """
    database, counts = transactions.database, _count_names(transactions, name)
    person = person or identify(transactions, name)
    for table, kind in (("audit", AUDIT), ("read_log", READ_LOG_ENTRY)):
        ids = {
            row_id
            for model, where, *_ in kind.rows(database, person)
            for (row_id,) in fetch_rows(database, model.select(model.id).where(where))
        }
        counts[table] = max(counts[table], len(ids))
    return counts


def _count_names(transactions: Transactions, name: str) -> dict[str, int]:
    counts = {}
    for model in tables():
        if columns := columns_with_names(model):
            has_name = functools.reduce(operator.or_, (column == name for column in columns))
            query = model.select().where(has_name).bind(transactions.database)
            counts[table_name(model)] = int(query.count())
    return counts


def count_mentions(transactions: Transactions, person: Person) -> dict[str, int]:
    """Count the texts and profiles that name a person, by table; scans the whole database.

    An erasure does not change them: they belong to others, and may be about a namesake.
    """
    counts = {
        table_name(model): sum(
            person.identifiers.is_named_in("\n".join(filter(None, texts)))
            for _, *texts in scan(transactions.database, columns)
        )
        for model in tables()
        if (columns := free_text_columns(model))
    }
    return _in_report_order(counts)


def _in_report_order(counts: dict[str, int]) -> dict[str, int]:
    return {table: counts[table] for table in (*_REPORT_ORDER, *counts) if table in counts}


def count_orphans(transactions: Transactions, data: FeatureData) -> dict[str, int]:
    """Count orphaned rows by table; there should be none.

    Such rows contain no names, but may hold text from deleted messages. Scans the whole database.
    """
    counts: Counter[str] = Counter()
    for column, key in (*REFERENCES, *data.references):
        query = column.model.select().where(~fn.EXISTS(key.model.select().where(key == column)))
        counts[table_name(column.model)] += query.bind(transactions.database).count()
    return _in_report_order(counts)


def _not_found_error(transactions: Transactions, name: str) -> Refused:
    if transactions.erased_names.is_erased(transactions.database, name):
        return Refused(ErrorCode.ERASED, repr(name))
    return Refused(ErrorCode.NOT_FOUND, f"no data is stored about {name!r}")
