"""Runs a function that reads about one item for many items, with few statements.

The function runs for each item until it needs rows that were not read yet. Each prepared query then
runs once for all items that wait for it, and the function starts again. So a bulk action needs no
second version of its rules.
"""

import collections
import itertools
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import msgspec
import peewee

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PostponedRead, list_sizes, reading_once

MAX_TERMS = 100  # items per statement

_Rows = list[tuple[Any, ...]]
_decode_rows = msgspec.json.Decoder(_Rows).decode


def read_each[Item, Result](
    database: Database, read: Callable[[Database, Item], Result], items: Iterable[Item]
) -> list[Result]:
    """Return ``[read(database, item) for item in items]``; see also `reading_once`.

    ``read`` is called several times per item, so it must have no side effects, and use only
    prepared queries, without binary columns or a limit that depends on the item. Split a long
    function: the work grows with the square of its queries.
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
                        group = groups[needed.query, list_sizes(needed.arguments)]
                        group[needed.key] = needed.with_traceback(None)
            for group in groups.values():
                for reads in itertools.batched(group.values(), MAX_TERMS, strict=False):
                    known.update(zip((x.key for x in reads), _fetch(database, reads), strict=True))
            waiting = {index: item for index, item in waiting.items() if index not in results}
    return [results[index] for index in range(len(results))]


def _fetch(database: Database, reads: Sequence[PostponedRead]) -> list[_Rows]:
    """Run one query for several arguments, and return the rows for each."""
    if len(reads) == 1:
        return [reads[0].query.execute(database, reads[0].arguments).fetchall()]
    if isinstance(database, peewee.SqliteDatabase):
        return _fetch_correlated(database, reads)
    return _fetch_union(database, reads)


def _fetch_correlated(database: Database, reads: Sequence[PostponedRead]) -> list[_Rows]:
    """Pass the arguments as JSON. Cached unions took over 100 MB in SQLite's connections."""
    query = reads[0].query
    filled = [query.fill(database, read.arguments) for read in reads]
    all_values = [values for _, values in filled]
    first, *pieces = filled[0][0].split("?")
    parts, constants = [first], []
    for index, (piece, value) in enumerate(zip(pieces, all_values[0], strict=True)):
        if all(values[index] == value for values in all_values):
            parts += ["?", piece]
            constants.append(value)
        else:
            parts += [f"json_extract(item.value, '$[{index}]')", piece]
    names = ",".join(f"c{n}" for n in range(_count_columns(query.build(reads[0].arguments))))
    sql = (
        f"SELECT (WITH t({names}) AS ({''.join(parts)})"  # noqa: S608 - no input
        f" SELECT json_group_array(json_array({names})) FROM t)"
        " FROM json_each(?) AS item ORDER BY item.key"
    )
    cursor = database.execute_sql(sql, [*constants, msgspec.json.encode(all_values).decode()])
    return [_decode_rows(rows) for (rows,) in cursor.fetchall()]


def _count_columns(query: Any) -> int:
    is_union = isinstance(query, peewee.CompoundSelectQuery)
    return _count_columns(query.lhs) if is_union else len(query.selected_columns)


def _fetch_union(database: Database, reads: Sequence[PostponedRead]) -> list[_Rows]:
    """Give each item its own term, since MariaDB cannot correlate a derived table."""
    query, terms, values = reads[0].query, [], []
    for number, read in enumerate(reads):
        sql, filled = query.fill(database, read.arguments, _to_term)
        terms.append(f"SELECT {number}, t.* FROM ({sql}) AS t")  # noqa: S608 - no input
        values += filled
    order = _list_order(query.build(reads[0].arguments))
    # A union does not keep the order of its terms' rows.
    keys = ",".join(f"{n} {one.direction}" for n, one in enumerate(order, 2))
    sql = " UNION ALL ".join(terms) + (f" ORDER BY {keys}" if keys else "")
    rows: list[_Rows] = [[] for _ in reads]
    for row in database.execute_sql(sql, values).fetchall():
        rows[row[0]].append(row[1 + len(order) :])
    return rows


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
