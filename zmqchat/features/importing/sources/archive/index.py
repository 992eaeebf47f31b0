"""The lines of an archive in a temporary database, where they can be read by customer."""

from collections.abc import Iterable, Iterator
from typing import Any, Literal

from zmqchat.features.importing.format.spool import open_scratch_database
from zmqchat.features.importing.sources.archive.datasets import Dataset
from zmqchat.features.importing.sources.archive.decoding import decode
from zmqchat.features.importing.sources.archive.members import list_spellings

Row = tuple[int, str, int | str, str | None, bytes]  # line, group, position, unique value, JSON


class RecordIndex:
    """Unlike a `Spool`, it keeps line numbers, and finds ranges and duplicates.

    Only constants are formatted into its SQL.
    """

    def __init__(self) -> None:
        self._connection = open_scratch_database()
        self._filled: set[Dataset[Any]] = set()

    def __contains__(self, dataset: Dataset[Any]) -> bool:
        return dataset in self._filled

    def add(self, dataset: Dataset[Any], rows: Iterable[Row]) -> None:
        table, execute = f'"{dataset.name}"', self._connection.execute
        execute(f"CREATE TABLE {table} (line INTEGER PRIMARY KEY, name, position, value, json)")
        insert = f"INSERT INTO {table} VALUES (?, ?, ?, ?, ?)"  # noqa: S608
        if self._connection.executemany(insert, rows).rowcount > 0:
            execute(f'CREATE INDEX "{dataset.name} order" ON {table} (name, position)')
            self._filled.add(dataset)

    def find_duplicate(
        self, dataset: Dataset[Any], column: Literal["position", "value"]
    ) -> tuple[int, int] | None:
        """Return two lines of one group that are equal in a column."""
        clause = f"NOT INDEXED GROUP BY name, {column} HAVING COUNT({column}) > 1 LIMIT 1"
        return next(self._select(dataset, "MIN(line), MAX(line)", clause), None)

    def groups(self, dataset: Dataset[Any]) -> Iterator[str]:
        """Yield the groups in the order of their first lines."""
        rows = self._select(dataset, "name", "GROUP BY name ORDER BY MIN(line)")
        return (name for (name,) in rows)

    def count(self, dataset: Dataset[Any], group: str) -> int:
        return sum(count for (count,) in self._select(dataset, "COUNT(*)", "WHERE name = ?", group))

    def locate(self, dataset: Dataset[Any], group: str) -> str:
        """Name the place of a group's first record, or return "" if it has none."""
        rows = self._select(dataset, "line", "WHERE name = ? ORDER BY position LIMIT 1", group)
        return next((f"{dataset.path}, line {line}" for (line,) in rows), "")

    def read_all[T](self, dataset: Dataset[T]) -> Iterator[T]:
        return self._read(dataset, "ORDER BY line")

    def read[T](self, dataset: Dataset[T], group: str, *, by_line: bool = False) -> Iterator[T]:
        order = "line" if by_line else "position, line"
        return self._read(dataset, f"WHERE name = ? ORDER BY {order}", group)

    def read_range[T](
        self, dataset: Dataset[T], group: str, first: int | str, last: int | str
    ) -> Iterator[T]:
        clause = "WHERE name = ? AND position BETWEEN ? AND ? ORDER BY position, line"
        return self._read(dataset, clause, group, first, last)

    def read_at[T](self, dataset: Dataset[T], group: str, position: str) -> Iterator[T]:
        return self.read_range(dataset, group, position, position)

    def first[T](self, dataset: Dataset[T], group: str) -> T | None:
        return next(self.read(dataset, group), None)

    def find[T](self, dataset: Dataset[T], name: str) -> T | None:
        """Like `first`, for any spelling of a name."""
        return next(
            (one for form in list_spellings(name) for one in self.read(dataset, form)), None
        )

    def last[T](self, dataset: Dataset[T], group: str) -> T | None:
        clause = "WHERE name = ? ORDER BY position DESC, line DESC LIMIT 1"
        return next(self._read(dataset, clause, group), None)

    def close(self) -> None:
        self._connection.close()

    def _read[T](self, dataset: Dataset[T], clause: str, *values: object) -> Iterator[T]:
        rows, path = self._select(dataset, "json", clause, *values), dataset.path
        return (decode(data, dataset.record_type, path) for (data,) in rows)

    def _select(
        self, dataset: Dataset[Any], columns: str, clause: str, *values: object
    ) -> Iterator[Any]:
        if dataset not in self._filled:
            return iter(())
        query = f'SELECT {columns} FROM "{dataset.name}" {clause}'  # noqa: S608
        return self._connection.execute(query, values)
