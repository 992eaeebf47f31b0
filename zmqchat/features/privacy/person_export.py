"""Exports all conversations of a person, and what their address owns without a conversation."""

import itertools
from collections.abc import Collection, Iterable, Iterator

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.intake.lookup import list_owned, to_address_name
from zmqchat.features.privacy import privacy
from zmqchat.features.privacy.message_data import FILE_PART, complete_file_part
from zmqchat.store.channels import foreign_mail
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import OPERATOR, Transactions
from zmqchat.store.declarations import FeatureData, Record
from zmqchat.store.messages.files import FetchChunk


def export(
    transactions: Transactions,
    data: FeatureData,
    names: list[str],
    address: str,
    *,
    addresses: Collection[str],
    fetch: FetchChunk,
    by: str = OPERATOR,
) -> Iterator[Record]:
    """Raise `Refused` if nothing is stored. With an address, the names need not exist.

    ``addresses`` are those of `ownership.find`. Each is exported once, with its first name.
    """
    database, parts, remaining = transactions.database, [], frozenset(addresses)
    for name in names:
        try:
            parts.append(
                privacy.export(transactions, data, name, addresses=remaining, by=by, fetch=fetch)
            )
        except Refused as refused:
            if not address or refused.code not in (ErrorCode.NOT_FOUND, ErrorCode.ERASED):
                raise
        remaining = remaining.difference(list_owned(database, name))
    if address in remaining:
        records = privacy.iter_records(database, data, to_address_name(address), [address])
        if (first := next(records, None)) is not None:
            pseudonym = transactions.erased_names.pseudonym(to_address_name(address))
            audit_log.record(transactions, AuditEntry("export", by, subject=pseudonym))
            records = itertools.chain([first], records)
            parts.append(complete_file_part(one, fetch) for one in records)
    if not parts:
        raise Refused(ErrorCode.NOT_FOUND, f"no data is stored about {address!r}")
    return _without_third_parties(itertools.chain(*parts))


def _without_third_parties(records: Iterable[Record]) -> Iterator[Record]:
    """Leave out other people's data, and count it in a last record. A file counts once."""
    count = 0
    for record in records:
        if not foreign_mail.is_marked(record):
            yield record
        elif record["kind"] != FILE_PART:
            count += 1
    if count:
        yield {"kind": "left out", "records": count, "reason": "other people's data"}
