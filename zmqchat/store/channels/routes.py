"""Reply routes. Rows are only added, so an answer keeps the recipients that its author saw."""

from __future__ import annotations

import msgspec

from zmqchat.protocol.channels import ReplyRoute
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.channels import ReplyRouteTable

_decode = msgspec.json.Decoder(ReplyRoute).decode


def add(database: Database, now_ms: int, customer: str, seq: int, route: ReplyRoute) -> None:
    """Set the route of the answers after message ``seq``, in an open transaction."""
    encoded = msgspec.json.encode(route).decode()
    ReplyRouteTable.insert(customer=customer, seq=seq, route=encoded, at=now_ms).execute(database)


def list_recent(database: Database, customer: str, limit: int) -> list[ReplyRoute]:
    """Return a conversation's routes, newest first."""
    table = ReplyRouteTable
    query = table.select(table.route).where(table.customer == customer)
    rows = fetch_rows(database, query.order_by(table.seq.desc(), table.id.desc()).limit(limit))
    return [_decode(route) for (route,) in rows]
