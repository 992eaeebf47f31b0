"""Stores waiting conversations directly, with any times."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from tests.support.shop import Shop
from zmqchat.protocol.channels import uses_messenger
from zmqchat.protocol.names import DESK, get_customer_channel
from zmqchat.store.db.prepared import insert_new_rows
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.store.models.channels import ChannelAddressTable

_FIRST_ID = 1000  # leaves room for conversations that a test has started


class StoredWait(NamedTuple):
    """A conversation with one message. The id of its channel is the channel's kind."""

    name: str
    since: int
    written_at: int
    is_urgent: bool = False
    is_woken: bool = False
    team: str | None = None
    assignee: str | None = None


def store_waits(transactions: Transactions, waits: Sequence[StoredWait]) -> None:
    numbered = list(enumerate(waits, _FIRST_ID))
    tables = {
        ConversationTable: [_conversation(*one) for one in numbered],
        MessageTable: [_message(*one) for one in numbered],
        ChannelAddressTable: [_address(wait) for wait in waits if uses_messenger(wait.name)],
    }
    with transactions.write():
        for table, rows in tables.items():
            if rows:
                values = [list(row.values()) for row in rows]
                count = insert_new_rows(transactions.database, table, list(rows[0]), values)
                assert count == len(rows)


def _conversation(number: int, wait: StoredWait) -> dict[str, Any]:
    return {
        "id": number,
        "customer": wait.name,
        "last_seq": 1,
        "customer_read_seq": 1,
        "desk_read_seq": 0,
        "updated_at": max(wait.since, wait.written_at),
        "waiting_since": wait.since,
        "is_urgent": wait.is_urgent,
        "reminder": "" if wait.is_woken else None,
        "back_since": wait.since if wait.is_woken else None,
        "team": wait.team,
        "assignee": wait.assignee,
    }


def _message(number: int, wait: StoredWait) -> dict[str, Any]:
    return {
        "id": number,
        "conversation_id": number,
        "seq": 1,
        "author": wait.name,
        "kind": "text",
        "audience": 0,
        "sender": wait.name,
        "receiver": DESK,
        "msg": "Where is my order? " * 10,
        "create_time": wait.written_at,
    }


def _address(wait: StoredWait) -> dict[str, Any]:
    return {
        "channel": get_customer_channel(wait.name),
        "address": wait.name,
        "customer": wait.name,
        "is_verified": True,
        "created_at": 0,
        "last_received_at": wait.written_at,
    }


async def store_mails(shop: Shop, count: int, *others: StoredWait) -> list[str]:
    """Store overdue mails, and return their names in the order of the queue."""
    start = shop.services.clock.now_ms() - 3 * 86_400_000
    mails = [StoredWait(f"v-email-{n:016x}", start + n // 3, start) for n in range(count)]
    await shop.store.write(store_waits, [*mails, *others])
    return [mail.name for mail in mails]
