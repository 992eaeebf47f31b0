"""Distinguishes a damaged database from one that is only busy or unreachable."""

import contextlib
import sqlite3
from collections.abc import Iterator

import msgspec
import peewee

from zmqchat.errors import StartError
from zmqchat.store.db.dialects.base import Dialect, error_text
from zmqchat.store.db.dialects.sqlite import SqliteDialect

ERASURES_UNREADABLE = "its erasures and sign-outs cannot be read"
ROWS_STUCK = "the server cannot replace its rows"

_SQLITE_CODES = (sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB)
# These errors have no code of their own.
_SQLITE_TEXTS = ("no such table", "no such column", "Could not decode", "unsupported file format")
_SERVER_CODES = (
    1033,  # invalid table definition
    1034,  # corrupt index (also 1712)
    1712,
    1146,  # missing table (also 1932)
    1932,
    1194,  # crashed or corrupt table (also 1195 and 1877)
    1195,
    1877,
    1812,  # missing tablespace (also 1814)
    1814,
)
_ENGINE_ERROR = 1030  # also reported for a full disk
_ENGINE_TEXTS = ("Tablespace is missing", "corrupt", "crashed")


class DamagedDatabaseError(StartError):
    """A restore cannot continue with the database that it replaces."""

    def __init__(
        self, dialect: Dialect, effect: str, cause: str, state: str = "no data was changed"
    ) -> None:
        if isinstance(dialect, SqliteDialect):
            step = f"move {dialect.location} and any -wal and -shm file beside it to another folder"
        else:
            step = "drop the database, create it again empty"
        super().__init__(
            f"database {dialect.location} is damaged, and {effect}: {cause}\n"
            f"the backup is not at fault; {state}\n"
            f"to restore without this database, {step}, and run the command again\n"
            "then repeat by hand the erasures, sign-outs and revocations made since the backup;"
            ' see "A damaged database" in docs/operators/restore-problems.md'
        )


def find_damage(error: BaseException) -> str | None:
    """Return the cause if an error, or the one that it wraps, proves damage."""
    if isinstance(error, StartError):
        return find_damage(error.__cause__) if error.__cause__ else None
    if isinstance(error, peewee.PeeweeException):
        original = getattr(error, "orig", None)
        return find_damage(original) if original else None
    if isinstance(error, ValueError | msgspec.DecodeError):
        return "a row has invalid content"
    if isinstance(error, sqlite3.Error):
        is_corrupt = getattr(error, "sqlite_errorcode", 0) & 0xFF in _SQLITE_CODES
        text = str(error).partition(" with text ")[0]  # the rest would quote a row
        return text if is_corrupt or text.startswith(_SQLITE_TEXTS) else None
    if not isinstance(error, Exception) or not error.args:
        return None
    code, text = error.args[0], error_text(error)
    is_engine_damage = code == _ENGINE_ERROR and any(part in text for part in _ENGINE_TEXTS)
    return text if code in _SERVER_CODES or is_engine_damage else None


@contextlib.contextmanager
def stop_if_damaged(dialect: Dialect, effect: str) -> Iterator[None]:
    try:
        yield
    except DamagedDatabaseError:
        raise
    except Exception as error:
        if cause := find_damage(error):
            raise DamagedDatabaseError(dialect, effect, cause) from error
        raise


@contextlib.contextmanager
def suppress_damage() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        if not find_damage(error):
            raise
