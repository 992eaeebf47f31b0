"""Numbered scripts that create and alter the tables; each runs once per database.

Each script's classes are frozen copies of the models as they were when it was written.

On a MySQL server every table and every index is committed separately. A script that was
interrupted may already have created some of them, and must skip those when it is run again.
Every statement is also its own transaction there, so a script changes rows one by one, or by pages.
"""

import time
from collections.abc import Iterator
from typing import Any

import peewee

# The binary collation makes names case- and accent-sensitive.
_SERVER_SETTINGS = "ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin"
PAGE_ROWS = 500


def run_sql(database: Any, sql: str, *values: object) -> list[Any]:
    """Run a statement whose parameters are written as ``?``, and return its rows."""
    return list(database.execute_sql(sql.replace("?", database.param), values).fetchall())


def read_now_ms(database: Any) -> int:
    """Return the database's time, which with SQLite is this machine's."""
    if isinstance(database, peewee.MySQLDatabase):
        return int(run_sql(database, "SELECT UNIX_TIMESTAMP(NOW(3)) * 1000")[0][0])
    return time.time_ns() // 1_000_000


def id_ranges(database: Any, table: str) -> Iterator[tuple[int, int]]:
    """Yield the first and the last id of each page of a table."""
    query = f"SELECT id FROM {table} WHERE id > ? ORDER BY id LIMIT {PAGE_ROWS}"  # noqa: S608
    last_id = -1
    while rows := run_sql(database, query, last_id):
        last_id = rows[-1][0]
        yield rows[0][0], last_id


def make_tables(database: Any, *models: Any) -> None:
    """Create the tables of these models, each with its indexes."""
    if isinstance(database, peewee.MySQLDatabase):
        for model in models:
            _create_on_server(database, model)
    else:
        database.create_tables(models, safe=False)


def _create_on_server(database: Any, model: Any) -> None:
    model._meta.table_settings = _SERVER_SETTINGS  # noqa: SLF001 - public in peewee
    model._schema.create_table(safe=True)  # noqa: SLF001 - the only way to skip indexes
    # MySQL automatically adds a non-unique index for each foreign key, so compare uniqueness too.
    indexes = database.get_indexes(model._meta.table_name)  # noqa: SLF001
    existing = {(tuple(index.columns), index.unique) for index in indexes}
    for index in model._meta.fields_to_index():  # noqa: SLF001
        columns = tuple(field.column_name for field in index._expressions)  # noqa: SLF001
        if (columns, index._unique) not in existing:  # noqa: SLF001
            database.execute(index.safe(False))
