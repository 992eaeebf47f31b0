"""Stores the settings that admins can change, and their encrypted secrets.

Each row holds one *card*: a section of the settings, such as a site, a webhook or the mail server.
Functions that write must run inside a transaction. `zmqchat.settings` validates the values.
"""

from typing import Any, NamedTuple

from zmqchat.config.cards import CardId
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import ConversationTable, SecretTable, ShopSettingTable
from zmqchat.store.settings import shared_values

DELETED_TEAM = "deleted_team"  # the section of rows that hold only a deleted team's last name


class CardRow(NamedTuple):
    """A stored settings section. The defaults represent a section that was never saved."""

    value: str = "{}"  # JSON
    version: int = 0
    changed_at: int | None = None
    changed_by: str = ""


class StoredSettings(NamedTuple):
    """All cards, oldest first, and the encrypted secrets, keyed by card name."""

    cards: dict[CardId, CardRow]
    secrets: dict[str, str]


@PreparedQuery
def _select_cards() -> Any:
    table = ShopSettingTable
    return table.select(
        table.section, table.item, table.value, table.version, table.changed_at, table.changed_by
    ).order_by(table.id)


@PreparedQuery
def _select_secrets() -> Any:
    return SecretTable.select(SecretTable.name, SecretTable.value)


def read(database: Database) -> StoredSettings:
    return StoredSettings(
        {CardId(*row[:2]): CardRow(*row[2:]) for row in _select_cards(database)},
        {
            name: value
            for name, value in _select_secrets(database)
            if not name.startswith(shared_values.PREFIX)
        },
    )


def save(database: Database, card: CardId, row: CardRow) -> None:
    if not ShopSettingTable.update(row._asdict()).where(_matches(card)).execute(database):
        key = {"section": card.section, "item": card.item_id}
        ShopSettingTable.insert(key | row._asdict()).execute(database)


def delete(database: Database, card: CardId) -> None:
    ShopSettingTable.delete().where(_matches(card)).execute(database)
    set_secret(database, card, None)
    shared_values.delete_all(database, card)


def set_secret(database: Database, card: CardId, encrypted: str | None) -> None:
    SecretTable.delete().where(SecretTable.name == str(card)).execute(database)
    if encrypted is not None:
        SecretTable.insert(name=str(card), value=encrypted).execute(database)


def has_customers(database: Database, site: str) -> bool:
    """Whether the site has any conversations; see `names.get_customer_site`."""
    name = ConversationTable.customer
    query = ConversationTable.select().where(
        name.startswith(f"{site}:") | name.endswith(f"@{site}")
    )
    return bool(query.exists(database))


def _matches(card: CardId) -> Any:
    return (ShopSettingTable.section == card.section) & (ShopSettingTable.item == card.item_id)
