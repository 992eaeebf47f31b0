"""Formats team statistics as CSV."""

import codecs
import csv
import io
import re
import unicodedata
from collections.abc import Callable, Iterable
from typing import NamedTuple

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


def encode_rows(rows: Iterable[Iterable[object]], variant: CsvFormat) -> bytes:
    text = io.StringIO()
    csv.writer(text, delimiter=variant.delimiter).writerows(rows)
    return variant.bom + text.getvalue().encode(variant.charset)


def escape_for_spreadsheet(name: str) -> str:
    """Prefix an apostrophe if a spreadsheet would read a name as a formula or a number.

    >>> [escape_for_spreadsheet(name) for name in ("Anna", " =1+1", "＠SUM(A1)", "007")]
    ['Anna', "' =1+1", "'＠SUM(A1)", "'007"]
    """
    normalized = unicodedata.normalize("NFKC", name).lstrip()
    is_formula = normalized.startswith(("=", "+", "-", "@"))
    return f"'{name}" if is_formula or _NUMBER.fullmatch(normalized) else name
