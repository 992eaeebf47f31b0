"""Records which agents are *looking*: their desk page is visible and has had recent input.

These agents need no alerts. Rows expire unless their node renews them.
"""

from collections.abc import Collection, Iterator
from typing import Any

from peewee import fn

from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import LookingTable, UserTable, fetch_rows

TTL_MS = 30_000


def replace(transactions: Transactions, node: int, agents: Collection[str]) -> None:
    """Replace the rows of a node, and delete the expired rows of all nodes."""
    database, table = transactions.database, LookingTable
    with transactions.write() as now_ms:
        expires_at = now_ms + TTL_MS
        missing = set(agents)
        kept_ids = []
        # Writing by id avoids locking the rows that other nodes are renewing.
        for row_id, agent, old_expiry in _select_own_or_expired(database, node, now_ms):
            if agent in missing and old_expiry > now_ms:
                missing.remove(agent)
                kept_ids.append(row_id)
            else:
                table.delete().where(table.id == row_id).execute(database)
        for ids in batched(kept_ids):
            _renew(database, list(ids), expires_at)
        for names in batched(sorted(missing)):
            if kept := transactions.erased_names.drop_erased(database, names):
                rows = [{"node": node, "agent": one, "expires_at": expires_at} for one in kept]
                table.insert_many(rows).execute(database)


@PreparedQuery
def _select_own_or_expired(node: int, now_ms: int) -> Any:
    table = LookingTable
    query = table.select(table.id, table.agent, table.expires_at)
    return query.where((table.node == node) | (table.expires_at <= now_ms)).order_by(table.id)


@PreparedQuery
def _renew(row_ids: list[int], expires_at: int) -> Any:
    return LookingTable.update(expires_at=expires_at).where(LookingTable.id.in_(row_ids))


def list_agents(database: Database, now_ms: int) -> set[str]:
    """Return the agents viewing the desk, except auditors, bots, and away or disabled agents."""
    unavailable = UserTable.select(UserTable.id).where(
        UserTable.name == LookingTable.agent,
        UserTable.away_at.is_null(False) | UserTable.disabled_at.is_null(False),
    )
    query = LookingTable.select(LookingTable.agent).where(
        LookingTable.expires_at > now_ms, ~fn.EXISTS(unavailable)
    )
    return {agent for (agent,) in fetch_rows(database, query)}


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    query = LookingTable.select().where(LookingTable.agent == name)
    for row in query.order_by(LookingTable.id).bind(database):
        yield {"node": row.node, "expiresAt": iso_time(row.expires_at)}
