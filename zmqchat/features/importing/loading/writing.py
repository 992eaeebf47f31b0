"""Stores the parts of several customers in one transaction, with few statements per table.

It bypasses the writer and the case rules, so it queues no events and no notifications.
"""

import zlib
from collections.abc import Iterator, Sequence
from typing import Any

import msgspec
from msgspec.structs import astuple
from peewee import fn

from zmqchat.features.importing.format.source import PlacedMessage
from zmqchat.features.importing.loading import keys
from zmqchat.features.importing.loading.conversion import IDS_PER_MS
from zmqchat.features.importing.loading.plan import Plan
from zmqchat.features.importing.loading.profiles import NO_DETAILS, NO_EDITS
from zmqchat.features.importing.loading.rows import (
    CaseRow,
    Conflict,
    EntryRow,
    MessageRow,
    Part,
    WaitRow,
    insert,
)
from zmqchat.features.importing.loading.targets import select_cases
from zmqchat.features.persons import links
from zmqchat.protocol.channels import uses_messenger
from zmqchat.protocol.client_events import Role
from zmqchat.store import models
from zmqchat.store.channels import addresses
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import to_returned
from zmqchat.store.db.ids import imported_id
from zmqchat.store.db.prepared import PreparedQuery, insert_new_rows
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import edits
from zmqchat.store.models import CaseEntryTable, ConversationTable, FileTable, TopicTable
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.imports import SHARED_ORIGIN, ImportKeyTable, ImportOriginTable

_STATEMENT_BYTES = 1_000_000  # MariaDB accepts 16 MB by default


class Write:
    """A part with its customer; also the `Placement` that a source receives."""

    def __init__(self, transactions: Transactions, plan: Plan, part: Part) -> None:
        self.transactions = transactions
        self.plan = plan
        self.part = part
        self.customer = plan.target.name
        self.conversation_id = 0
        self.messages: list[PlacedMessage] = []

    def find_seq(self, source_seq: int) -> int:
        return self.plan.numbering.find_seq(source_seq)

    def find_quoted(self, source_seq: int, before_seq: int) -> int | None:
        return self.plan.numbering.find_quoted(source_seq, before_seq)

    @property
    def is_needed(self) -> bool:
        part, target = self.part, self.plan.target
        is_first = target.origin is None or target.new_links
        return bool(is_first or part.weight or part.keys or part.marks or part.before != part.after)


def store(transactions: Transactions, writes: Sequence[Write]) -> None:
    """Raise `Conflict` if a part is out of date. Each customer may occur only once."""
    database = transactions.database
    with transactions.write() as now_ms:
        _check_not_erased(transactions, writes)
        _store_keys(database, writes, _store_origins(database, writes))
        _store_profiles(database, writes, now_ms)
        for write in writes:
            for name in write.plan.target.new_links:
                links.link_proven(transactions, now_ms, name, write.plan.staged.history.user)
        writes = [write for write in writes if write.part.after]
        _store_cases(database, writes)
        _store_messages(database, writes)
        _index_messages(database, writes)
        _store_topics(database, writes, _store_entries(database, writes))
        _store_labels(database, writes)
        waits = [(one.conversation_id, *row) for one in writes for row in one.part.waits]
        insert(database, models.EndedWaitTable, ("conversation_id", *WaitRow._fields), waits)
        for write in writes:
            _attach_files(database, write)
            _store_extras(write)
            _store_reply_window(database, write)
            for edit in write.part.edits:
                edits.change_imported(database, write.customer, edit)


def _select_in(column: Any, *others: Any) -> PreparedQuery[[list[Any]]]:
    return PreparedQuery(lambda one: column.model.select(column, *others).where(column.in_(one)))


_select_erasures = _select_in(models.ErasureTable.name_hash)
_select_origins = _select_in(
    ImportOriginTable.origin_hash, ImportOriginTable.id, ImportOriginTable.is_erased
)
_select_message_ids = _select_in(models.MessageTable.id)
_select_labels = _select_in(models.LabelTable.id)
_select_marks = _select_in(models.IndexProgressTable.conversation, models.IndexProgressTable.seq)


