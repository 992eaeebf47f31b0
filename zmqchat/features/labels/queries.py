"""Manages the labels that all agents share, and applies them to a conversation's current topic."""

from collections.abc import Sequence
from typing import Any

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import Case
from zmqchat.protocol.names import is_blank, name_key, one_line
from zmqchat.store.cases import case_entries, cases, repeats, topics
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.models import ConversationTable, LabelTable, TopicLabelTable, fetch_rows

COLOUR_COUNT = 6
MAX_LABELS = 200  # kept small, because the browser loads all labels
MAX_PER_TOPIC = 10
MAX_CHARS = 32


class Label(msgspec.Struct, frozen=True):
    """A label for topics. Its colour is a number from 1 to 6."""

    id: int
    name: str
    colour: int


def read(database: Database) -> list[Label]:
    query = LabelTable.select(LabelTable.id, LabelTable.name, LabelTable.colour)
    return [Label(*row) for row in fetch_rows(database, query.order_by(LabelTable.folded_name))]


def create(transactions: Transactions, name: str, colour: int | None = None) -> Label:
    """Return the label with this name, or create it. The default colour is the least used one."""
    database, values = transactions.database, _parse_name(name)
    with transactions.serialized():
        if (existing := _find_by_name(database, values)) is not None:
            return existing
        used = [label.colour for label in read(database)]
        if len(used) >= MAX_LABELS:
            raise Refused(
                ErrorCode.BAD_ARGUMENT, f"too many labels; at most {MAX_LABELS}", reason="too_many"
            )
        colour = colour or min(range(1, COLOUR_COUNT + 1), key=used.count)
        label_id = LabelTable.insert(values, colour=colour).execute(database)
        return Label(label_id, values["name"], colour)


def update(
    transactions: Transactions, label_id: int, name: str | None, colour: int | None
) -> Label:
    """Change a label's name or colour; None leaves that value unchanged."""
    database = transactions.database
    with transactions.serialized():
        label = _get(database, label_id)
        values = _parse_name(label.name if name is None else name)
        if _find_by_name(database, values) not in (None, label):
            raise Refused(
                ErrorCode.BAD_ARGUMENT,
                f"label {values['name']!r} already exists",
                reason="duplicate",
            )
        change = LabelTable.update(values, colour=colour or label.colour)
        change.where(LabelTable.id == label_id).execute(database)
        return _get(database, label_id)


def delete(transactions: Transactions, label_id: int) -> None:
    """Remove a label everywhere. Conversation rows may still list its id, which is never reused."""
    RowChange(TopicLabelTable, TopicLabelTable.label == label_id).apply_gradually(transactions)
    with transactions.serialized():
        LabelTable.delete().where(LabelTable.id == label_id).execute(transactions.database)


def apply(
    transactions: Transactions,
    customer: str,
    add: Sequence[int],
    remove: Sequence[int] = (),
    viewer: Viewer = UNRESTRICTED,
    version: int | None = None,
) -> Case:
    """Change the labels of a conversation's current topic."""
    database, where = transactions.database, ConversationTable.customer == customer
    with transactions.write() as now_ms:
        case_entries.check_access(database, viewer, customer)
        if version is not None and cases.lock(database, customer).case_version > version:
            case = case_entries.read_case(database, customer)
            if set(add).issubset(case.labels) and set(remove).isdisjoint(case.labels):
                return case
            raise repeats.CaseChanged(case)
        before = transactions.events.lock_heads(database.cursor(), [customer])
        case_entries.update_case(database, now_ms, where, {}, new_entries=0)
        conversation = topics.find_conversation(database, customer)
        topic_id = None if conversation is None else topics.sync(database, conversation)
        if topic_id is None:
            raise Refused(ErrorCode.NOT_FOUND, f"there are no messages with {customer!r}")
        table = TopicLabelTable
        table.delete().where(table.topic == topic_id, table.label.in_(remove)).execute(database)
        ids = topics.read_labels(database, topic_id)
        for label_id in add:
            if label_id not in ids:
                table.insert(topic=topic_id, label=_get(database, label_id).id).execute(database)
                ids.append(label_id)
        if len(ids) > MAX_PER_TOPIC:
            raise Refused(
                ErrorCode.BAD_ARGUMENT,
                f"a topic has at most {MAX_PER_TOPIC} labels",
                reason="too_many",
            )
        ConversationTable.update(labels=topics.encode_labels(ids)).where(where).execute(database)
        case = case_entries.read_case(database, customer)
        transactions.events.add_change(database.cursor(), before, customer, case, now_ms)
        return case


def _parse_name(text: str) -> dict[str, Any]:
    """Validate a label name, and return the values of its two columns."""
    name = one_line(text)
    if is_blank(name) or len(name) > MAX_CHARS or min(name) < " ":
        detail = f"a label has 1 to {MAX_CHARS} printable characters"
        reason = "too_long" if len(name) > MAX_CHARS else "required"
        raise Refused(ErrorCode.BAD_ARGUMENT, detail, reason=reason)
    return {"name": name, "folded_name": name_key(name)[: 3 * MAX_CHARS]}


def _find(database: Database, where: Any) -> Label | None:
    row = LabelTable.select().where(where).first(database)
    return None if row is None else Label(row.id, row.name, row.colour)


def _find_by_name(database: Database, values: dict[str, Any]) -> Label | None:
    return _find(database, LabelTable.folded_name == values["folded_name"])


def _get(database: Database, label_id: int) -> Label:
    if (label := _find(database, LabelTable.id == label_id)) is None:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"unknown label {label_id}; it may have been deleted")
    return label
