"""What an erasure leaves for later imports: hashes that keep the person from returning."""

from collections.abc import Iterator

from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.importing.loading import keys
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData, PersonalData, Record
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.imports import ImportKeyTable, ImportOriginTable
from zmqchat.store.person import Person


def _read_origins(database: Database, name: str) -> dict[int, str]:
    table = ImportOriginTable
    query = table.select(table.id, table.origin_hash).where(table.name == name)
    return dict(fetch_rows(database, query.order_by(table.id)))


def _export(database: Database, name: str) -> Iterator[Record]:
    return ({"hash": origin_hash} for origin_hash in _read_origins(database, name).values())


def _list_addresses(database: Database, name: str) -> Iterator[tuple[str, str]]:
    """Omit an address that a visitor has merely typed, since it may be another person's."""
    details, edits = customer_profile.find_with_edits(database, name)
    found = addresses.find_by_customer(database, name)
    is_from_elsewhere = found or _read_origins(database, name)
    confirmed = (edits.email.lower(), edits.verified_email.lower(), details.proven.email.lower())
    for one in list_addresses(details, edits):
        if is_from_elsewhere or one.address.lower() in confirmed:
            yield one.address, ""
    if (account := accounts.find(database, name)) and account.email:
        yield account.email, ""
    if found and found.address:
        yield found.address, found.channel


def _block_imports(transactions: Transactions, person: Person) -> int:
    """Run before any row is deleted, so that an interrupted erasure cannot be undone either."""
    database, table = transactions.database, ImportOriginTable
    with transactions.write() as now_ms:
        table.update(is_erased=True).where(table.name == person.name).execute(database)
        for address, channel in _list_addresses(database, person.name):
            if normalize_address(address) not in person.shared_addresses:
                keys.put_erasure(transactions, address, channel, now_ms)
        if person.address:
            keys.put_erasure(transactions, person.address, "", now_ms)
    return 0


def _erase(database: Database, person: Person) -> Iterator[RowChange]:
    for origin in _read_origins(database, person.name):
        yield RowChange(ImportKeyTable, ImportKeyTable.origin == origin, is_counted=False)
    values = {"name": person.pseudonym, "is_erased": True}
    yield RowChange(ImportOriginTable, ImportOriginTable.name == person.name, values)


DATA = FeatureData(
    personal_data=[PersonalData("import origin", _export, rows=_erase, prepare=_block_imports)]
)
