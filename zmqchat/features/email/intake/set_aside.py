"""The list of mails that opened no conversation."""

import itertools
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import msgspec
from peewee import fn

from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.features.email.intake import queries
from zmqchat.features.email.intake.originals import HAS_ORIGINAL, deleted_error, list_deletions
from zmqchat.features.email.intake.queries import decode_envelope
from zmqchat.features.email.intake.screening import AsideReason
from zmqchat.features.email.reading.automatic import has_response_subject
from zmqchat.features.email.reading.mail import MailAddress, MailProblem
from zmqchat.protocol.cases import NOTE
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.names import one_line
from zmqchat.protocol.search_text import fold_letters
from zmqchat.store.accounts.missed_mail import IS_JUNK, IS_MISSED
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer, may_see, visible
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import CaseEntryTable, ConversationTable, fetch_rows
from zmqchat.store.models.incoming_mail import KEPT_MS, IncomingMailTable, SetAsideMarkTable

PAGE_MAILS = 50
PREVIEW_CHARS = 300
MAX_QUERY_CHARS = 200
SEARCHED_MAILS = 2000  # per request
_EXPIRED_PER_STEP = 5

_RESPONSES = ("auto-reply", "bounce", "delayed", "complaint")  # follow a conversation to any team
_LIFTED_BY_RULE = (
    AsideReason.AUTO_REPLY,
    AsideReason.LIST,
    AsideReason.SPAM,
    AsideReason.RULE,
    AsideReason.NOTICE,
    AsideReason.TOO_MANY,
)


class SetAsideMail(msgspec.Struct, frozen=True, rename="camel"):
    """A mail that opened no conversation."""

    id: int
    mailbox: str
    sender: MailAddress | None
    subject: str
    preview: str
    reason: AsideReason
    problem: MailProblem | None
    time: str
    can_take: bool
    has_original: bool
    can_always: bool  # a rule for its sender would let such mail in
    is_new: bool  # to the caller
    via: MailAddress | None
    verified: bool | None
    conversation: str | None  # that it responds to


class SetAsideText(SetAsideMail, frozen=True):
    """A mail that opened no conversation, with its complete text."""

    text: str
    to: list[str]
    cc: list[str]


def visible_to(viewer: Viewer, mailboxes: Iterable[MailboxConfig]) -> Any:
    """Match by the conversation that a mail responds to, or else by the mailbox's team."""
    table = IncomingMailTable
    where = (table.expires_at > 0) & table.aside_reason.is_null(False)
    if not viewer.restricted:
        return where
    allowed = [mailbox.id for mailbox in mailboxes if may_see(viewer, mailbox.team, None)]
    conversation = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == table.customer, visible(viewer)
    )
    in_mailbox = table.mailbox.in_(allowed)
    responds = fn.EXISTS(conversation) & (in_mailbox | table.aside_reason.in_(_RESPONSES))
    # A colleague's mail that became a note has the note's time, and the files that it names.
    note = conversation.join(CaseEntryTable).where(
        CaseEntryTable.create_time == table.at, CaseEntryTable.kind == NOTE
    )
    is_noted = (table.aside_reason == str(AsideReason.OWN)) & fn.EXISTS(note)
    return where & ((table.customer.is_null() & in_mailbox) | responds | is_noted)


def is_absence_note(customer: str) -> Any:
    table = IncomingMailTable
    is_note = table.seq.is_null() & (table.aside_reason == str(AsideReason.AUTO_REPLY))
    return (table.customer == customer) & is_note


def is_new(mark: int) -> Any:
    return (IncomingMailTable.expires_at > mark + KEPT_MS) & (~IS_JUNK | IS_MISSED)


def read_mark(database: Database, agent: str) -> int:
    """Return the time of the newest mail that an agent has seen."""
    table = SetAsideMarkTable
    return int(table.select(table.seen_until).where(table.agent == agent).scalar(database) or 0)


