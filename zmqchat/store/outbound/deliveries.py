"""The latest delivery attempts of each webhook, and the cleanup after a webhook is deleted.

A *receiver name* is the key under which a webhook's events are queued and its attempts are logged.
The log is not exported. An erasure clears the responses, which could quote an event.
"""

import hashlib
from collections.abc import Sequence

import msgspec

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ShopSettingTable, WebhookDeliveryTable, fetch_rows
from zmqchat.store.outbound import event_queue

MAX_DELIVERIES = 50  # per webhook
MAX_RESPONSE_CHARS = 250
_STORED_PREFIX = "hook-"
_COLUMNS = (
    WebhookDeliveryTable.at,
    WebhookDeliveryTable.kind,
    WebhookDeliveryTable.status,
    WebhookDeliveryTable.response,
    WebhookDeliveryTable.duration_ms,
)


class WebhookDelivery(msgspec.Struct, frozen=True, rename="camel"):
    """An attempt to post an event."""

    at: int  # milliseconds since 1970
    kind: str  # the event kind, or "test"
    ok: bool
    status: int | None  # the HTTP status; None if there was no response
    response: str
    duration_ms: int


def is_accepted(status: int | None) -> bool:
    return status is not None and 200 <= status < 300


def yaml_receiver_name(url: str) -> str:
    """Return the receiver name of a webhook in nodes.yaml. The name is stable across releases."""
    return f"webhook-{_digest(url)}"


def stored_receiver_name(webhook_id: str) -> str:
    """Return the receiver name of a webhook in the database.

    The name does not depend on the URL, so queued events survive a URL change.
    """
    return f"{_STORED_PREFIX}{_digest(webhook_id)}"


def _digest(text: str) -> str:
    return hashlib.blake2b(text.encode(), digest_size=8).hexdigest()


def add(transactions: Transactions, receiver: str, attempts: Sequence[WebhookDelivery]) -> None:
    """Log attempts, and delete all but the latest `MAX_DELIVERIES`."""
    table, database = WebhookDeliveryTable, transactions.database
    rows = [
        (receiver, attempt.at, attempt.kind, attempt.status, attempt.response, attempt.duration_ms)
        for attempt in attempts
    ]
    with transactions.write():
        table.insert_many(rows, [table.receiver, *_COLUMNS]).execute(database)
        ids = table.select(table.id).where(table.receiver == receiver).order_by(table.id.desc())
        if old := [row for (row,) in fetch_rows(database, ids)[MAX_DELIVERIES:]]:
            table.delete().where(table.id.in_(old)).execute(database)


def list_recent(database: Database, receiver: str) -> list[WebhookDelivery]:
    """Return the logged attempts, newest first."""
    table = WebhookDeliveryTable
    query = table.select(*_COLUMNS).where(table.receiver == receiver)
    query = query.order_by(table.at.desc(), table.id.desc()).limit(MAX_DELIVERIES)
    return [
        WebhookDelivery(at, kind, is_accepted(status), status, response, duration_ms)
        for at, kind, status, response, duration_ms in fetch_rows(database, query)
    ]


def delete_orphans(transactions: Transactions) -> None:
    """Delete the queue and the log of webhooks that were deleted from the database.

    Webhooks defined in nodes.yaml are left alone, since another node's file may still list them.
    """
    table, reader = WebhookDeliveryTable, transactions.reader
    names = event_queue.list_receivers(reader)
    names |= {name for (name,) in fetch_rows(reader, table.select(table.receiver).distinct())}
    # Read the webhooks last, so that a webhook that was just added is not mistaken for an orphan.
    webhooks = ShopSettingTable.select(ShopSettingTable.item)
    webhooks = webhooks.where(ShopSettingTable.section == "webhook")
    for name in names - {
        stored_receiver_name(webhook_id) for (webhook_id,) in fetch_rows(reader, webhooks)
    }:
        if name.startswith(_STORED_PREFIX):
            event_queue.delete_receiver(transactions, name)
            with transactions.write():
                table.delete().where(table.receiver == name).execute(transactions.database)
