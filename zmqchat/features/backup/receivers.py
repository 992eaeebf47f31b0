"""Keeps a restore from resuming a webhook, group chat or channel that was deleted or paused."""

from collections.abc import Collection, Iterable, Iterator

import msgspec

from zmqchat.config.cards import GROUP_CHAT_SECTION, CardId, Values
from zmqchat.features.backup.changes import RepeatedChanges, audit
from zmqchat.features.backup.stored_secrets import describe, hash_owner, read_cards
from zmqchat.features.backup.table_copy import Row
from zmqchat.settings.merging import decode_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.settings import stored_settings
from zmqchat.store.settings.stored_settings import CardRow

# The values that switch a card off, by section.
_OFF: dict[str, Values] = {
    "webhook": {"paused": True},
    GROUP_CHAT_SECTION: {"enabled": False},
    "mailbox": {"enabled": False},
    "messenger": {"enabled": False},
}


def read_states(database: Database) -> Iterator[Row]:
    """Yield each receiver's section, id and hashed address, and whether it is switched off."""
    for card, values in read_cards(database):
        if off := _OFF.get(card.section):
            yield *card, hash_owner(card, values), off.items() <= values.items()


def switch_off(
    transactions: Transactions,
    now_ms: int,
    rows: Iterable[Row],
    with_secret: Collection[str],
    result: RepeatedChanges,
    *,
    is_complete: bool,
) -> None:
    """Only a complete list of ``rows`` proves that a receiver was deleted.

    The cards ``with_secret`` were given one in the settings, so they are not from nodes.yaml.
    """
    database = transactions.database
    later, restored = _index(rows), _index(read_states(database))
    stored = stored_settings.read(database).cards
    for card in sorted(restored.keys() | later.keys()):
        # Until it is changed, a receiver in nodes.yaml has no card, and so no stored address.
        address, is_off = restored.get(card, (hash_owner(card, {}), False))
        if card not in later:
            was_ended = is_complete
        elif card in restored:
            was_ended = later[card] != (address, False)
        else:
            was_ended = later[card] == (address, True) and str(card) not in with_secret
        if was_ended and not is_off:
            row = stored.get(card, CardRow())
            values = (decode_values(row) or {}) | _OFF[card.section]
            text = msgspec.json.encode(values).decode()
            stored_settings.save(database, card, CardRow(text, row.version + 1, now_ms))
            audit(transactions, now_ms, "setting_changed", None, str(card))
            result.kept.append(f"switched off: {describe(card)}")


def _index(rows: Iterable[Row]) -> dict[CardId, tuple[str, bool]]:
    return {CardId(section, item): (address, is_off) for section, item, address, is_off in rows}
