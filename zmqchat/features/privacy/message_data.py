"""Export, erasure and expiry of messages and their files."""

import base64
from collections.abc import Iterable, Iterator
from typing import Any

import msgspec
from peewee import fn

from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import open_questions, snooze
from zmqchat.store.channels import foreign_mail
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.paging import MAX_PARAMETERS, batched
from zmqchat.store.db.records import StoredFile
from zmqchat.store.db.rows import MessageRow
from zmqchat.store.declarations import ExpiredRows, PersonalData, PurgeRule, Record
from zmqchat.store.messages import conversations, earlier_texts, files, scheduled_lists
from zmqchat.store.models import (
    ConversationTable,
    FileTable,
    MessageTable,
    ScheduledMessageTable,
    fetch_rows,
)
from zmqchat.store.person import Person, in_own_conversation

_MESSAGE_CHARS = fn.LENGTH(MessageTable.msg).coerce(False)  # otherwise peewee converts it to text

# -- messages ---------------------------------------------------------------------------------


def _export_messages(database: Database, name: str) -> Iterator[Record]:
    """Yield the person's conversation, then the person's messages in other conversations."""
    of_others = foreign_mail.find_third_party_seqs(database, name)
    for row in _iter_conversation(database, name):
        yield foreign_mail.mark(_message_record(database, row), is_third_party=row.seq in of_others)
    for batch in batched(_find_sent_messages(database, name)):
        rows = conversations.message_rows(database, MessageTable.id.in_(batch), MessageTable.id)
        yield from (_message_record(database, row) for row in rows)


def _iter_conversation(database: Database, name: str) -> Iterator[MessageRow]:
    last_seq = foreign_mail.find_last_seq(database, name)
    is_customer = ConversationTable.customer == name
    while page := conversations.message_rows(
        database, is_customer & (MessageTable.seq > last_seq), MessageTable.seq, MAX_PARAMETERS
    ):
        yield from page
        last_seq = page[-1].seq


def _message_record(database: Database, row: MessageRow) -> Record:
    message = row.to_message()
    record: Record = {
        "id": message.id,
        "conversation": message.conversation,
        "seq": message.seq,
        "type": message.kind,
        "sender": message.sender,
        "receiver": message.receiver,
        "agent": message.agent,
        "msg": message.msg,
        "createTime": message.create_time,
        "clientId": message.client_id,
        "file": None if message.file is None else message.file.id,
    }
    if message.reply_to is not None:
        record["replyTo"] = message.reply_to
    if message.formatted:
        record["formatted"] = True
    if message.buttons:
        record["buttons"] = list(message.buttons)
    if message.wants_person:
        record["wantsPerson"] = True
    if message.automatic:
        record["automatic"] = True
    if message.generated:
        record["generated"] = True
    if message.version:
        earlier = earlier_texts.read(database, [row.id]).get(row.id, [])
        record |= {"withdrawn": message.withdrawn, "earlierTexts": msgspec.to_builtins(earlier)}
    return record


def _find_sent_messages(database: Database, name: str) -> list[int]:
    """Find the messages that a person wrote in other conversations; scans all messages."""
    if get_customer_channel(name):
        return []
    query = MessageTable.select(MessageTable.id).join(ConversationTable)
    query = query.where(MessageTable.author == name, ConversationTable.customer != name)
    return [message_id for (message_id,) in fetch_rows(database, query.order_by(MessageTable.id))]


def _message_rows(database: Database, person: Person) -> Iterator[RowChange]:
    """Delete the person's conversation, oldest first, and anonymize their other messages."""
    table = MessageTable
    own = in_own_conversation(database, person, table)
    yield RowChange(table, own, chars=_MESSAGE_CHARS, order=table.seq)
    # Authors have no index. A team member is disabled first, and so adds no messages meanwhile.
    if not person.since_ms:
        values = {"author": person.pseudonym, "agent": None}
        yield RowChange(table, (table.author == person.name) & ~own, values)


def _delete_messages(expired: ExpiredRows) -> int:
    # A question may be waiting again since its id was read.
    database, query = expired.transactions.database, MessageTable.select(MessageTable.id)
    ids = [row_id for (row_id,) in fetch_rows(database, query.where(expired.change.where))]
    snooze.before_messages_expire(expired.transactions, expired.now_ms, ids)
    row_count = RowChange(MessageTable, MessageTable.id.in_(ids)).apply(database)
    files.delete_for_messages(database, ids)
    return row_count


