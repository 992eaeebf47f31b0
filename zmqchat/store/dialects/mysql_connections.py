"""Connections to MySQL and MariaDB servers, with their settings and timeouts."""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Callable
from typing import Any

import peewee
import pymysql
from pymysql.constants import CR

LOCK_TIMEOUT_S = 2  # how long to wait for locked rows; the writer retries afterwards
PROBE_INTERVAL_S = 5.0
# Require consecutive failures, since a single probe may fail just because the server is busy.
MAX_FAILED_PROBES = 2

_SETTINGS = (
    "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED",
    "SET SESSION sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION', time_zone = '+00:00',"
    f" innodb_lock_wait_timeout = {LOCK_TIMEOUT_S}, lock_wait_timeout = {LOCK_TIMEOUT_S}",
)


class ServerDatabase(peewee.MySQLDatabase):
    """A database with the same settings and timeouts for all its connections.

    A connection is considered lost if the server does not respond within ``response_timeout_s``. If
    ``no_timeout`` is set, this limit applies only while connecting. Statements can then run for
    hours, provided the server responds to probes. The server cancels queries after
    ``query_timeout_s``.
    """

    # A message can be 64 KiB, one byte more than MySQL's TEXT holds, and a file chunk is too large
    # for BLOB.
    field_types = peewee.MySQLDatabase.field_types | {"TEXT": "MEDIUMTEXT", "BLOB": "MEDIUMBLOB"}

    def __init__(
        self,
        name: str,
        *,
        response_timeout_s: float,
        no_timeout: bool = False,
        query_timeout_s: float | None = None,
        **options: Any,
    ) -> None:
        self._no_timeout = no_timeout
        self._query_timeout_s = query_timeout_s
        self._watchdogs: dict[Any, ConnectionWatchdog] = {}  # keyed by connection
        super().__init__(
            name, read_timeout=response_timeout_s, write_timeout=response_timeout_s, **options
        )

    def _connect(self) -> Any:
        connection = super()._connect()  # type: ignore[misc]  # untyped in peewee
        try:
            with connection.cursor() as cursor:
                for statement in _SETTINGS:
                    cursor.execute(statement)
                if self._query_timeout_s is not None:
                    cursor.execute(
                        _query_timeout_sql(connection.get_server_info(), self._query_timeout_s)
                    )
            if self._no_timeout:
                self._watchdogs[connection] = ConnectionWatchdog(connection, super()._connect)  # type: ignore[misc]
        except BaseException:
            connection.close()
            raise
        return connection

    def _close(self, connection: Any) -> None:
        if (watchdog := self._watchdogs.pop(connection, None)) is not None:
            watchdog.stop()
        super()._close(connection)  # type: ignore[misc]


def _query_timeout_sql(version: str, query_timeout_s: float) -> str:
    if "mariadb" in version.lower():
        return f"SET SESSION max_statement_time = {query_timeout_s}"
    return f"SET SESSION max_execution_time = {query_timeout_s * 1000:.0f}"


class ConnectionWatchdog:
    """Disables a connection's timeout, and closes the connection if the server stops responding.

    To a client that is waiting for a result, a slow statement is indistinguishable from a hung
    server. A thread therefore opens separate connections to check that the watched one still
    exists.
    """

    def __init__(self, connection: Any, connect: Callable[[], Any]) -> None:
        with connection.cursor() as cursor:
            # Query the id, because the id in a proxy's handshake may differ from the server's.
            cursor.execute("SELECT CONNECTION_ID()")
            (self._connection_id,) = cursor.fetchone()
        # PyMySQL has no public way to change timeouts, or to interrupt a reading thread.
        connection._read_timeout = connection._write_timeout = None  # noqa: SLF001
        self._socket: socket.socket = connection._sock  # noqa: SLF001
        self._connect = connect
        self._stopped = threading.Event()
        threading.Thread(target=self._run, name="database watchdog", daemon=True).start()

    def stop(self) -> None:
        self._stopped.set()

    def _run(self) -> None:
        failures = 0
        while not self._stopped.wait(0 if failures else PROBE_INTERVAL_S):
            failures = 0 if self._is_alive() else failures + 1
            if failures == MAX_FAILED_PROBES:
                with contextlib.suppress(OSError):  # the socket has just been closed
                    self._socket.shutdown(socket.SHUT_RDWR)
                return

    def _is_alive(self) -> bool:
        try:
            with contextlib.closing(self._connect()) as probe, probe.cursor() as cursor:
                cursor.execute("SHOW PROCESSLIST")
                return any(row[0] == self._connection_id for row in cursor.fetchall())
        except pymysql.Error as error:
            # An error such as "too many connections" still shows that the server is alive.
            code = error.args[0] if error.args else None  # CR_* codes are client-side errors
            return isinstance(code, int) and not CR.CR_ERROR_FIRST <= code <= CR.CR_ERROR_LAST
