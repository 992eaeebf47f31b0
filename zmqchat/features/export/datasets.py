"""The core's datasets in the full export, and the queries that read a dataset."""

from collections.abc import Iterable
from typing import Any

import msgspec
from msgspec.json import decode
from peewee import fn

from zmqchat.protocol.client_events import iso_time, parse_iso_time
from zmqchat.protocol.customer_profile import Details, Edits, list_addresses
from zmqchat.store import models
from zmqchat.store.cases import wait_marks
from zmqchat.store.cases.wait_clock import WaitClock
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.visibility import IS_LISTED
from zmqchat.store.declarations import ColumnSpec, Dataset, Record, same_names
from zmqchat.store.messages.customer_profile import is_address_unsubscribed
from zmqchat.store.models import ConversationTable, Table, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable, ReplyRouteTable
from zmqchat.store.outbound import notice_addresses


def _add_unsubscribed(database: Database, records: Iterable[Record]) -> None:
    hash_name = ErasedNames.read(database).hash_name
    for record in records:
        addresses = list_addresses(msgspec.convert(record["details"], Details), Edits())
        record["unsubscribed"] = [
            one.address
            for one in addresses
            if is_address_unsubscribed(database, hash_name, one.address)
        ]
        known = [one.address for one in addresses]
        record["noticeObstacles"] = notice_addresses.list_recorded(database, hash_name, known)


def _add_notice_obstacles(database: Database, records: Iterable[Record]) -> None:
    page, hash_name = list(records), ErasedNames.read(database).hash_name
    found = notice_addresses.list_recorded(database, hash_name, [one["address"] for one in page])
    for record in page:
        record["noticeObstacles"] = found.get(record["address"], [])


def _omit_unset_marks(_: Database, records: Iterable[Record]) -> None:
    for record in records:
        for mark in ("generated", "agentNotice"):
            if not record.get(mark):
                record.pop(mark, None)


def _add_counted_since(database: Database, records: Iterable[Record]) -> None:
    waits = list(records)
    clock = WaitClock(wait_marks.read(database, {str(wait["conversation"]) for wait in waits}))
    for wait in waits:
        since = parse_iso_time(str(wait["since"]))
        start = clock.start(str(wait["conversation"]), since, parse_iso_time(str(wait["endedAt"])))
        if start != since:
            wait["countedSince"] = iso_time(start)


FILES = Dataset(
    "files",
    models.FileTable,
    {
        "id": "key",
        **same_names("conversation", "uploader", "name", "type", "bytes"),
        "message": ("message", format_id),
        "createTime": ("created_at", iso_time),
    },
    where=models.FileTable.bytes.is_null(False),
)

