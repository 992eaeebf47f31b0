"""Makes the members of a Galera cluster take turns, so that they behave like one server.

Locks are local to a member, and Galera detects a conflict only between transactions that write the
same row. So the table ``galera_turn`` names the one member that may write. A transaction takes the
turn before it begins, and writes a row of that table before it commits. If another member has taken
the turn in between, the transaction fails as in a deadlock. Clocks affect only fairness.

Only Galera has the table. It is in no migration, since it guards them, and in no backup.
"""

import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import pymysql
from pymysql.constants import ER

MIN_TURN_MS = 500  # other members wait this long, so that a repeated transaction can finish
TURN_TIMEOUT_S = 2
RETRY_DELAY_S = 0.005
MIGRATION_POLL_S = 0.25
# Counted in polls, since a schema change stalls the renewals and the polls alike. It must take
# longer than `LOCK_EXPIRY_S`, after which a frozen holder has lost its connection.
MIGRATION_EXPIRY_POLLS = 40
RECENT_MS = 60_000
MAX_RECENT_CHANGES = 3  # the first turn, a failover and a failback

# A change of turn writes all of these rows, and a commit only one, so commits run in parallel.
_WRITE_ROWS = tuple(range(16))
_MIGRATION_ROWS = (16,)
_NOW_MS = "CAST(UNIX_TIMESTAMP(NOW(3)) * 1000 AS SIGNED)"
_CREATE_TABLE = """
    CREATE TABLE IF NOT EXISTS galera_turn (
        id INT PRIMARY KEY,
        number BIGINT NOT NULL DEFAULT 0,
        member_id VARCHAR(36) NOT NULL DEFAULT '',
        name VARCHAR(255) NOT NULL DEFAULT '',
        previous_name VARCHAR(255) NOT NULL DEFAULT '',
        recent_changes BIGINT NOT NULL DEFAULT 0,
        uses BIGINT NOT NULL DEFAULT 0,
        taken_at BIGINT NOT NULL DEFAULT 0
    ) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4
"""
_SELECT_TURN = (
    "SELECT number, member_id, name, previous_name, recent_changes, uses,"  # noqa: S608
    f" {_NOW_MS} - taken_at FROM galera_turn WHERE id = %s"
)
_TAKE_TURN = (
    "UPDATE galera_turn SET number = number + 1, member_id = %s, previous_name = %s,"  # noqa: S608
    f" name = LEFT(@@wsrep_node_name, 255), recent_changes = %s, taken_at = {_NOW_MS}"
    " WHERE id IN %s AND number = %s"
)
_USE_TURN = "UPDATE galera_turn SET uses = uses + 1 WHERE id = %s AND number = %s"
_END_TURN = "UPDATE galera_turn SET member_id = '' WHERE id = %s AND number = %s"


class WriteTurn(NamedTuple):
    """A row of ``galera_turn``."""

    number: int
    member_id: str  # "" if the turn is free
    name: str  # of the member; it need not be unique
    previous_name: str
    recent_changes: int  # since the last turn that lasted for `RECENT_MS`
    uses: int
    age_ms: int


