"""Stores encrypted values that the nodes share for a card, such as an access token.

They are in the table of the secrets, but are not settings: writing one reloads nothing.
"""

from zmqchat.config.cards import CardId
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import SecretTable, fetch_rows

PREFIX = "shared/"


def _row_name(card: CardId, name: str) -> str:
    return f"{PREFIX}{card}/{name}"


def read(database: Database, card: CardId, name: str) -> str | None:
    query = SecretTable.select(SecretTable.value).where(SecretTable.name == _row_name(card, name))
    return next((value for (value,) in fetch_rows(database, query)), None)


def write(transactions: Transactions, card: CardId, name: str, encrypted: str) -> None:
    table, database, row_name = SecretTable, transactions.database, _row_name(card, name)
    with transactions.serialized():
        if not table.update(value=encrypted).where(table.name == row_name).execute(database):
            table.insert(name=row_name, value=encrypted).execute(database)


def delete_all(database: Database, card: CardId) -> None:
    SecretTable.delete().where(SecretTable.name.startswith(_row_name(card, ""))).execute(database)