def _check_not_erased(transactions: Transactions, writes: Sequence[Write]) -> None:
    names: set[str | None] = set()
    for write in writes:
        part = write.part
        names.update((write.customer, part.after.assignee if part.after else None))
        names.update((write.plan.staged.history.user, *write.plan.target.new_links))
        names.update(message.row.author for message in part.messages)
        names.update(name for row, _ in part.entries for name in (row.author, row.given_to))
        names.update(row.agent for row in part.waits)
    hashes = [transactions.erased_names.hash_name(name) for name in names if name]
    if _select_erasures(transactions.database, [*hashes, *map(to_returned, hashes)]):
        raise Conflict


def _store_origins(database: Database, writes: Sequence[Write]) -> dict[str, int]:
    """Return the ids of the origins, by hash."""
    rows = []
    for write in writes:
        target, after = write.plan.target, write.part.after
        version = after.case_version if after and target.is_untouched else -1
        rows.append((target.origin_hash, target.name, False, version))
        if target.origin or write.part.before:
            _update_origin(database, target.origin_hash, version)
    columns = ("origin_hash", "name", "is_erased", "case_version")
    insert_new_rows(database, ImportOriginTable, columns, rows)
    found = _select_origins(database, [row[0] for row in rows])
    if any(is_erased for *_, is_erased in found):
        raise Conflict
    return {origin_hash: row_id for origin_hash, row_id, _ in found}


@PreparedQuery
def _update_origin(origin_hash: str, version: int) -> Any:
    table = ImportOriginTable
    return table.update(case_version=version).where(table.origin_hash == origin_hash)


def _store_keys(database: Database, writes: Sequence[Write], origins: dict[str, int]) -> None:
    rows = [(origins[one.plan.target.origin_hash], *key) for one in writes for key in one.part.keys]
    insert(database, ImportKeyTable, keys.COLUMNS, rows)
    marks = [
        (SHARED_ORIGIN, mark, origins[write.plan.target.origin_hash])
        for write in writes
        for mark in write.part.marks
    ]
    insert_new_rows(database, ImportKeyTable, keys.COLUMNS, marks)


def _store_profiles(database: Database, writes: Sequence[Write], now_ms: int) -> None:
    """Add what is missing. What retention has deleted returns only with new messages."""
    users, details = [], []
    for write in writes:
        name, profile, target = write.customer, write.plan.profile, write.plan.target
        if not write.part.messages and (target.origin or target.case):
            continue
        # Ended access must not return.
        ended_at = profile.edits.links_revoked_at or profile.forgotten_at
        if profile.display_name or profile.disabled_at or ended_at:
            times = (profile.created_at or now_ms, now_ms, profile.disabled_at, ended_at)
            account = (name, Role.CUSTOMER.value, profile.display_name or name, 0)
            users.append((*account, *times, profile.forgotten_at))
        if (profile.details, profile.edits) != (NO_DETAILS, NO_EDITS):
            edited = None if profile.edits == NO_EDITS else _encode(profile.edits)
            details.append((name, _encode(profile.details), edited, now_ms))
        _store_address(database, write, now_ms)
    columns = ("name", "role", "display_name", "password_version")
    time_columns = ("created_at", "changed_at", "disabled_at", "link_access_ended_at")
    insert_new_rows(database, models.UserTable, (*columns, *time_columns, "forgotten_at"), users)
    columns = ("customer", "told", "edits", "changed_at")
    insert_new_rows(database, models.CustomerDetailsTable, columns, details)


def _encode(value: object) -> str:
    return msgspec.json.encode(value).decode()


def _store_address(database: Database, write: Write, now_ms: int) -> None:
    if (one := write.plan.profile.address) is None:
        return
    columns = (
        "channel",
        "address",
        "customer",
        "is_verified",
        "handle",
        "created_at",
        "thread",
        "subject",
        "via",
    )
    row = (
        one.channel,
        one.address,
        write.customer,
        one.verified,
        one.handle,
        now_ms,
        one.thread,
        one.subject,
        one.via,
    )
    if insert_new_rows(database, ChannelAddressTable, columns, [row]) or write.plan.target.origin:
        return
    found = addresses.find(database, *one.key)
    if found and found.customer != write.customer:  # the person has just written
        raise Conflict


