"""The away status of agents."""

from typing import Any

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import UserTable


def set_away(transactions: Transactions, name: str, *, away: bool) -> None:
    """Set whether an agent is away."""
    with transactions.write() as now_ms:
        values = {UserTable.away_at: now_ms if away else None}
        UserTable.update(values).where(UserTable.name == name).execute(transactions.database)


def list_absent(database: Database) -> dict[str, bool]:
    """List the accounts that never count as online: bots, and agents who are away.

    The value is True for a bot.
    """
    return {name: bool(is_bot) for name, is_bot in _select_absent(database)}


@PreparedQuery
def _select_absent() -> Any:
    is_absent = UserTable.away_at >= 0  # SQLite would scan the table for IS NOT NULL
    return UserTable.select(UserTable.name, UserTable.is_bot).where(is_absent)