MESSAGE = PersonalData("message", _export_messages, rows=_message_rows)
OLD_MESSAGES = PurgeRule(
    "messages",
    MessageTable,
    lambda cutoff_ms: MessageTable.create_time < cutoff_ms,
    chars=_MESSAGE_CHARS,
    delete=_delete_messages,
    spared=open_questions.is_spared,
)

# -- scheduled messages -----------------------------------------------------------------------

SCHEDULED_MESSAGE = PersonalData(
    "scheduled message",
    scheduled_lists.export_for_person,
    lambda database, person: scheduled_lists.delete_for_person(database, person.name),
)
OLD_SCHEDULED_MESSAGES = PurgeRule(
    "scheduled messages",
    ScheduledMessageTable,
    lambda cutoff_ms: ScheduledMessageTable.due_at < cutoff_ms,
)

# -- files ------------------------------------------------------------------------------------


FILE_PART = "file part"  # such a record needs `complete_file_part`


def _export_files(database: Database, name: str) -> Iterator[Record]:
    """Yield each file, then its content in parts, so that its size does not affect memory use."""
    foreign = _find_ids(database, name, range(1, foreign_mail.find_last_seq(database, name) + 1))
    of_others = _find_ids(database, name, foreign_mail.find_third_party_seqs(database, name))
    for row in files.list_for_person(database, name):
        if row.message in foreign:
            continue
        is_third_party = row.message in of_others
        record = {
            "id": row.key,
            "conversation": row.conversation,
            "name": row.name,
            "type": row.type,
            "bytes": row.bytes,
            "createTime": iso_time(row.created_at),
            "message": None if row.message is None else format_id(row.message),
        }
        yield foreign_mail.mark(record, is_third_party=is_third_party)
        if row.conversation != name or (row.message is None and row.uploader != name):
            continue  # it is about another customer, or an agent has not sent it
        stored, number = StoredFile(row.id, row.to_file()), 0
        while chunk := files.read_chunk(database, stored, number):
            part = {"kind": FILE_PART, "file": row.key, "number": number, "base64": chunk}
            yield foreign_mail.mark(part, is_third_party=is_third_party)
            number += 1


def complete_file_part(record: Record, fetch: files.FetchChunk) -> Record:
    """Fetch and encode the content of a file's part. Other records stay as they are."""
    if record["kind"] != FILE_PART:
        return record
    chunk = record["base64"]
    data = fetch(chunk) if isinstance(chunk, files.MovedChunk) else chunk
    return record | {"base64": base64.b64encode(data).decode()}


def _find_ids(database: Database, name: str, seqs: Iterable[int]) -> set[int]:
    query = MessageTable.select(MessageTable.id).join(ConversationTable)
    query = query.where(ConversationTable.customer == name)
    return {
        message_id
        for batch in batched(seqs)
        for (message_id,) in fetch_rows(database, query.where(MessageTable.seq.in_(batch)))
    }


def _upload_rows(_: Database, person: Person) -> Iterator[RowChange]:
    """Anonymize the files that the person sent to others."""
    table = FileTable
    sent = table.message.is_null(False) & (table.conversation != person.name)
    yield RowChange(table, (table.uploader == person.name) & sent, {"uploader": person.pseudonym})


def _is_old_file(cutoff_ms: int) -> Any:
    """Match files by the time they were sent, which may be long after their upload."""
    is_related = MessageTable.id == FileTable.message
    return fn.EXISTS(
        MessageTable.select().where(is_related & (MessageTable.create_time < cutoff_ms))
    )


def _delete_files(expired: ExpiredRows) -> int:
    """Delete the files with their chunks. Their messages remain."""
    database = expired.transactions.database
    rows = fetch_rows(database, FileTable.select(FileTable.message).where(expired.change.where))
    return files.delete_for_messages(database, [message for (message,) in rows])


FILE = PersonalData(
    "file",
    _export_files,
    lambda database, person: files.delete_for_person(database, person.name),
    _upload_rows,
    prepare=lambda transactions, person: files.delete_each_for_person(transactions, person.name),
)
OLD_FILES = PurgeRule(
    "files",
    FileTable,
    _is_old_file,
    chars=FileTable.bytes,
    delete=_delete_files,
    days=lambda periods: [periods.conversations_days, periods.files_days],
    is_in_summary=False,  # a purge deletes them only together with their messages
    spared=lambda ms: open_questions.belongs_to_spared(FileTable.message, ms),
)