def _store_reply_window(database: Database, write: Write) -> None:
    """A messenger's reply window and quota start with the customer's last message."""
    if not (write.part.messages and uses_messenger(write.customer)):
        return
    table, rows = ChannelAddressTable, [message.row for message in write.part.messages]
    if last := next((row for row in reversed(rows) if row.author == write.customer), None):
        update = table.update(last_received_at=last.create_time, sent_count=rows[-1].seq - last.seq)
    else:
        update = table.update(sent_count=table.sent_count + len(rows))
    is_newer = table.last_received_at <= (last or rows[0]).create_time
    update.where(table.customer == write.customer, is_newer).execute(database)


def _store_cases(database: Database, writes: Sequence[Write]) -> None:
    new = [(one.customer, *(one.part.after or ())) for one in writes if not one.part.before]
    _lock_cases(database, [write.customer for write in writes if write.part.before])
    insert(database, ConversationTable, ("customer", *CaseRow._fields), new)
    rows = select_cases(database, [write.customer for write in writes])
    stored = {name: (row_id, CaseRow._make(columns)) for row_id, name, *columns in rows}
    for write in writes:
        before, after = write.part.before, write.part.after
        write.conversation_id, case = stored.get(write.customer, (0, None))
        if before is None or after is None:
            continue
        if case is None or _without_read_marks(case) != _without_read_marks(before):
            raise Conflict
        if case != before:  # a read mark has moved
            after = after._replace(
                customer_read_seq=max(after.customer_read_seq, case.customer_read_seq),
                desk_read_seq=max(after.desk_read_seq, case.desk_read_seq),
            )
        _update_case(database, write.conversation_id, *after)


def _without_read_marks(case: CaseRow) -> CaseRow:
    return case._replace(customer_read_seq=0, desk_read_seq=0)


@PreparedQuery
def _lock_cases(names: list[str]) -> Any:
    table = ConversationTable
    return table.update(entries=table.entries).where(table.customer.in_(names))


@PreparedQuery
def _update_case(row_id: int, *values: Any) -> Any:
    update = ConversationTable.update(**dict(zip(CaseRow._fields, values, strict=True)))
    return update.where(ConversationTable.id == row_id)


def _store_messages(database: Database, writes: Sequence[Write]) -> None:
    rows = [(one.conversation_id, new.row) for one in writes for new in one.part.messages]
    _replace_taken_ids(database, rows)
    columns = ("conversation_id", *MessageRow.__struct_fields__)
    insert(database, models.MessageTable, columns, [(owner, *astuple(row)) for owner, row in rows])


def _replace_taken_ids(database: Database, rows: list[tuple[int, MessageRow]]) -> None:
    """Search in a growing range, since a source may give thousands of messages the same time."""
    taken: set[int] = set()
    spread = IDS_PER_MS
    while rows:
        taken.update(one for (one,) in _select_message_ids(database, [row.id for _, row in rows]))
        candidates, rows = rows, []
        for owner, row in candidates:
            if row.id in taken:
                offset = zlib.crc32(f"{owner} {spread}".encode()) % spread
                row.id = imported_id(row.create_time, offset + row.seq)
                rows.append((owner, row))
            else:
                taken.add(row.id)
        spread *= 4


def _index_messages(database: Database, writes: Sequence[Write]) -> None:
    """The nodes index only conversations that changed recently, and continue after their marks."""
    marks = dict(_select_marks(database, [write.conversation_id for write in writes]))
    texts, new_marks = [], []
    for write in writes:
        before, messages = write.part.before, write.part.messages
        if messages and (before is None or marks.get(write.conversation_id, 0) >= before.last_seq):
            texts += [(message.row.id, message.tokens) for message in messages]
            new_marks.append((write.conversation_id, messages[-1].row.seq))
    # SQLite writes an index segment per statement, and whenever the ids descend.
    for batch in _split_by_size(sorted(texts)):
        insert_new_rows(database, models.SearchTextTable, ("message", "tokens"), batch)
    insert(database, models.IndexProgressTable, ("conversation", "seq"), new_marks, "REPLACE")