# In the order that `store.declarations` describes, so that all references resolve even if rows are
# added during the export.
DATASETS = (
    Dataset(
        "earlier-texts",
        models.MessageEditTable,
        {
            "message": ("message", format_id),
            **same_names("conversation", "version", "msg"),
            "fileName": "file_name",
            "replaceTime": ("at", iso_time),
        },
    ),
    Dataset(
        "delivery-states",
        models.DeliveryStateTable,
        {
            "message": ("message", format_id),
            **same_names("conversation", "channel", "state", "reason", "attempts"),
            "time": ("at", iso_time),
        },
    ),
    Dataset(
        "reply-routes",
        ReplyRouteTable,
        {
            "conversation": "customer",
            "afterSeq": "seq",
            "route": ("route", decode),
            "pinned": ("answer", bool),
            "createTime": ("at", iso_time),
        },
    ),
    Dataset(
        "channel-addresses",
        ChannelAddressTable,
        {
            **same_names("customer", "channel", "address", "handle", "thread", "subject", "via"),
            "verified": ("is_verified", bool),
        },
        complete=_add_notice_obstacles,
    ),
    Dataset(
        "messages",
        models.MessageTable,
        {
            "id": ("id", format_id),
            **same_names(
                "conversation", "seq", "kind", "author", "sender", "receiver", "agent", "msg"
            ),
            "createTime": ("create_time", iso_time),
            "file": ("file", decode),
            "replyTo": "reply_to",
            "formatted": ("is_formatted", bool),
            "buttonCount": "button_count",
            "wantsPerson": ("wants_person", bool),
            "interim": ("is_interim", bool),
            "version": "version",
            "editTime": ("edit_time", iso_time),
            "withdrawn": ("is_withdrawn", bool),
            "afterSeq": "after_seq",
            "generated": ("is_generated", bool),
            "agentNotice": ("is_agent_notice", bool),
        },
        complete=_omit_unset_marks,
    ),
    Dataset(
        "scheduled-messages",
        models.ScheduledMessageTable,
        {
            **same_names("author", "receiver", "msg", "file"),
            "replyTo": "reply_to",
            "formatted": ("is_formatted", bool),
            "buttonCount": "button_count",
            "dueAt": ("due_at", iso_time),
            "held": ("is_held", bool),
            "generated": ("is_generated", bool),
        },
        complete=_omit_unset_marks,
    ),
    FILES,
    Dataset(
        "entries",
        models.CaseEntryTable,
        {
            **same_names("id", "conversation", "kind", "author", "agent", "team", "reason", "msg"),
            "to": "assignee",
            "seq": "seq",
            "createTime": ("create_time", iso_time),
        },
    ),
    Dataset(
        "waits",
        models.EndedWaitTable,
        {
            **same_names("conversation", "site", "agent", "reason", "team"),
            "since": ("since", iso_time),
            "endedAt": ("ended_at", iso_time),
        },
        complete=_add_counted_since,
    ),
    Dataset(
        "topics",
        models.TopicTable,
        {
            **same_names("id", "conversation", "team"),
            "firstSeq": "first_seq",
            "startedAt": ("started_at", iso_time),
            "endedAt": ("ended_at", iso_time),
        },
    ),
    Dataset(
        "conversations",
        ConversationTable,
        {
            "conversation": "customer",
            **same_names("assignee", "team"),
            "done": ("is_done", bool),
            "urgent": ("is_urgent", bool),
            "waitingSince": ("waiting_since", iso_time),
            "lastSeq": "last_seq",
            "customerReadSeq": "customer_read_seq",
            "deskReadSeq": "desk_read_seq",
            "updatedAt": ("updated_at", iso_time),
        },
        where=IS_LISTED,
    ),
    Dataset(
        "customer-details",
        models.CustomerDetailsTable,
        {"customer": "customer", "details": ("details_json", decode), "edits": ("edits", decode)},
        complete=_add_unsubscribed,
    ),
    Dataset(
        "team-members",
        models.TeamMemberTable,
        {**same_names("team", "agent"), "lead": ("is_lead", bool)},
    ),
    Dataset(
        "accounts",
        models.UserTable,
        {
            **same_names("name", "role", "email", "picture"),
            "displayName": "display_name",
            "bot": ("is_bot", bool),
            "auditor": ("is_auditor", bool),
            "public": ("is_public", bool),
            # See `models.AUDITOR_DISABLED_AT`.
            "disabledAt": ("disabled_at", lambda at: iso_time(at) if at else None),
            "forgottenAt": ("forgotten_at", iso_time),
            "createTime": ("created_at", iso_time),
        },
    ),
    Dataset(
        "pictures",
        models.PictureTable,
        {"id": "key", "type": "type", "base64": "data"},
        page_rows=10,
    ),
    Dataset(
        "read-log",
        models.ReadLogTable,
        {"at": ("at", iso_time), **same_names("agent", "kind", "conversation", "detail", "token")},
    ),
    Dataset(
        "audit-log",
        models.AuditTable,
        {
            "at": ("at", iso_time),
            **same_names("node", "action", "actor", "subject", "address", "detail"),
            "before": ("old_values", decode),
            "after": ("new_values", decode),
            "token": "token",
        },
    ),
)


def last_id(database: Database, dataset: Dataset) -> int:
    return int(dataset.table.select(fn.MAX(dataset.table.id)).bind(database).scalar() or 0)


def read_page(
    database: Database, dataset: Dataset, after_id: int, max_id: int
) -> dict[int, Record]:
    """Return the next records by row id, up to and including ``max_id``."""
    table, fields = dataset.table, dataset.fields
    query = table.select(table.id, *(_column(table, spec) for spec in fields.values()))
    query = query.where(table.id > after_id, table.id <= max_id, dataset.where).order_by(table.id)
    page = {
        row_id: dict(zip(fields, map(_convert, fields.values(), values, strict=False), strict=True))
        for row_id, *values in fetch_rows(database, query.limit(dataset.page_rows))
    }
    dataset.complete(database, page.values())
    return page


def _column(table: type[Table], spec: ColumnSpec) -> Any:
    column = getattr(table, spec if isinstance(spec, str) else spec[0])
    if column is models.CaseEntryTable.reason:
        return fn.COALESCE(column, models.CaseEntryTable.added_reason)
    if getattr(column, "rel_model", None) is not ConversationTable:
        return column
    return ConversationTable.select(ConversationTable.customer).where(
        ConversationTable.id == column
    )


def _convert(spec: ColumnSpec, value: object) -> object:
    return value if value is None or isinstance(spec, str) else spec[1](value)