class GaleraSession:
    """One connection to a member. Its methods raise the driver's errors."""

    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self._row = _WRITE_ROWS[connection.thread_id() % len(_WRITE_ROWS)]
        self._turn: int | None = None  # of the open transaction
        _, uuid = self._execute("SHOW STATUS LIKE 'wsrep_gcomm_uuid'").fetchone()
        parts = uuid.split("-")
        del parts[3]  # it changes when the member rejoins
        self._member_id = "-".join(parts)
        # Reads and writes first wait until the member has applied all earlier commits.
        self._execute("SET SESSION wsrep_sync_wait = 7")

    def before_begin(self) -> None:
        """Take the turn, unless this member has it."""
        deadline = time.monotonic() + TURN_TIMEOUT_S
        awaited = None
        while (turn := self._read(self._row)) and turn.member_id != self._member_id:
            if time.monotonic() > deadline:
                raise _conflict_error()
            if turn.number != awaited:
                awaited = turn.number
                remaining_ms = MIN_TURN_MS - max(turn.age_ms, 0)
                time.sleep(max(remaining_ms, 0) / 1000)
            if not self._take(_WRITE_ROWS, turn):
                time.sleep(RETRY_DELAY_S)
        self._turn = turn.number if turn else None

    def before_commit(self) -> None:
        """Fail if the turn has ended. If this member does not know that yet, the commit fails."""
        if self._turn is not None and not self._execute(_USE_TURN, self._row, self._turn).rowcount:
            raise _conflict_error()

    def warnings(self) -> Iterator[str]:
        turn = self._read(self._row)
        if turn and turn.age_ms < RECENT_MS and turn.recent_changes > MAX_RECENT_CHANGES:
            names = " and ".join(sorted([turn.name, turn.previous_name]))
            yield (
                f"nodes wrote to different Galera members in the last minute ({names}), which"
                " delays messages; check that all proxies reach the members, in the same order"
            )

    @contextlib.contextmanager
    def migration_lock(self, connect: Callable[[], Any], timeout_s: float) -> Iterator[None]:
        """Lock out the other members. The caller must hold this member's named lock."""
        key = (*_MIGRATION_ROWS, self._take_migration_turn(timeout_s))
        stopped = threading.Event()

        def renew() -> None:
            # The caller's connection may be busy, and a lasting one would look like a running node.
            while not stopped.wait(4 * MIGRATION_POLL_S):
                with contextlib.suppress(pymysql.Error), connect() as connection:
                    connection.cursor().execute(_USE_TURN, key)

        threading.Thread(target=renew, name="migration lock", daemon=True).start()
        try:
            yield
        finally:
            stopped.set()
            with contextlib.suppress(pymysql.Error):  # the turn then expires
                self._execute(_END_TURN, *key)

    def _take_migration_turn(self, timeout_s: float) -> int:
        deadline = time.monotonic() + timeout_s
        progress = None
        idle_polls = 0
        while time.monotonic() < deadline:
            with _ignore_conflict():
                turn = self._read(*_MIGRATION_ROWS)
                if turn is None:
                    self._create_table()
                    continue
                idle_polls = idle_polls + 1 if progress == (turn.number, turn.uses) else 0
                progress = (turn.number, turn.uses)
                is_free = turn.member_id in ("", self._member_id)
                is_expired = idle_polls >= MIGRATION_EXPIRY_POLLS
                if (is_free or is_expired) and self._take(_MIGRATION_ROWS, turn):
                    return turn.number + 1
            time.sleep(MIGRATION_POLL_S)
        text = f"a process on another Galera member has held the migration lock for {timeout_s} s"
        raise pymysql.OperationalError(ER.LOCK_WAIT_TIMEOUT, text)

    def _create_table(self) -> None:
        self._execute(_CREATE_TABLE)
        rows = [(row,) for row in _WRITE_ROWS + _MIGRATION_ROWS]
        # The driver sends this as one statement.
        self._connection.cursor().executemany(
            "INSERT IGNORE INTO galera_turn (id) VALUES (%s)", rows
        )

    def _read(self, row: int) -> WriteTurn | None:
        """Return None until `migration_lock` has created the table, which every node does first."""
        try:
            values = self._execute(_SELECT_TURN, row).fetchone()
        except pymysql.ProgrammingError as error:
            if error.args[0] != ER.NO_SUCH_TABLE:
                raise
            return None
        return WriteTurn(*values) if values else None

    def _take(self, rows: tuple[int, ...], turn: WriteTurn) -> bool:
        """Begin the turn after this one; return False if another connection was faster."""
        changes = turn.recent_changes + 1 if turn.age_ms < RECENT_MS else 1
        values = (self._member_id, turn.name, changes, rows, turn.number)
        is_taken = False
        with _ignore_conflict():
            is_taken = bool(self._execute(_TAKE_TURN, *values).rowcount)
        return is_taken  # noqa: RET504 - also reached after a conflict

    def _execute(self, sql: str, *values: Any) -> Any:
        cursor = self._connection.cursor()
        cursor.execute(sql, values)
        return cursor


def is_member(connection: Any) -> bool:
    with connection.cursor() as cursor:
        try:
            cursor.execute("SELECT @@wsrep_on AND @@wsrep_provider <> 'none'")
        except pymysql.OperationalError as error:
            if error.args[0] != ER.UNKNOWN_SYSTEM_VARIABLE:
                raise
            return False
        return bool(cursor.fetchone()[0])


def _conflict_error() -> pymysql.Error:
    text = "a node is writing to another Galera member; try again"
    return pymysql.OperationalError(ER.LOCK_DEADLOCK, text)


@contextlib.contextmanager
def _ignore_conflict() -> Iterator[None]:
    try:
        yield
    except pymysql.OperationalError as error:
        if error.args[0] not in (ER.LOCK_DEADLOCK, ER.LOCK_WAIT_TIMEOUT):
            raise
