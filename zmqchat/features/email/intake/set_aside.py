"""The list of mails that opened no conversation."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from peewee import fn

from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.features.email.intake.originals import HAS_ORIGINAL, list_deletions
from zmqchat.features.email.intake.queries import decode_envelope
from zmqchat.features.email.intake.records import SetAsideMail
from zmqchat.features.email.intake.rules import AsideReason
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.names import one_line
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer, may_see, visible
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable

KEPT_DAYS = 30
KEPT_MS = KEPT_DAYS * 24 * 3600 * 1000
PAGE_MAILS = 50
PREVIEW_CHARS = 300
_EXPIRED_PER_STEP = 5


def visible_to(viewer: Viewer, mailboxes: Iterable[MailboxConfig]) -> Any:
    """Match by the mailbox's team. A bounce quotes an answer, so its conversation counts too."""
    table = IncomingMailTable
    where = (table.expires_at > 0) & table.aside_reason.is_null(False)
    if not viewer.restricted:
        return where
    allowed = [mailbox.id for mailbox in mailboxes if may_see(viewer, mailbox.team, None)]
    conversation = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == table.customer, visible(viewer)
    )
    return where & table.mailbox.in_(allowed) & (table.customer.is_null() | fn.EXISTS(conversation))


def list_page(
    database: Database, where: Any, mailbox: str, before: int | None
) -> tuple[list[SetAsideMail], bool]:
    """Return the newest mails before an id, and whether there are more."""
    table = IncomingMailTable
    start = fn.SUBSTR(table.body, 1, PREVIEW_CHARS)
    columns = (table.id, table.mailbox, table.envelope, start, table.aside_reason, table.at)
    query = table.select(*columns, HAS_ORIGINAL).where(where)
    if mailbox:
        query = query.where(table.mailbox == mailbox)
    if before is not None:
        query = query.where(table.id < before)
    rows = fetch_rows(database, query.order_by(table.id.desc()).limit(PAGE_MAILS + 1))
    return [_make_entry(*row) for row in rows[:PAGE_MAILS]], len(rows) > PAGE_MAILS


def _make_entry(
    row_id: int, mailbox: str, encoded: str, start: str, reason: str, at_ms: int, has_original: int
) -> SetAsideMail:
    envelope = decode_envelope(encoded)
    return SetAsideMail(
        row_id,
        mailbox,
        envelope.sender,
        envelope.subject,
        one_line(start),
        AsideReason(reason),
        envelope.problem,
        iso_time(at_ms),
        can_take=bool(has_original and envelope.sender and reason != AsideReason.OWN),
        has_original=bool(has_original),
    )


def find_expired(database: Database, now_ms: int) -> list[int]:
    """Return some mails that were set aside long ago, or were never completely stored."""
    table = IncomingMailTable
    query = table.select(table.id).where(table.expires_at < now_ms).limit(_EXPIRED_PER_STEP)
    ids = [row_id for (row_id,) in fetch_rows(database, query)]
    return [] if ids and restore_hold.is_held(database) else ids


def delete_expired(transactions: Transactions, ids: list[int], now_ms: int) -> None:
    table = IncomingMailTable
    for change in list_deletions(table.id.in_(ids) & (table.expires_at < now_ms)):
        change.apply_gradually(transactions)
