"""Keeps Assist and order lookups disconnected after a restore.

They have no switch: each is off while a part of its connection is missing. So the restore removes
the parts that were removed later. First answers count as such a part.
"""

from collections.abc import Iterable, Iterator

import msgspec

from zmqchat.config.cards import CardId
from zmqchat.features.backup.changes import RepeatedChanges, audit
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.stored_secrets import describe, hash_owner, read_cards
from zmqchat.features.backup.table_copy import Row
from zmqchat.settings.merging import decode_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import SecretTable
from zmqchat.store.settings import stored_settings
from zmqchat.store.settings.stored_settings import CardRow

_SECTIONS = ("assist", "orders")
_IMPLIED_MODES = {"when_away": ("when_away",), "always": ("when_away", "always")}


def read_parts(database: Database) -> Iterator[Row]:
    """Yield each stored part with its section. A URL's value is a hash."""
    for card, values in read_cards(database):
        if card.section in _SECTIONS:
            if values.get("url"):
                yield card.section, "url", hash_owner(card, values)
            if values.get("model"):
                yield card.section, "model", ""
            for mode in _IMPLIED_MODES.get(str(values.get("first_answers")), ()):
                yield card.section, "first_answers", mode
    for (section,) in read_rows(database, SecretTable.name, where=SecretTable.name.in_(_SECTIONS)):
        yield section, "secret", ""


def disconnect(
    transactions: Transactions, now_ms: int, later: Iterable[Row], result: RepeatedChanges
) -> None:
    """``later`` must be complete."""
    database = transactions.database
    removed = set(read_parts(database)).difference(later)
    for card, row in stored_settings.read(database).cards.items():
        parts = {part for section, part, _ in removed if CardId(section) == card}
        if not parts:
            continue
        values = {
            path: one for path, one in (decode_values(row) or {}).items() if path not in parts
        }
        text = msgspec.json.encode(values).decode()
        stored_settings.save(database, card, CardRow(text, row.version + 1, now_ms))
        if parts & {"url", "secret"}:  # a secret is bound to its URL
            stored_settings.set_secret(database, card, None)
        audit(transactions, now_ms, "setting_changed", None, str(card))
        what = "first answers" if parts == {"first_answers"} else describe(card)
        result.kept.append(f"switched off: {what}")
