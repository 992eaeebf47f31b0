"""Copies all tables from one database to another, which may be of a different kind."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from zmqchat.store import settings
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import (
    DetailsWordTable,
    FileChunkTable,
    SearchMarkTable,
    SearchTextTable,
    SettingTable,
    Table,
    UserWordTable,
    rows_of,
    tables,
)
from zmqchat.store.transactions import Report

ROWS_AT_ONCE = 500
CHUNKS_AT_ONCE = 4  # of files

_MADE_BY_NODES = (SearchTextTable, SearchMarkTable, UserWordTable, DetailsWordTable)


def replace_rows(source: Database, target: Database, report: Report) -> None:
    """Replace all rows of a database by those of another, in one transaction."""
    with target.atomic():
        for model in reversed(tables()):
            model.delete().execute(target)
        for model in tables():
            if model not in _MADE_BY_NODES:
                copied = 0
                for rows in _read(source, model):
                    target.cursor().executemany(_insert(model, target.param), rows)
                    copied += len(rows)
                    report(f"copied {copied:,} rows of {model._meta.table_name}")  # noqa: SLF001
        of_indexes = SettingTable.key.in_(settings.INDEX_MARKS)
        SettingTable.update(value="0").where(of_indexes).execute(target)


def _insert(model: type[Table], mark: str) -> str:
    """Build the INSERT of a table once; peewee would build it for every row."""
    meta: Any = model._meta  # noqa: SLF001 - peewee's way to ask
    columns = [f"`{field.column_name}`" for field in meta.sorted_fields]
    marks = ", ".join([mark] * len(columns))
    return f"INSERT INTO `{meta.table_name}` ({', '.join(columns)}) VALUES ({marks})"  # nosec B608 # noqa: S608 - our own names


def _read(database: Database, model: type[Table]) -> Iterator[list[tuple[Any, ...]]]:
    """Yield the rows of a table in batches, ordered by its key."""
    key: Any = model._meta.primary_key  # noqa: SLF001 - peewee's way to ask
    place = model._meta.sorted_fields.index(key)  # noqa: SLF001
    most = CHUNKS_AT_ONCE if model is FileChunkTable else ROWS_AT_ONCE
    last = -1
    while rows := rows_of(database, model.select().where(key > last).order_by(key).limit(most)):
        yield rows
        last = rows[-1][place]