def _split_by_size(texts: list[tuple[int, str]]) -> Iterator[list[tuple[int, str]]]:
    """Tokens can be thirty times as long as their text."""
    start = size = 0
    for end, (_, tokens) in enumerate(texts, 1):
        size += len(tokens)
        if size >= _STATEMENT_BYTES or end == len(texts):
            yield texts[start:end]
            start, size = end, 0


def _store_entries(database: Database, writes: Sequence[Write]) -> dict[EntryRow, int]:
    """Return the ids of the new entries."""
    entries = [(one.conversation_id, *entry) for one in writes for entry in one.part.entries]
    if not entries:
        return {}
    ((last_id,),) = _select_last_entry(database)
    columns = ("conversation_id", *EntryRow.__struct_fields__)
    insert(database, CaseEntryTable, columns, [(owner, *astuple(row)) for owner, row, _ in entries])
    # The conversations are locked, so all their newer entries are these.
    found = _select_entries(database, [write.conversation_id for write in writes], last_id or 0)
    ids = {row: row_id for (_, row, _), (row_id,) in zip(entries, sorted(found), strict=True)}
    words = [(ids[row], word) for _, row, its_words in entries for word in its_words]
    insert(database, models.NoteWordTable, ("owner_id", "word"), words)
    return ids


@PreparedQuery
def _select_last_entry() -> Any:
    return CaseEntryTable.select(fn.MAX(CaseEntryTable.id))


@PreparedQuery
def _select_entries(conversations: list[int], after_id: int) -> Any:
    table = CaseEntryTable
    return table.select(table.id).where(table.conversation.in_(conversations), table.id > after_id)


def _store_topics(database: Database, writes: Sequence[Write], ids: dict[EntryRow, int]) -> None:
    rows = []
    for write in writes:
        owner, before = write.conversation_id, write.part.before
        for first_seq, started_at, ended_at, team, entry in write.part.topics.values():
            end = (ended_at, team, ids[entry] if entry else None)
            if (
                before
                and first_seq <= before.last_seq
                and _select_topic(database, owner, first_seq)
            ):
                _update_topic(database, owner, first_seq, *end)
            else:
                rows.append((owner, first_seq, started_at, *end))
    columns = ("conversation_id", "first_seq", "started_at", "ended_at", "team", "entry_id")
    insert(database, TopicTable, columns, rows)


def _is_topic(conversation: int, first_seq: int) -> Any:
    return (TopicTable.conversation == conversation) & (TopicTable.first_seq == first_seq)


@PreparedQuery
def _select_topic(conversation: int, first_seq: int) -> Any:
    return TopicTable.select(TopicTable.id).where(_is_topic(conversation, first_seq))


@PreparedQuery
def _update_topic(
    conversation: int, first_seq: int, ended_at: int | None, team: str | None, entry: int | None
) -> Any:
    update = TopicTable.update(ended_at=ended_at, team=team, entry=entry)
    return update.where(_is_topic(conversation, first_seq))


def _store_labels(database: Database, writes: Sequence[Write]) -> None:
    """Omit the labels and topics that were deleted meanwhile."""
    labels = [(write.conversation_id, *label) for write in writes for label in write.part.labels]
    existing = {one for (one,) in _select_labels(database, list({one for *_, one in labels}))}
    rows = [
        (topic, label)
        for owner, first_seq, label in labels
        if label in existing
        for (topic,) in _select_topic(database, owner, first_seq)
    ]
    insert_new_rows(database, models.TopicLabelTable, ("topic_id", "label_id"), rows)


def _attach_files(database: Database, write: Write) -> None:
    for row, _, _, attachment in write.part.messages:
        if attachment and attachment.upload and (file := attachment.file):
            values = {"key": file.id, "name": file.name, "type": file.type, "bytes": file.bytes}
            values |= {"uploader": row.author, "message": row.id, "created_at": row.create_time}
            update = FileTable.update(values).where(FileTable.key == attachment.upload.id)
            if not update.execute(database):  # it has expired
                raise Conflict


def _store_extras(write: Write) -> None:
    messages, store_extras = write.part.messages, write.plan.staged.history.store_extras
    if store_extras and messages:
        write.messages = [PlacedMessage(one.record, one.row.id, one.row.seq) for one in messages]
        store_extras(write)
