"""Limits what one sender's mail stores within a week; see docs/reference/limits.md.

Mail that is set aside has a separate quota, so that unseen forgeries cannot use up a customer's.
"""

import hashlib
from typing import Any, NamedTuple

from msgspec.structs import replace
from peewee import Case, fn

from zmqchat.features.email.intake.packing import LINE_BYTES, LINE_CHARS
from zmqchat.features.email.intake.placement import Aside, Placement
from zmqchat.features.email.reading.mail import Mail
from zmqchat.store.channels.incoming import describe_missing_file
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.messages.files import MIN_BYTES, QUOTA_PERIOD_MS
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.web.uploads.received_file import QUOTA_USED

SHARED_QUOTAS = 5  # for all writers behind one sender, such as a form
# Beyond the quota, texts are still stored. This exceeds the one mail that has crossed the quota.
TEXT_ALLOWANCE_BYTES = 64 * 2**20


class SenderFloodError(Exception):
    """Not even the text of a sender's mail is stored at present."""


class QuotaCharge(NamedTuple):
    """The columns of a mail that count it."""

    sender_hash: int
    writer_hash: int
    quota_bytes: int


def make_charge(mail: Mail, placement: Aside | Placement, *, with_files: bool) -> QuotaCharge:
    """Estimate the space that a mail takes. Its text is also in messages and the search index."""
    size = MIN_BYTES * (1 + len(mail.attachments)) + 3 * len(mail.body.encode(errors="replace"))
    size += 2 * sum(len(one.address) for one in (*mail.to, *mail.cc))
    size += sum(map(len, mail.references))
    if with_files:
        files = sum(len(file.content) for file in mail.attachments)
        size += files + max(0, len(mail.original) - files * LINE_CHARS // LINE_BYTES)
    sender, writer = (one.address if one else "" for one in (mail.sender, placement.writer))
    return QuotaCharge(_hash(f"{isinstance(placement, Aside)} {sender}"), _hash(writer), size)


def _hash(text: str) -> int:
    return int.from_bytes(hashlib.sha256(text.encode(errors="replace")).digest()[:6])


def read_remaining(database: Database, charge: QuotaCharge, limit: int, now_ms: int) -> int:
    """Return the bytes that are left of a quota; negative if it is exceeded."""
    since_ms = now_ms - QUOTA_PERIOD_MS
    ((own, shared),) = _select_used(database, charge.sender_hash, charge.writer_hash, since_ms)
    return min(limit - int(own or 0), SHARED_QUOTAS * limit - int(shared or 0))


@PreparedQuery
def _select_used(sender_hash: int, writer_hash: int, since_ms: int) -> Any:
    table = IncomingMailTable
    own = Case(None, [(table.writer_hash == writer_hash, table.quota_bytes)])
    query = table.select(fn.SUM(own), fn.SUM(table.quota_bytes))
    return query.where(table.sender_hash == sender_hash, table.at > since_ms)


def without_files(mail: Mail) -> Mail:
    """Replace the attachments and the original with lines that name them."""
    sizes = [(file.name, len(file.content)) for file in mail.attachments]
    missing = sizes or [("original", len(mail.original))]
    lines = "\n".join(describe_missing_file(*one, QUOTA_USED) for one in missing)
    text, body = (f"{one}\n\n{lines}".lstrip() for one in (mail.text, mail.body))
    return replace(mail, attachments=(), markup=None, original=b"", text=text, body=body)
