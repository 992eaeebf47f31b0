"""Runs a function that reads about one item for many items, with few statements.

The function runs for each item until it needs rows that were not read yet. Each prepared query then
runs once for all items that wait for it, and the function starts again. So a bulk action needs no
second version of its rules.
"""

import collections
import itertools
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import peewee

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import KnownRows, PostponedRead, reading_once

MAX_TERMS = 100  # of one statement; SQLite allows 500


def read_each[Item, Result](
    database: Database, read: Callable[[Database, Item], Result], items: Iterable[Item]
) -> list[Result]:
    """Return ``[read(database, item) for item in items]``; see also `reading_once`.

    ``read`` is called several times per item, so it must have no side effects, and use only
    prepared queries. Split a long function: the work grows with the square of its queries.
    """
    waiting, results = dict(enumerate(items)), dict[int, Result]()
    with reading_once() as known:
        while waiting:
            groups = collections.defaultdict[object, dict[object, PostponedRead]](dict)
            with known.postponing():
                for index, item in waiting.items():
                    try:
                        results[index] = read(database, item)
                    except PostponedRead as needed:
                        groups[needed.query][needed.key] = needed.with_traceback(None)
            for group in groups.values():
                for reads in itertools.batched(group.values(), MAX_TERMS, strict=False):
                    _fetch(database, known, reads)
            waiting = {index: item for index, item in waiting.items() if index not in results}
    return [results[index] for index in range(len(results))]


def _fetch(database: Database, known: KnownRows, reads: Sequence[PostponedRead]) -> None:
    """Run one query for several arguments, as a union whose rows begin with their term's number."""
    query, terms, values = reads[0].query, [], []
    if len(reads) == 1:
        known[reads[0].key] = query.execute(database, reads[0].arguments).fetchall()
        return
    for number, read in enumerate(reads):
        sql, filled = query.fill(database, read.arguments, _to_term)
        terms.append(f"SELECT {number}, t.* FROM ({sql}) AS t")  # noqa: S608 - no input
        values += filled
    order = _list_order(query.build(reads[0].arguments))
    # A union does not keep the order of its terms' rows.
    keys = ",".join(f"{n} {one.direction}" for n, one in enumerate(order, 2))
    sql = " UNION ALL ".join(terms) + (f" ORDER BY {keys}" if keys else "")
    rows: list[list[tuple[Any, ...]]] = [[] for _ in reads]
    for row in database.execute_sql(sql, values).fetchall():
        rows[row[0]].append(row[1 + len(order) :])
    known.update(zip((read.key for read in reads), rows, strict=True))


def _to_term(query: Any) -> Any:
    """Select the sort keys first, and give all columns unique names, as a subquery requires."""
    if not isinstance(query, peewee.Select):
        if _list_order(query):
            raise TypeError("a sorted union cannot be read for several items")
        return query
    columns = [*(one.node for one in _list_order(query)), *query.selected_columns]
    return query.select(*(one.alias(f"c{n}") for n, one in enumerate(columns)))


def _list_order(query: Any) -> list[Any]:
    order = query._order_by or ()  # noqa: SLF001 - peewee has no getter
    return [one if isinstance(one, peewee.Ordering) else one.asc() for one in order]
