"""Keeps a replaced secret from working again, such as a site's secret or a mailbox's password."""

import hashlib
from collections.abc import Iterable, Iterator

import msgspec

from zmqchat.config.cards import CardId, Values, with_values
from zmqchat.features.backup.changes import RepeatedChanges, audit
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.table_copy import Row
from zmqchat.settings.merging import decode_values
from zmqchat.settings.parsing import check_value, is_valid_id
from zmqchat.settings.sections import new_card
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import AuditTable, SecretTable, ShopSettingTable
from zmqchat.store.settings.stored_settings import CardRow

_ACTION = "secret_changed"
# Beside `Card.secret_purpose`, these keys say whose secret it is.
_OWNER_KEYS = ("url", "address", "user", "client_id", "options")


def read_cards(database: Database) -> Iterator[tuple[CardId, Values]]:
    """Yield the stored cards with their valid values."""
    table = ShopSettingTable
    for section, item_id, text in read_rows(database, table.section, table.item, table.value):
        if is_valid_id(card := CardId(section, item_id)):
            values = (decode_values(CardRow(text)) or {}).items()
            yield card, {path: one for path, one in values if check_value(card, path, one) is None}


def hash_owner(card_id: CardId, values: Values) -> str:
    """Identify a card's server and account. It is a hash, since a URL may contain a token."""
    card = new_card(card_id)
    card.config = with_values(card.config, values)
    owner = [card.secret_purpose, *(getattr(card.config, key, None) for key in _OWNER_KEYS)]
    return hashlib.sha256(msgspec.json.encode(owner, order="sorted")).hexdigest()


def read_changed(replaced: Database) -> Iterator[Row]:
    """Yield each card with the id of its last change, its owner and its encrypted secret."""
    changes, owners = _read_last_changes(replaced), _read_owners(replaced)
    secrets: dict[str, str] = dict(read_rows(replaced, SecretTable.name, SecretTable.value))
    for card, entry_id in changes.items():
        yield card, entry_id, owners.get(card), secrets.get(card)


def _read_owners(database: Database) -> dict[str, str]:
    return {str(card): hash_owner(card, values) for card, values in read_cards(database)}


def _read_last_changes(database: Database) -> dict[str, int]:
    """The stored value proves nothing: a new cluster secret changes it too."""
    log = AuditTable
    return dict(read_rows(database, log.detail, log.id, where=log.action == _ACTION))


def replace(
    transactions: Transactions, now_ms: int, later: Iterable[Row], result: RepeatedChanges
) -> None:
    """A card that has since moved to another server returns with the secret of its old one."""
    database, table = transactions.database, SecretTable
    known, owners = _read_last_changes(database), _read_owners(database)
    for name, entry_id, owner, secret in later:
        if entry_id <= known.get(name, 0) or owner not in (None, owners.get(name)):
            continue
        query = table.delete() if secret is None else table.update(value=secret)
        if query.where(table.name == name, table.value != (secret or "")).execute(database):
            card = CardId(*name.split("/", 1))
            audit(transactions, now_ms, _ACTION, None, name)
            change = "removed" if secret is None else "changed"
            result.kept.append(f"{change}: the secret of {describe(card)}")


def describe(card: CardId) -> str:
    section = card.section_label.replace("_", " ")
    is_item = card != CardId(card.section)
    return f"the {section} {card.item_id!r}" if is_item else f"the setting {section!r}"
