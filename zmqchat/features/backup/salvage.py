"""Reads a table of the replaced database, including the rows beyond a damaged page."""

import bisect
from collections.abc import Iterator, Sequence
from typing import Any

import peewee

from zmqchat.features.backup.damage import find_damage, suppress_damage
from zmqchat.features.backup.table_copy import BATCH_ROWS, Row
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import fetch_rows

_ID_BITS = 62


def read_rows(replaced: Database, *columns: Any, where: Any = None) -> Iterator[Row]:
    """Yield the readable rows of one table by id; then raise if any were damaged."""
    rows = _TableScan(replaced, columns, where).read()
    return (row[2:] for row in rows if row[1])


def read_checked_rows(replaced: Database, unique: Any, *others: Any) -> Iterator[Row]:
    """Also notice a garbled value of ``unique``, if the copy in its index is readable."""
    indexed: set[str] = set()
    with suppress_damage():
        query = unique.model.select(unique).order_by(unique)
        indexed = {value for (value,) in fetch_rows(replaced, query) if value}
    for row in read_rows(replaced, unique, *others):
        indexed.discard(row[0])
        yield row
    if indexed:
        raise ValueError("a row differs from its index")


def require_readable(replaced: Database, column: Any) -> None:
    """Raise if a row is damaged. An ordinary query may omit such a row without an error."""
    for _ in read_rows(replaced, column):
        pass


class _TableScan:
    """Its rows start with the id, and with whether they match the condition."""

    def __init__(self, database: Database, columns: Sequence[Any], where: Any) -> None:
        model = columns[0].model
        self._database = database
        self._columns = columns
        self._id = model.id
        # A WHERE clause could use a damaged index, and would hide zeroed rows.
        matches = peewee.SQL("1") if where is None else peewee.Case(None, [(where, 1)], 0)
        self._query = model.select(model.id, matches, *columns).order_by(model.id)

    def read(self) -> Iterator[Row]:
        last_id = 0
        try:
            while rows := self._fetch_after(last_id):
                yield from rows
                last_id = rows[-1][0]
        except Exception as error:
            if find_damage(error):
                yield from self._salvage(last_id + 1)
            raise

    def _fetch_after(self, last_id: int) -> list[Row]:
        """Batches overlap by one row, since a search in a damaged page can skip rows."""
        rows = self._fetch(last_id, BATCH_ROWS)
        if last_id and (not rows or rows.pop(0)[0] != last_id):
            raise ValueError("a row is missing")
        return rows

    def _fetch(self, first_id: int, count: int) -> list[Row]:
        """SQLite has no checksums: it returns a zeroed row with the id 0, or with NUL bytes."""
        rows = fetch_rows(self._database, self._query.where(self._id >= first_id).limit(count))
        min_id = max(first_id, 1)
        for row_id, _, *values in rows:
            if row_id < min_id or any(map(_is_overwritten, self._columns, values, strict=False)):
                raise ValueError("a row is overwritten")
            min_id = row_id + 1
        return rows

    def _try_fetch(self, first_id: int, count: int) -> list[Row] | None:
        rows = None
        with suppress_damage():
            rows = self._fetch(first_id, count)
        return rows  # noqa: RET504 - None after damage

    def _salvage(self, first_id: int | None) -> Iterator[Row]:
        count = 1
        while first_id is not None and (rows := self._try_fetch(first_id, count)) != []:
            if rows:
                yield from rows
                first_id, count = rows[-1][0] + 1, min(2 * count, BATCH_ROWS)
            elif count > 1:
                count = 1
            else:
                first_id = self._find_readable_after(first_id)

    def _find_readable_after(self, damaged_id: int) -> int | None:
        def is_readable(row_id: int) -> bool:
            return self._try_fetch(row_id, 1) is not None

        for bit in range(_ID_BITS):
            ids = range(damaged_id + 1, min(damaged_id + 2**bit, 2**_ID_BITS) + 1)
            if ids and is_readable(ids[-1]):
                return ids.start + bisect.bisect_left(ids, 1, key=is_readable)
        return None


def _is_overwritten(column: Any, value: object) -> bool:
    if value is None:
        return not column.null
    if isinstance(column, peewee.IntegerField):
        return not isinstance(value, int)
    return isinstance(value, str) and value.endswith("\0")
