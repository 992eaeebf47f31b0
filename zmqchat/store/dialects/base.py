"""The interface of database dialects: connections, locks, errors, and the SQL of a batch."""

from __future__ import annotations

import contextlib
import enum
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Any, NamedTuple, Protocol

import peewee

from zmqchat.errors import StartError
from zmqchat.protocol.cases import Case
from zmqchat.protocol.mesh_frames import Audience
from zmqchat.store.bigrams import SearchQuery
from zmqchat.store.records import Login
from zmqchat.store.rows import FileRow, MessageRow, make_case

Cursor = Any  # a DB-API cursor
Database = Any  # a peewee.Database, which is only partly typed
Clock = Callable[[Cursor], int]  # returns the time for timestamps, milliseconds since 1970


class ErrorKind(enum.Enum):
    """The kind of a database error, which decides how a write continues."""

    TRANSIENT = "temporary, such as a deadlock, a lost connection or a full disk: retry later"
    DUPLICATE_KEY = "duplicate key, just stored by another process: look it up, then retry"
    PERMANENT = "permanent: something in the batch can never be stored"


FIRST_WAIT_S = 0.005
MAX_WAIT_S = 0.5


def retry_delays_s() -> Iterator[float]:
    """Yield the pause before each retry, doubled every time."""
    wait_s = FIRST_WAIT_S
    while True:
        yield wait_s
        wait_s = min(wait_s * 2, MAX_WAIT_S)


# Identifies a message that is sent again: conversation, author, client id.
MessageKey = tuple[str, str, str]

# A row for the table message, a plain tuple because there are many.
NewMessageRow = tuple[
    int, int, int, str, str | None, str, str, str | None, str, int, str, str | None
]
_NEW_ROW = (
    "id, conversation_id, seq, author, client_id, sender, receiver, agent, msg, create_time, kind,"
    " file"
)


def insert_message(placeholder: str) -> str:
    """Build the INSERT of messages for `for_rows`, with the driver's ``placeholder``."""
    values = ",".join([placeholder] * len(_NEW_ROW.split(",")))
    return f"INTO message ({_NEW_ROW}, audience) VALUES [({values},{Audience.ALL:d})]"


def for_rows(sql: str, rows: int, separator: str = ",") -> str:
    """Build a statement for a number of rows: the part in brackets is repeated for each.

    >>> for_rows("DELETE FROM file WHERE id IN ([?])", 3)
    'DELETE FROM file WHERE id IN (?,?,?)'
    """
    before, _, rest = sql.partition("[")
    row, _, after = rest.partition("]")
    return before + separator.join([row] * rows) + after


def one_column(values: Iterable[Any]) -> list[tuple[Any]]:
    return [(value,) for value in values]


class FileAttachment(NamedTuple):
    """The assignment of a file to a message."""

    message: int
    file: int


class HeadUpdate(NamedTuple):
    """The change of a conversation's head by a batch; it creates the conversation if necessary.

    A read mark that is at the head is raised by its number here: the own messages of a reader who
    has read everything don't count as unread.
    """

    customer: str
    messages: int  # of one side, the customer or the desk
    customer_read: int
    desk_read: int
    now_ms: int
    waiting_since: int | None  # None: the desk wrote them
    assignee: str | None
    case_version: int
    waited_since: int | None  # 0: the desk's first answer in the batch, which ends any wait


class HeadRow(NamedTuple):
    """The row of a conversation inside the transaction."""

    id: int
    customer: str
    last_seq: int
    customer_read_seq: int
    desk_read_seq: int
    is_done: int
    waiting_since: int | None
    assignee: str | None
    case_version: int
    entries: int
    is_urgent: int
    waited_since: int | None  # start of the wait that was answered last; 0 if there was none

    def to_case(self) -> Case:
        return make_case(*self[5:11])


HEAD_COLUMNS = ", ".join(HeadRow._fields)


