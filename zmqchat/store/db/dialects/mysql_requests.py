"""Lets the statements of a transaction share requests, since each request costs a round trip.

A *deferred* statement waits until its rows are read, or until the connection runs an ordinary
statement. All then travel as one request, in their order. The server stops at the first error, so a
COMMIT never follows a failed write. Pipelined requests would not stop: after a deadlock, the
remaining writes would each commit by themselves.

Only a node's writing connections share requests, since that would make an SQL injection worse.
"""

import dataclasses
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, override

import pymysql
from pymysql.constants import COMMAND, ER

from zmqchat.store.db.dialects.base import Cursor
from zmqchat.store.db.dialects.mysql_tls import SharedTlsConnection

# A request has at most this much and one more statement, because of ``max_allowed_packet``.
MAX_DEFERRED_BYTES = 64_000

# ProxySQL answers a plain ``SELECT CONNECTION_ID()`` itself, with the id of its own handshake.
_IDENTIFY = "SELECT CONNECTION_ID() % 4294967296, VERSION(), @@version_comment"
_OTHER_PRODUCT = re.compile("tidb|vitess|oceanbase|maxscale|proxysql", re.IGNORECASE)
_MULTI_STATEMENTS_ON = b"\0\0"

Row = tuple[Any, ...]


def defer(cursor: Cursor, sql: str, values: Sequence[Any] = ()) -> Iterator[Row]:
    """Run a statement before the next ordinary one, or when its rows are first read.

    Outside a transaction, and on a connection that shares no requests, it runs at once.
    """
    connection = cursor.connection
    rows: Iterable[Row]
    if isinstance(connection, SharingConnection) and connection.is_deferring:
        rows = connection.defer(cursor.mogrify(sql, values))
    else:
        cursor.execute(sql, values)
        rows = cursor.fetchall()
    return iter(rows)


def find_obstacle(connection: Any) -> str | None:
    """Say why a connection must not share requests, or return None for MariaDB or MySQL itself.

    Galera can roll a transaction back between two statements, and report that only at the end of
    the request. The remaining writes might then commit by themselves.

    Proxies such as ProxySQL and MaxScale accept several statements in a request, but may route it
    or track its transaction by the first. They greet a client with an id of their own, while a
    proxy that only passes bytes on leaves the server's greeting as it is.
    """
    if getattr(connection, "galera_session", None):
        return "the server is a Galera member"
    try:
        with connection.cursor() as cursor:
            cursor.execute(_IDENTIFY)
            connection_id, version, comment = cursor.fetchone()
    except pymysql.Error:
        if not connection.open:
            raise
        return "the server does not identify itself"
    greeting = connection.get_server_info()
    if product := _OTHER_PRODUCT.search(f"{greeting} {version} {comment}"):
        return f"{product[0]} answers instead of MariaDB or MySQL itself"
    is_own_greeting = connection_id == connection.thread_id() and greeting.endswith(version)
    return None if is_own_greeting else "a proxy answers instead of MariaDB or MySQL itself"


@dataclasses.dataclass(slots=True)
class _Deferred:
    sql: bytes
    rows: Sequence[Row] | None = None  # None until the statement has run


class SharingConnection(SharedTlsConnection):
    """After `allow_sharing`, defers statements from `start_deferring` to `stop_deferring`."""

    def __init__(self, **options: Any) -> None:
        self.is_deferring = False
        self._may_share = False
        self._deferred: list[_Deferred] = []
        self._failure: BaseException | None = None
        super().__init__(**options)

    def allow_sharing(self) -> None:
        """Ask the server to accept several statements in a request; it may refuse.

        The driver has no call for this command.
        """
        try:
            self._execute_command(COMMAND.COM_SET_OPTION, _MULTI_STATEMENTS_ON)
            self._read_packet()
        except pymysql.Error:
            if not self.open:
                raise
        else:
            self._may_share = True

    def start_deferring(self) -> None:
        self.is_deferring = self._may_share

    def stop_deferring(self) -> None:
        """Discard the statements that were not sent. Call this when the transaction ends."""
        self.is_deferring = False
        self._deferred = []
        self._failure = None

    def defer(self, sql: str) -> Iterator[Row]:
        """Queue a statement. It stays unsent, even if the earlier ones must be sent for room."""
        statement = _Deferred(sql.encode(self.encoding))
        self._make_room(len(statement.sql))
        self._deferred.append(statement)
        return self._read(statement)

    @override
    def query(self, sql: str | bytes, unbuffered: bool = False) -> Any:
        self._make_room(0)
        if not self._deferred and self._failure is None:
            return super().query(sql, unbuffered)
        self._send(sql.encode(self.encoding) if isinstance(sql, str) else sql)
        return self._read_next_result(unbuffered=unbuffered)

    def _make_room(self, size: int) -> None:
        waiting = sum(len(one.sql) for one in self._deferred)
        if waiting and waiting + size > MAX_DEFERRED_BYTES:
            self._send()

    def _read(self, statement: _Deferred) -> Iterator[Row]:
        if statement.rows is None and (self._deferred or self._failure is not None):
            self._send()
        if statement.rows is None:
            raise pymysql.ProgrammingError("the transaction ended before the statement was sent")
        yield from statement.rows

    def _send(self, *following: bytes) -> None:
        """Send the deferred statements and any following one, and read the deferred results.

        Their error also fails all later statements of the transaction. It surfaces in an unrelated
        call, which may have caught it.
        """
        if self._failure is not None:
            raise self._failure
        deferred, self._deferred = self._deferred, []
        try:
            super().query(b";".join([*(one.sql for one in deferred), *following]))
            for index, statement in enumerate(deferred):
                if index:
                    self._read_next_result()
                statement.rows = self._result.rows or ()
        except BaseException as error:
            self._failure = error
            raise

    def _read_next_result(self, *, unbuffered: bool = False) -> Any:
        if not self._result.has_next:  # a killed request can end early, without an error
            text = "the server skipped a statement"
            self._failure = pymysql.OperationalError(ER.QUERY_INTERRUPTED, text)
            raise self._failure
        return self.next_result(unbuffered)
