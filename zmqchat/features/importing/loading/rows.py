"""The rows that an import plans and then stores. Their fields are named like the columns."""

from collections.abc import Sequence
from typing import Any, NamedTuple

import msgspec

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.report import Skip
from zmqchat.protocol.client_events import File
from zmqchat.store.db.dialects.base import Database, expand_rows
from zmqchat.store.db.records import Upload
from zmqchat.store.messages.edits import ImportedEdit
from zmqchat.store.models import table_name

CHARS_PER_ROW = 100  # indexing this much text takes about as long as storing a row
_STATEMENT_ROWS = 128


class CaseRow(NamedTuple):
    """The columns of a conversation that an import sets."""

    last_seq: int = 0
    imported_seq: int = 0
    customer_read_seq: int = 0
    desk_read_seq: int = 0
    updated_at: int = 0
    case_version: int = 0
    entries: int = 0
    is_done: bool = True
    is_urgent: bool = False
    waiting_since: int | None = None
    assignee: str | None = None
    team: str | None = None
    labels: str | None = None
    is_topic_ended: bool = False
    is_for_person: bool = False


class MessageRow(msgspec.Struct, gc=False):
    """A new message."""

    id: int
    seq: int
    author: str
    sender: str
    receiver: str
    agent: str | None
    msg: str
    create_time: int
    reply_to: int | None
    after_seq: int | None
    version: int
    edit_time: int | None
    is_withdrawn: bool
    is_formatted: bool | None
    button_count: int
    wants_person: bool
    is_interim: bool
    is_generated: bool
    is_agent_notice: bool
    kind: str
    audience: int
    file: str | None = None


class EntryRow(msgspec.Struct, eq=False, gc=False):
    """A new case entry."""

    kind: str
    author: str
    agent: str
    create_time: int
    seq: int
    msg: str = ""
    given_to: str | None = None
    team: str | None = None
    reason: str | None = None
    added_reason: str | None = None


class TopicRow(NamedTuple):
    """A new or changed topic."""

    first_seq: int
    started_at: int
    ended_at: int | None = None
    team: str | None = None
    entry: EntryRow | None = None  # the entry that ends it, in the same part


class WaitRow(NamedTuple):
    """A new ended wait."""

    site: str
    since: int
    ended_at: int
    agent: str | None
    reason: str | None
    team: str | None = None


class Attachment(NamedTuple):
    """What became of a message's file. Its upload is completed together with the message."""

    file: File | None
    upload: Upload | None = None
    skip: Skip | None = None


class NewMessage(NamedTuple):
    """A message's row, with everything that is stored beside it."""

    row: MessageRow
    record: records.Message
    tokens: str
    attachment: Attachment | None


class Part(msgspec.Struct):
    """Rows of one customer that are stored in one transaction; usually all of them."""

    before: CaseRow | None = None
    after: CaseRow | None = None
    messages: list[NewMessage] = []
    edits: list[ImportedEdit] = []  # of the messages of earlier runs
    entries: list[tuple[EntryRow, list[str]]] = []  # each with its words for the search
    topics: dict[int, TopicRow] = {}  # by first seq
    labels: list[tuple[int, int]] = []  # a topic's first seq, and a label's id
    waits: list[WaitRow] = []
    keys: list[tuple[int, int]] = []
    marks: list[int] = []
    weight: float = 0  # roughly the number of rows, without the keys
    is_last: bool = False


class Conflict(Exception):  # noqa: N818 - names a state
    """A customer's rows have changed since a part was planned."""


def insert(
    database: Database,
    model: Any,
    columns: Sequence[str],
    rows: Sequence[Sequence[object]],
    verb: str = "INSERT",
) -> None:
    """Insert unconverted values with few statements."""
    values = ",".join([database.param] * len(columns))
    sql = f"{verb} INTO `{table_name(model)}` (`{'`,`'.join(columns)}`) VALUES [({values})]"
    while rows:
        size = 1 << len(rows[:_STATEMENT_ROWS]).bit_length() - 1  # SQLite caches each size
        parameters = [value for row in rows[:size] for value in row]
        database.execute_sql(expand_rows(sql, size), parameters)
        rows = rows[size:]