class Marks(NamedTuple):
    """The new read marks of a conversation."""

    customer_read_seq: int
    desk_read_seq: int
    conversation: int


class NewWait(NamedTuple):
    """A wait that was ended by an answer."""

    conversation_id: int
    site: str
    since: int
    ended_at: int
    agent: str


class NewEvent(NamedTuple):
    """An event to queue for a receiver."""

    receiver: str
    conversation_id: int
    kind: str
    about: int | None
    at: int
    due_at: int


class NewLogin(NamedTuple):
    """A login that gets the next epoch of its user."""

    user: str
    session: str
    node: int
    incarnation: int


def insert_waits(placeholder: str) -> str:
    """Build the INSERT of waits; see `insert_message`."""
    values = ",".join([placeholder] * len(NewWait._fields))
    return f"INTO ended_wait ({', '.join(NewWait._fields)}) VALUES [({values})]"


def insert_events(placeholder: str) -> str:
    """Build the INSERT of events; see `insert_message`."""
    values = ",".join([placeholder] * len(NewEvent._fields))
    return f"INTO event ({', '.join(NewEvent._fields)}, tries) VALUES [({values},0)]"


class Statements(Protocol):
    """The statements of a batch, all inside one transaction that the caller began.

    Their number does not grow with the batch (with SQLite logarithmically), and each finds its rows
    by an index. On a server, where batches of several nodes run at the same time, rows are locked
    in the order of their keys, logins before conversations, which prevents deadlocks. A transaction
    that writes names of people must first call `lock_names_shared`, and an erasure `lock_names`: so
    an erasure never misses a name that is being written.
    """

    def now_ms(self, cursor: Cursor) -> int:
        """Return the time for timestamps in ms since 1970, from the server if there is one."""

    def lock_names_shared(self, cursor: Cursor) -> None:
        """Block erasures until the end of the transaction; others may write names concurrently."""

    def lock_names(self, cursor: Cursor) -> None:
        """Wait for all transactions that write names, and block new ones until the end."""

    def disabled_or_erased(
        self, cursor: Cursor, names: Sequence[str], hashes: Sequence[str]
    ) -> set[str]:
        """Return which of these names are disabled, and which of these hashes are erased."""

    def by_id(self, cursor: Cursor, ids: Sequence[int]) -> list[MessageRow]:
        """Return the messages with these ids."""

    def by_key(self, cursor: Cursor, keys: Sequence[MessageKey]) -> list[MessageRow]:
        """Return the messages with these keys."""

    def lock_conversations(self, cursor: Cursor, customers: Sequence[str]) -> None:
        """Lock the conversations of these customers until the end, in this order."""

    def advance_heads(self, cursor: Cursor, updates: Sequence[HeadUpdate]) -> None:
        """Advance the heads in this order, and lock their rows until the end."""

    def heads(self, cursor: Cursor, customers: Sequence[str]) -> list[HeadRow]:
        """Return the existing conversations of these customers."""

    def drop(self, cursor: Cursor, conversations: Sequence[int]) -> None:
        """Delete new conversations without messages, by id."""

    def insert(self, cursor: Cursor, rows: Sequence[NewMessageRow]) -> None:
        """Store messages."""

    def files(self, cursor: Cursor, keys: Sequence[str]) -> list[FileRow]:
        """Return the existing files with these keys, and lock them until the end."""

    def attach_files(self, cursor: Cursor, attachments: Sequence[FileAttachment]) -> None:
        """Assign files to messages; their rows are already locked."""

    def set_marks(self, cursor: Cursor, marks: Sequence[Marks]) -> None:
        """Set read marks."""

    def end_waits(self, cursor: Cursor, waits: Sequence[NewWait]) -> None:
        """Store finished waits."""

    def add_events(self, cursor: Cursor, events: Sequence[NewEvent]) -> None:
        """Queue events for delivery."""

    def logins(self, cursor: Cursor, users: Sequence[str]) -> list[Login]:
        """Return the newest logins of these users, and lock them until the end."""

    def log_in(self, cursor: Cursor, rows: Sequence[NewLogin]) -> None:
        """Increment the epoch of each row's user, in this order; users may occur repeatedly."""


