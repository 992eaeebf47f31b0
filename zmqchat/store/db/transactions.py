"""Write transactions for nodes and CLI commands. A transaction never overlaps an erasure."""

import contextlib
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager

import peewee

from zmqchat.config.sections.data import Masking
from zmqchat.errors import StartError
from zmqchat.protocol.card_numbers import mask_card_numbers
from zmqchat.store.db import following, migrate
from zmqchat.store.db.connection_pool import ConnectionPool
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.base import Clock, Cursor, Database, Statements, as_start_error
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.db.events import Events
from zmqchat.store.db.migrate import SchemaState
from zmqchat.store.db.quiet_entries import QuietEntries
from zmqchat.store.db.visibility import Viewer

ProgressCallback = Callable[[str], None]  # receives the progress of a long operation


def ignore_progress(_: str) -> None:
    """Ignore progress reports."""


class Transactions:
    """Begins write transactions on ``database``; ``erased_names`` recognises erased users.

    ``reader`` is used to read before a transaction without blocking writers. ``events`` queues
    events for webhooks and e-mail; it has receivers only on a node.
    """

    def __init__(
        self,
        connections: ConnectionPool,
        statements: Statements,
        clock: Clock,
        erased_names: ErasedNames,
        reader: Database | None = None,
    ) -> None:
        self.connections = connections
        self.database = connections.database
        self.reader = self.database if reader is None else reader
        self.node = ""  # the name of this node for the audit log, "" for a CLI command
        self.masking: Masking | None = None  # None if a command has not read the settings
        self.viewers: Mapping[str, Viewer] = {}  # of the staff; known only on a node
        self.erased_names = erased_names
        self.events = Events(statements)
        self.quiet_entries = QuietEntries()
        # The store sets this to `threads.find_open_time`.
        self.find_open_thread: Callable[[Database, str], int | None] = lambda _, __: None
        self._statements = statements
        self._clock = clock

    @property
    def masks_card_numbers(self) -> bool:
        """Whether masking is on. Raises if that is unknown, so that no command can forget it."""
        if self.masking is None:
            raise RuntimeError(
                "set transactions.masking before storing a person's text:"
                " use merging.read_settings(transactions, config).config.masking"
            )
        return self.masking.card_numbers

    def mask_log_detail(self, text: str) -> str:
        """Mask a detail of the audit log or the read log, which commands write without settings."""
        return text if self.masking is None else self.mask(text)

    def mask(self, text: str) -> str:
        """Return a person's text as it may be stored. Call this before shortening the text."""
        return mask_card_numbers(text) if self.masks_card_numbers else text

    def now_ms(self) -> int:
        with self.database.connection_context():
            return self._clock(self.database.cursor())

    def write(self) -> AbstractContextManager[int]:
        """Run a transaction that holds the global name lock in shared mode, blocking erasures.

        Yields the transaction's timestamp in milliseconds, and commits on exit.
        """
        return self._transaction(self._statements.lock_names_shared)

    def serialized(self) -> AbstractContextManager[int]:
        """Like `write`, but wait for other serialized transactions. Messages are not blocked.

        Use this to read rows and then change them, or to enforce a limit on their number. It also
        excludes `exclusive` transactions.
        """
        return self._transaction(self._statements.lock_serialized)

    def exclusive(self) -> AbstractContextManager[int]:
        """Like `write`, but block all other writes, including the messages of every node.

        Use this only if a user's messages must stop with the commit: to disable, block or erase.
        """
        return self._transaction(self._statements.lock_names_exclusive)

    @contextlib.contextmanager
    def _transaction(self, lock: Callable[[Cursor], None]) -> Iterator[int]:
        with (
            self.database.connection_context(),
            following.counting(self.database, self.connections.follower, self._clock) as clock,
            self.database.atomic(),
        ):
            cursor = self.database.cursor()
            lock(cursor)
            yield clock(cursor)


OPERATOR = "operator"  # the audit log actor for CLI commands


@contextlib.contextmanager
def open_database(
    url: str, *, may_create: bool = False, masking: Masking | None = None
) -> Iterator[Transactions]:
    """Open a database for the duration of the block.

    With ``may_create``, the database is first created or migrated, as at node startup. Database
    errors, including those inside the block, are raised as a one-line `StartError`. A person's text
    can be stored only once ``masking`` is given, here or as `Transactions.masking`.
    """
    dialect = dialect_from_url(url)
    if may_create:
        migrate.migrate(dialect)
    elif not dialect.exists():
        raise StartError(f"database {dialect.location} does not exist yet")
    # CLI commands may scan the whole database, so they get no query timeout.
    database = dialect.database(for_writing=True, no_timeout=True)
    # A new connection to SQLite parses the whole schema. One to a server is not kept, since a
    # command cannot retry if it is lost while idle.
    is_sqlite = isinstance(database, peewee.SqliteDatabase)
    kept = database.connection_context() if is_sqlite else contextlib.nullcontext()
    try:
        with as_start_error(dialect), kept:
            with database.connection_context():
                state = migrate.schema_state(database)
            if state is SchemaState.HALF_RESTORED:
                raise migrate.HalfRestoredError(dialect)
            if state is not SchemaState.CURRENT:
                raise StartError(f"database {dialect.location}: its schema is {state.value}")
            statements = dialect.statements
            names = ErasedNames.load(database)
            connections = ConnectionPool(dialect, database)
            transactions = Transactions(connections, statements, statements.now_ms, names)
            transactions.masking = masking
            yield transactions
    finally:
        with contextlib.suppress(peewee.PeeweeException, *dialect.errors):
            database.close()
