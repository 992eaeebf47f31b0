"""Streams the rows of the tutorial's table from MySQL, MariaDB or SQLite. It never writes."""

import contextlib
import re
import sqlite3
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from zmqchat.config import database_url
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.store.db.dialects.base import error_text

PASSWORD_VARIABLE = "ZMQCHAT_IMPORT_PASSWORD"  # noqa: S105 - a variable name
MAX_VALUE_CHARS = 100_000  # more than a message holds, so that loading reports the loss
_MAX_SQLITE_VALUE_BYTES = 16 * 2**20
_COLUMNS = ("sender", "receiver", "msg", "create_time")
_TABLE_NAME = re.compile(r"[\w$-]{1,64}")
_WRITE_TIMEOUT_S = 600  # the server waits that long for this process to take more rows


class TutorialRow(NamedTuple):
    """A row as text, with "" for NULL."""

    id: str
    sender: str
    receiver: str
    msg: str
    create_time: str


class TutorialTable(NamedTuple):
    """The rows in any order, and how to interpret them."""

    rows: Iterator[TutorialRow]
    ignores_case: bool = False  # when it compares names
    is_utc: bool = False  # a TIMESTAMP column, which the server converts


def open_table(
    url: str, name: str, password: str
) -> contextlib.AbstractContextManager[TutorialTable]:
    if not _TABLE_NAME.fullmatch(name):
        raise BadImport(f"expected a table name of letters, digits and underscores, got {name!r}")
    if database_url.is_server_url(url):
        return _open_server(url, name, password)
    if (path := url.removeprefix("sqlite:///")) in (url, ""):  # an upload may have any name
        raise BadImport(f"expected the database as sqlite:///FILE or {database_url.FORMAT}")
    return _open_file(Path(path), name)


@contextlib.contextmanager
def _open_file(path: Path, name: str) -> Iterator[TutorialTable]:
    with _as_bad_import(path.name, sqlite3.Error):
        connection = sqlite3.connect(f"{path.absolute().as_uri()}?mode=ro", uri=True)
    with contextlib.closing(connection):
        with _as_bad_import(path.name, sqlite3.Error):
            cursor = _query_file(connection, path.name, name)
        yield TutorialTable(_read_rows(cursor, path.name, sqlite3.Error))


def _query_file(connection: sqlite3.Connection, file: str, name: str) -> sqlite3.Cursor:
    """Read only stored columns of a plain table: a view in an uploaded file could be endless."""
    connection.text_factory = _to_text
    connection.setlimit(sqlite3.SQLITE_LIMIT_LENGTH, _MAX_SQLITE_VALUE_BYTES)
    connection.execute("PRAGMA trusted_schema = OFF")
    query = "SELECT name FROM sqlite_master WHERE type = 'table' AND sql LIKE 'CREATE TABLE %'"
    tables = [str(table) for (table,) in connection.execute(query)]
    if name.lower() not in map(str.lower, tables):
        raise BadImport(f"no table {name}; found {', '.join(tables) or 'none'}", file=file)
    columns = [row[1].lower() for row in connection.execute(f"PRAGMA table_info(`{name}`)")]
    return connection.execute(_make_query(name, columns))


@contextlib.contextmanager
def _open_server(url: str, name: str, password: str) -> Iterator[TutorialTable]:
    try:
        from pymysql.cursors import SSCursor  # noqa: PLC0415 - an extra

        from zmqchat.store.db.dialects.mysql import MysqlDialect  # noqa: PLC0415
        from zmqchat.store.db.dialects.mysql_connections import ERRORS  # noqa: PLC0415
    except ImportError as error:
        raise BadImport(f"reading from MySQL or MariaDB needs zmqchat[mysql]: {error}") from None
    try:
        location = str(database_url.parse(url))
    except ValueError as error:
        raise BadImport(str(error).replace("ZMQCHAT_DB_PASSWORD", PASSWORD_VARIABLE)) from None
    # A connection for reading would cancel the query after a few seconds.
    database: Any = MysqlDialect(url, password).database(for_writing=True)
    with (
        _as_bad_import(location, *ERRORS),
        database.connection_context(),
        SSCursor(database.connection()) as cursor,
    ):
        cursor.execute(f"SET SESSION net_write_timeout = {_WRITE_TIMEOUT_S}")
        cursor.execute(f"SHOW FULL COLUMNS FROM `{name}`")
        columns = {row[0].lower(): row for row in cursor.fetchall()}
        cursor.execute(_make_query(name, columns))
        yield TutorialTable(
            _read_rows(cursor, location, *ERRORS),
            ignores_case=_to_text(columns["sender"][2]).endswith("_ci"),
            is_utc=_to_text(columns["create_time"][1]).startswith("timestamp"),
        )


def _make_query(name: str, columns: Collection[str]) -> str:
    if missing := [column for column in _COLUMNS if column not in columns]:
        raise BadImport(f"no column {', '.join(missing)}; found {', '.join(columns)}", file=name)
    chosen = ("id" if "id" in columns else "NULL", *_COLUMNS)
    values = ", ".join(f"SUBSTR({column}, 1, {MAX_VALUE_CHARS})" for column in chosen)
    return f"SELECT {values} FROM `{name}`"  # noqa: S608


def _read_rows(cursor: Iterable[Any], file: str, *errors: type[Exception]) -> Iterator[TutorialRow]:
    with _as_bad_import(file, *errors):
        for row in cursor:
            yield TutorialRow(*map(_to_text, row))


def _to_text(value: str | bytes | None) -> str:
    return value.decode(errors="replace") if isinstance(value, bytes) else value or ""


@contextlib.contextmanager
def _as_bad_import(file: str, *errors: type[Exception]) -> Iterator[None]:
    errors += (UnicodeDecodeError,)  # from a damaged schema
    try:
        yield
    except errors as error:
        cause = error_text(error)
        if getattr(error, "sqlite_errorcode", None) == sqlite3.SQLITE_NOTADB:
            cause = "not an SQLite file; load an SQL dump or a CSV file into a database first"
        raise BadImport(cause, file=file) from None