def list_page(
    database: Database,
    where: Any,
    agent: str,
    *,
    mailbox: str = "",
    before: int | None = None,
    words: Sequence[str] = (),
) -> tuple[list[SetAsideMail], int | None, int]:
    """Return the newest mails before an id, the ``before`` of the next page, and their mark."""
    table, limit = IncomingMailTable, SEARCHED_MAILS if words else PAGE_MAILS
    query = table.select(table.id, table.expires_at).where(where)
    if mailbox:
        query = query.where(table.mailbox == mailbox)
    position = table.id + 0  # so that the database reads by `expires_at`, and not all mail by id
    if before is not None:
        query = query.where(position < before)
    times = dict(fetch_rows(database, query.order_by(position.desc()).limit(limit + 1)))
    ids = list(times)[:limit]
    next_id = ids[-1] if len(times) > limit else None
    if words:
        ids = list(itertools.islice(_search(database, ids, words), PAGE_MAILS + 1))
        if len(ids) > PAGE_MAILS:
            ids, next_id = ids[:-1], ids[-2]
    if not ids:
        return [], next_id, 0
    mark = max(times[row_id] for row_id in ids) - KEPT_MS
    return _read_entries(database, table.id.in_(ids) & where, agent), next_id, mark


def _search(database: Database, ids: Sequence[int], words: Sequence[str]) -> Iterator[int]:
    """Accents are ignored only in the headers, because folding long texts is slow."""
    table, terms = IncomingMailTable, {(fold_letters(word), word.casefold()) for word in words}
    for start in range(0, len(ids), PAGE_MAILS):
        batch = ids[start : start + PAGE_MAILS]
        query = table.select(table.id, table.envelope, table.body).where(table.id.in_(batch))
        for row_id, encoded, body in sorted(fetch_rows(database, query), reverse=True):
            envelope, text = decode_envelope(encoded), body.casefold()
            people = (f"{one.name} {one.address}" for one in (envelope.sender, envelope.via) if one)
            head = fold_letters(" ".join((envelope.subject, *people)))
            if all(folded in head or exact in text for folded, exact in terms):
                yield row_id


def get(database: Database, where: Any, agent: str, row_id: int) -> SetAsideText:
    """Return a mail if it matches a condition, or raise `Refused`."""
    for entry in _read_entries(database, (IncomingMailTable.id == row_id) & where, agent):
        _, _, envelope, text, _ = queries.get(database, row_id, where)
        fields = msgspec.structs.asdict(entry)
        return SetAsideText(**fields, text=text.text, to=envelope.to, cc=envelope.cc)
    raise deleted_error()


def _read_entries(database: Database, where: Any, agent: str) -> list[SetAsideMail]:
    table = IncomingMailTable
    query = table.select(
        *(table.id, table.mailbox, table.envelope, table.aside_reason, table.at, table.customer),
        fn.SUBSTR(table.body, 1, PREVIEW_CHARS).alias("start"),
        HAS_ORIGINAL.alias("has_original"),
        is_new(read_mark(database, agent)).alias("is_new"),
    )
    return [_make_entry(row) for row in query.where(where).order_by(table.id.desc()).bind(database)]


def _make_entry(row: Any) -> SetAsideMail:
    envelope, reason = decode_envelope(row.envelope), AsideReason(row.aside_reason)
    is_response = row.customer is not None or has_response_subject(envelope.subject)
    is_absence = reason is AsideReason.AUTO_REPLY and is_response
    return SetAsideMail(
        row.id,
        row.mailbox,
        envelope.sender,
        envelope.subject,
        one_line(row.start),
        reason,
        envelope.problem,
        iso_time(row.at),
        can_take=True,
        has_original=bool(row.has_original),
        can_always=bool(envelope.sender) and reason in _LIFTED_BY_RULE and not is_absence,
        is_new=bool(row.is_new),
        via=envelope.via,
        verified=envelope.verified,
        conversation=row.customer,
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