class SearchStatements(Protocol):
    """The SQL of searches and of indexing."""

    share: float  # the part of its time that a node may spend on indexing
    scans_first: int  # the number of newest messages that are scanned without the index

    def candidates(
        self, terms: SearchQuery, before: int, limit: int
    ) -> tuple[str, tuple[Any, ...]]:
        """Build the query for ids of possible matches below ``before``, newest first.

        The result contains all matches, and may contain other messages.
        """

    def locking(self, query: Any, *, shared: bool) -> Any:
        """Make a peewee query lock its rows until the end, exclusively or ``shared``."""


class Dialect(Protocol):
    """One kind of database at one address."""

    where: str  # the address of the database for messages, without a password
    statements: Statements
    search: SearchStatements
    errors: tuple[type[Exception], ...]  # of the driver

    def exists(self) -> bool:
        """Whether the database exists; always true for a server, which is not asked."""

    def database(self, *, for_writing: bool, patient: bool = False) -> Database:
        """Create a database object, which connects in each thread that uses it.

        With ``patient`` statements may take any time, for example to change a large table, as long
        as the server still answers other connections. Otherwise the connection is lost if the
        server does not answer for some seconds, and long queries are cancelled. ``begin`` requires
        ``for_writing``, and waits briefly for the write lock.
        """

    def prepare(self) -> None:
        """Create or check the database; raise `StartError`, in one line, if it cannot be used."""

    def migration_lock(self) -> AbstractContextManager[None]:
        """Lock out migrations by other processes; this is not a transaction."""

    def exclusive(self) -> AbstractContextManager[None]:
        """Keep nodes from starting; raise `StartError` if the database is in use."""

    def check(self, database: Database) -> None:
        """Raise `StartError` if a row refers to one that does not exist."""

    def warnings(self, database: Database) -> list[str]:
        """List server settings that may lose acknowledged messages."""

    def free_bytes(self, database: Database) -> int | None:
        """Return the free disk space, None if only a server knows it."""

    def full_disk(self) -> str:
        """Describe a full disk; "" if there is space, or if only a server knows."""

    def explain(self, error: Exception) -> str:
        """Return the text of an error, with its cause or remedy if one is known."""

    def unused_bytes(self, database: Database) -> int:
        """Return the size of unused pages that `compact` would free."""

    def compact(self) -> int:
        """Free unused disk space; return how many bytes. Raise `StartError` if it fails."""

    def error_kind(self, error: Exception) -> ErrorKind:
        """Classify an error of a batch."""

    def lost(self, error: Exception) -> bool:
        """Whether an error means that the connection is lost, and a new one may work."""

    def timed_out(self, error: Exception) -> bool:
        """Whether a statement timed out; the server may still be running it.

        If the connection is not `lost`, the server has cancelled the statement.
        """


@contextlib.contextmanager
def start_errors(dialect: Dialect) -> Iterator[None]:
    """Convert errors of a database to a `StartError`, in one line that names the database."""
    errors: tuple[type[Exception], ...] = (peewee.PeeweeException, *dialect.errors)
    try:
        yield
    except errors as error:
        raise StartError(f"database {dialect.where}: {dialect.explain(error)}") from error


def error_text(error: Exception) -> str:
    """Format an error of a driver: the text, then its number if there is one.

    >>> error_text(Exception(2013, "Lost connection to MySQL server during query (timed out)"))
    'Lost connection to MySQL server during query (timed out) (2013)'
    """
    found = getattr(error, "orig", error)
    if len(found.args) < 2:
        return str(found)
    return f"{found.args[1]} ({found.args[0]})"
