"""Copies all tables from one database to another, even between database engines."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from zmqchat.store import settings
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import (
    DetailsWordTable,
    FileChunkTable,
    IndexProgressTable,
    NoteWordTable,
    SearchTextTable,
    SettingTable,
    Table,
    UserWordTable,
    fetch_rows,
    tables,
)
from zmqchat.store.transactions import ProgressCallback

BATCH_ROWS = 500
BATCH_FILE_CHUNKS = 4

_DERIVED_TABLES = (
    SearchTextTable,
    IndexProgressTable,
    UserWordTable,
    DetailsWordTable,
    NoteWordTable,
)


def replace_rows(source: Database, target: Database, report: ProgressCallback) -> None:
    """Replace all rows in ``target`` with those from ``source``, in one transaction."""
    with target.atomic():
        for model in reversed(tables()):
            model.delete().execute(target)
        for model in tables():
            if model not in _DERIVED_TABLES:
                copied = 0
                for rows in _read_batches(source, model):
                    target.cursor().executemany(_insert_sql(model, target.param), rows)
                    copied += len(rows)
                    report(f"copied {copied:,} rows of {model._meta.table_name}")  # noqa: SLF001
        is_index_progress = SettingTable.key.in_(settings.INDEX_PROGRESS_KEYS)
        SettingTable.update(value="0").where(is_index_progress).execute(target)


def _insert_sql(model: type[Table], placeholder: str) -> str:
    """Build the INSERT of a table once; peewee would build it for every row."""
    meta: Any = model._meta  # noqa: SLF001 - public in peewee
    columns = [f"`{field.column_name}`" for field in meta.sorted_fields]
    placeholders = ", ".join([placeholder] * len(columns))
    return f"INSERT INTO `{meta.table_name}` ({', '.join(columns)}) VALUES ({placeholders})"  # nosec B608 # noqa: S608 - our own names


def _read_batches(database: Database, model: type[Table]) -> Iterator[list[tuple[Any, ...]]]:
    """Yield the rows of a table in batches, ordered by its key."""
    key: Any = model._meta.primary_key  # noqa: SLF001 - public in peewee
    key_index = model._meta.sorted_fields.index(key)  # noqa: SLF001
    limit = BATCH_FILE_CHUNKS if model is FileChunkTable else BATCH_ROWS
    last_key = -1
    while rows := fetch_rows(
        database, model.select().where(key > last_key).order_by(key).limit(limit)
    ):
        yield rows
        last_key = rows[-1][key_index]
