"""Reads and changes any number of rows without delaying messages.

On SQLite, every write transaction blocks the messages of all nodes. Rows are therefore found
outside transactions, and changed in small ones. Each is followed by a pause as long as it took.
Replicated servers also limit the size of a transaction, and count the rows that it deletes.
"""

import contextlib
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from peewee import BlobField, TextField, Value, fn

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import fetch_rows

BATCH_ROWS = 200
BATCH_CHARS = 20_000  # deleting a text also deletes its search tokens, which is slow
BATCH_BYTES = 2**20
SCAN_ROWS = 2000
PAUSE_S = 0.01  # minimum pause between transactions


class RowChange(NamedTuple):
    """Sets ``values`` in the rows that match ``where``, or deletes the rows if there are none.

    ``chars`` is the length of a row's text. Rows are changed in the given ``order``, or by id.
    """

    model: Any
    where: Any
    values: Mapping[str, object] | None = None
    chars: Any = Value(0)
    order: Any = None
    is_counted: bool = True

    def apply(self, database: Database, ids: Sequence[int] | None = None) -> int:
        """Change all rows, or only those with these ``ids``, inside a transaction."""
        query = self.model.delete() if self.values is None else self.model.update(**self.values)
        where = self.where if ids is None else self.where & self.model.id.in_(ids)
        row_count = int(query.where(where).execute(database))
        return row_count if self.is_counted else 0

    def apply_gradually(self, transactions: Transactions) -> int:
        """Change the rows that exist now, in many transactions; return how many."""
        query = select_sizes(self.model, self.chars).where(self.where)
        rows = fetch_rows(transactions.reader, query.order_by(self.order or self.model.id))
        row_count = 0
        for ids in batches(rows, BATCH_ROWS):
            with paced(), transactions.write():
                row_count += self.apply(transactions.database, ids)
        return row_count


def select_sizes(model: Any, chars: Any) -> Any:
    """Select each row's id, text length and approximate size, for `batches`."""
    fields = model._meta.sorted_fields  # noqa: SLF001 - peewee's API
    long_fields = (field for field in fields if isinstance(field, TextField | BlobField))
    lengths = (fn.COALESCE(fn.LENGTH(field), 0) for field in long_fields)
    return model.select(model.id, chars, sum(lengths, Value(0)))


def batches(rows: Sequence[tuple[int, ...]], max_rows: int) -> Iterator[list[int]]:
    """Group the rows of `select_sizes` into the ids that one transaction may change."""
    ids: list[int] = []
    chars = 0
    size = 0
    for row_id, row_chars, row_size in rows:
        is_too_large = chars + row_chars > BATCH_CHARS or size + row_size > BATCH_BYTES
        if ids and (len(ids) == max_rows or is_too_large):
            yield ids
            ids, chars, size = [], 0, 0
        ids.append(row_id)
        chars += row_chars
        size += row_size
    if ids:
        yield ids


@contextlib.contextmanager
def paced(pause: Callable[[float], None] | None = None) -> Iterator[None]:
    """Give other writers a turn after the block; ``pause`` replaces `time.sleep`."""
    started = time.monotonic()
    yield
    (pause or time.sleep)(max(PAUSE_S, time.monotonic() - started))


def scan(database: Database, columns: Sequence[Any], where: Any = True) -> Iterator[Any]:
    """Yield the id and the columns of all matching rows, reading one page at a time."""
    key, last_id = columns[0].model.id, -1
    query = key.model.select(key, *columns).where(where).order_by(key).limit(SCAN_ROWS)
    while rows := database.execute(query.where(key > last_id)).fetchall():
        yield from rows
        last_id = rows[-1][0]
