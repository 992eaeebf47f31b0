"""Formats team statistics as CSV."""

from __future__ import annotations

import codecs
import csv
import io
import re
import unicodedata
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import NamedTuple

from zmqchat.features.statistics.report import Figures, StatisticsReport

_COLUMNS = (
    *("by", "name", "conversations", "answers", "good", "bad", "median_s", "most_s"),
    *("within_2_min", "over_2_min", "topics_done", "topics_open"),
)
_NUMBER = re.compile(r"[\d\s.,:/%-]+(?:[eE][+-]?\d+)?")  # also matches dates and times


class CsvFormat(NamedTuple):
    """A variant of CSV."""

    delimiter: str
    format_seconds: Callable[[float], object]
    charset: str = "utf-8"
    bom: bytes = codecs.BOM_UTF8  # lets spreadsheets detect the charset


CSV_FORMATS = {
    ",": CsvFormat(",", lambda seconds: f"{seconds:.1f}"),
    ";": CsvFormat(";", lambda seconds: f"{seconds:.1f}".replace(".", ",")),
    # In UTF-8 files, Excel expects the locale's list separator; in UTF-16 files, it always expects
    # tabs. Seconds are rounded, because the decimal separator also depends on the locale.
    "tab": CsvFormat("\t", round, "utf-16le", codecs.BOM_UTF16_LE),
}


def to_csv(report: StatisticsReport, team_names: Mapping[str, str], variant: CsvFormat) -> bytes:
    rows: list[Iterable[object]] = [_COLUMNS]
    names = {"agent": report.display_names, "team": team_names}
    topics = _topic_counts(report)
    for grouping, row in _rows(report):
        name = (
            row.name
            if grouping == "day"
            else escape_for_spreadsheet(names.get(grouping, {}).get(row.name, row.name))
        )
        counts = row.conversations, row.answers, row.good, row.bad
        waits = row.median_ms, row.p90_ms  # the median and the 90th percentile
        seconds = [None if ms is None else variant.format_seconds(ms / 1000) for ms in waits]
        done, still_open = topics.get((grouping, row.name), (None, None))
        # `prompt` and `late` count the answers within and after two minutes.
        rows.append([grouping, name, *counts, *seconds, row.prompt, row.late, done, still_open])
    return encode_rows(rows, variant)


def encode_rows(rows: Iterable[Iterable[object]], variant: CsvFormat) -> bytes:
    text = io.StringIO()
    csv.writer(text, delimiter=variant.delimiter).writerows(rows)
    return variant.bom + text.getvalue().encode(variant.charset)


def _rows(report: StatisticsReport) -> Iterator[tuple[str, Figures]]:
    tables = {
        "total": [report.total],
        "agent": report.agents,
        "site": report.sites,
        "day": report.days,
        "team": report.teams,
        "label": report.labels,
    }
    return ((grouping, row) for grouping, rows in tables.items() for row in rows)


def _topic_counts(report: StatisticsReport) -> dict[tuple[str, str], tuple[int, int | None]]:
    topics = report.topics
    return {
        ("total", ""): (topics.done, None),
        ("label", ""): (topics.unlabelled, None),
        **{("label", label.name): (label.done, label.open) for label in topics.labels},
    }


def escape_for_spreadsheet(name: str) -> str:
    """Prefix an apostrophe if a spreadsheet would read a name as a formula or a number.

    >>> [escape_for_spreadsheet(name) for name in ("Anna", " =1+1", "＠SUM(A1)", "007")]
    ['Anna', "' =1+1", "'＠SUM(A1)", "'007"]
    """
    normalized = unicodedata.normalize("NFKC", name).lstrip()
    is_formula = normalized.startswith(("=", "+", "-", "@"))
    return f"'{name}" if is_formula or _NUMBER.fullmatch(normalized) else name
