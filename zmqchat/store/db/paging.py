"""Limits the size of result pages, and the number of values in a statement."""

from collections.abc import Iterable, Iterator, Sequence

import msgspec

PAGE_BYTES = 256 * 1024  # maximum JSON size of a page, since messages may be long
MAX_PARAMETERS = 500  # well below the limit of 32,766 per statement

_encode = msgspec.json.Encoder().encode


def first_page[Row](rows: Iterable[Row], limit: int) -> tuple[list[Row], bool]:
    """Take at most ``limit`` rows and `PAGE_BYTES` of JSON, but always at least one, if available.

    Also return whether there are more rows; at most one further row is read from the iterator.
    """
    page: list[Row] = []
    size = 0
    for row in rows:
        size += len(_encode(row))
        if page and (len(page) == limit or size > PAGE_BYTES):
            return page, True
        page.append(row)
    return page, False


def batched[Row](values: Iterable[Row]) -> Iterator[Sequence[Row]]:
    """Split values into batches that fit into a statement."""
    items = list(values)
    for start in range(0, len(items), MAX_PARAMETERS):
        yield items[start : start + MAX_PARAMETERS]
