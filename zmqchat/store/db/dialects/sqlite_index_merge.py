"""Removes deleted words from SQLite's search index, by merging all its segments in small steps.

FTS5 records a deletion in a new segment, with a second copy of the words. Both copies disappear
only in a merge that includes the oldest segment. Its option ``secure-delete`` needs SQLite 3.42,
misses earlier deletions, and would make retention much slower.

The progress is stored, so any process can continue a merge. See https://sqlite.org/fts5.html for
the command ``merge`` and the structure record.
"""

from collections.abc import Callable
from typing import NamedTuple

import peewee

from zmqchat.store.db import key_values
from zmqchat.store.db.bulk import paced
from zmqchat.store.db.dialects.base import Database

STEP_PAGES = 100  # of 4 kB; a step holds the write lock while it writes them

_STRUCTURE_ID = 10
_COOKIE_BYTES = 4


class _Progress(NamedTuple):
    """The numbers of the last merge that was requested, started and finished."""

    requested: int
    started: int
    finished: int


class _Level(NamedTuple):
    """A level of the structure record."""

    is_merging: bool
    has_segments: bool
    encoded: bytes


def request(database: Database) -> None:
    """Request a merge, inside or after the transaction that deletes. A server needs none."""
    if isinstance(database, peewee.SqliteDatabase):
        progress = _read_progress(database)
        _save_progress(database, progress._replace(requested=progress.started + 1))


def is_pending(database: Database) -> bool:
    progress = _read_progress(database)
    return progress.finished < progress.requested


def finish(database: Database, pause: Callable[[float], None] | None = None) -> None:
    """Complete the merges that have been requested so far. For ``pause``, see `paced`."""
    requested = _read_progress(database).requested
    while _read_progress(database).finished < requested:
        with paced(pause):
            step(database)


def step(database: Database) -> None:
    """Start or continue a requested merge. Call this outside a transaction."""
    with database.atomic():
        progress = _read_progress(database)
        if progress.finished < progress.started:
            _merge(database, STEP_PAGES)
            if not any(level.is_merging for level in _read_structure(database)[1]):
                _save_progress(database, progress._replace(finished=progress.started))
            return
        if progress.finished == progress.requested:
            return
        _add_segments(database)
    with database.atomic():  # the commit has written the segments
        if _read_progress(database) == progress:
            _start(database)
            _save_progress(database, progress._replace(started=progress.requested))


def _add_segments(database: Database) -> None:
    """Add a row and delete it, since FTS5 does not rewrite a single segment."""
    database.execute_sql("INSERT INTO search_index (rowid, tokens) VALUES (0, '_')")
    database.execute_sql(
        "INSERT INTO search_index (search_index, rowid, tokens) VALUES ('delete', 0, '_')"
    )


def _start(database: Database) -> None:
    # With the default of 4, a merge of fewer segments can stall behind new ones.
    database.execute_sql("INSERT INTO search_index (search_index, rank) VALUES ('usermerge', 2)")
    _merge(database, 0)  # makes this connection forget its copy of the structure record
    _drop_empty_levels(database)
    _merge(database, -STEP_PAGES)  # only once: each negative number starts again


def _merge(database: Database, pages: int) -> None:
    sql = "INSERT INTO search_index (search_index, rank) VALUES ('merge', ?)"
    database.execute_sql(sql, (pages,))


def _drop_empty_levels(database: Database) -> None:
    """Each full merge adds two levels, and no command of FTS5 removes any.

    SQLite 3.40 reports an index with over 2,000 levels as malformed. In all versions, automatic
    merges hold the lock longer with each level, and a merge below an empty one keeps deleted words.
    """
    (cookie, counters), levels = _read_structure(database)
    used = [level.encoded for level in levels if level.has_segments]
    count = bytes([len(used)])  # far below 128, so its varint has one byte
    record = b"".join([cookie, count, counters, *used])
    sql = "UPDATE search_index_data SET block = ? WHERE id = ?"
    database.execute_sql(sql, (record, _STRUCTURE_ID))


def _read_structure(database: Database) -> tuple[tuple[bytes, bytes], list[_Level]]:
    """Return the record's cookie and its two encoded counters, and the levels."""
    sql = "SELECT block FROM search_index_data WHERE id = ?"
    ((record,),) = database.execute_sql(sql, (_STRUCTURE_ID,)).fetchall()
    position = _COOKIE_BYTES

    def read_varint() -> int:
        nonlocal position
        value, has_more = 0, 1
        while has_more:  # no number here is large enough for the special ninth byte
            has_more, bits = divmod(record[position], 0x80)
            value, position = value << 7 | bits, position + 1
        return value

    def read_encoded(count: int) -> bytes:
        start = position
        for _ in range(count):
            read_varint()
        return bytes(record[start:position])

    level_count = read_varint()
    header, levels = (record[:_COOKIE_BYTES], read_encoded(2)), []
    for _ in range(level_count):
        start, inputs, segments = position, read_varint(), read_varint()
        read_encoded(3 * segments)  # the id, first page and last page of each
        levels.append(_Level(inputs > 0, segments > 0, record[start:position]))
    if position != len(record):
        raise peewee.DatabaseError("the search index has a structure record of an unknown format")
    return header, levels


def _read_progress(database: Database) -> _Progress:
    stored = key_values.get(database, key_values.INDEX_MERGES) or "0 0 0"
    return _Progress(*map(int, stored.split()))


def _save_progress(database: Database, progress: _Progress) -> None:
    key_values.put(database, key_values.INDEX_MERGES, " ".join(map(str, progress)))
