"""The logs of a database, which keep copies of data that an erasure has deleted."""

import peewee

from zmqchat.store.db.dialects import sqlite_index_merge
from zmqchat.store.db.dialects.base import Database, error_text
from zmqchat.store.db.dialects.sqlite_checkpoints import bulk_mode, empty_log

_LOGS = {  # by the variable that enables each
    "log_bin": "the binary log, until it expires or is purged",
    "wsrep_on": "each member's galera.cache, until later writes replace them",
    "general_log": "the general query log, until you delete it",
    "slow_query_log": "the slow query log, until you delete it",
}


def list_enabled(database: Database) -> list[str]:
    """Describe each enabled log, and how long it keeps the copies."""
    if isinstance(database, peewee.SqliteDatabase):
        return []
    variables = dict(database.execute_sql("SHOW GLOBAL VARIABLES"))
    return [text for name, text in _LOGS.items() if variables.get(name) == "ON"]


def empty_sqlite_log(database: Database) -> str:
    """Remove the copies that SQLite keeps in its index and log; return a warning if some stay."""
    if not isinstance(database, peewee.SqliteDatabase):
        return ""
    if not (cause := _merge_index(database) or empty_log(database)):
        return ""
    return (
        f"SQLite's files may keep erased text until later writes replace it ({cause});"
        " to remove it sooner, run `zmqchat erase --user NAME --verify` later"
    )


def _merge_index(database: Database) -> str:
    """Return what has prevented the merge, or "". Nodes then continue it."""
    try:
        with bulk_mode(database):
            sqlite_index_merge.finish(database)
    except peewee.DatabaseError as error:  # such as a full disk, or a damaged index
        return error_text(error)
    return ""
