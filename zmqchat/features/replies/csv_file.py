"""Reads the rows of a CSV file with replies, as spreadsheets save it."""

import codecs
import contextlib
import csv
import functools
import io
import itertools
import re
from collections.abc import Iterator
from typing import NamedTuple

from zmqchat.config import text_file
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.replies.csv_words import translate_words
from zmqchat.features.replies.language_names import parse_language
from zmqchat.i18n.catalogues import find_language
from zmqchat.protocol.search_text import fold_letters
from zmqchat.protocol.text_decoding import decode_bytes, detect_codec, find_codec

MAX_CSV_BYTES = 4 * 1024 * 1024
MAX_CSV_ROWS = 10_000
MAX_CSV_COLUMNS = 200
_MAX_ROWS_ABOVE_HEADER = 20

_HEADINGS = {
    "name": "name shortcut shortcode nom nombre 名称",
    "title": "title question subject titel frage titre titulo pregunta 标题 问题",
    "text": "text answer reply response content body message antwort inhalt texte reponse texto"
    " respuesta 内容 答案 回复",
    "language": "language lang locale sprache langue idioma 语言",
    "section": "section category kategorie categorie categoria 分类",
    "public": "public published offentlich publico 公开",
    "slug": "slug",
    "sites": "sites site",
    "questions": "questions examples",
}
_FIELDS = {word: field for field, words in _HEADINGS.items() for word in words.split()}
# These count only if no other column has the meaning.
_LOOSE_HEADINGS = {
    "question": "questions titles q faq faqs fragen preguntas domanda domande pergunta perguntas"
    " vraag vragen",
    "answer": "answers replies responses texts a antworten reponses respuestas risposta risposte"
    " resposta respostas antwoord antwoorden 回答",
    "category": "sections categories kategorien categorias",
    "language": "languages sprachen",
}
_SYNONYMS = {word: usual for usual, words in _LOOSE_HEADINGS.items() for word in words.split()}
_WORD = re.compile(r"[^\W_]+")
TRANSLATED = ("title", "text", "section")
_NOT_LANGUAGES = ("id", "no")  # as headings, they usually number the rows

_SAVE_AS = 'save it as "CSV UTF-8"'


class CsvColumn(NamedTuple):
    """The meaning of a column."""

    field: str
    language: str = ""


class CsvRow(NamedTuple):
    """The cells of a row that are not empty."""

    line: int
    cells: dict[CsvColumn, str]

    @property
    def title(self) -> str:
        return next(iter(self.translations("title").values()), "")

    def translations(self, field: str) -> dict[str, str]:
        return {one.language: cell for one, cell in self.cells.items() if one.field == field}


def read_rows(
    data: bytes, language: str, encoding: str | None, warnings: list[str]
) -> list[CsvRow]:
    """Return the rows below the header. Raises `Refused` if the file is unreadable."""
    if len(data) > MAX_CSV_BYTES:
        raise too_large_error()
    text = re.sub(r"\r\r\n|\r\n?", "\n", _decode(data, language, encoding, warnings))
    header, columns, records = _find_header(text.lstrip("\ufeff").rstrip("\x1a"), warnings)
    for heading, column in zip(header, columns, strict=True):
        if column is None and heading:
            warnings.append(_describe_ignored(heading, columns))
        elif column and columns.count(column) > 1:
            raise _error(f"two columns have the meaning of {heading[:40]!r}; rename one")
    if tag := re.search("</(?:p|div|a|b|strong|li)>|<br ?/?>", text):
        warnings.append(f"HTML, such as {tag[0]}, is not converted and will appear as text")
    rows = []
    for line, cells in itertools.islice(records, MAX_CSV_ROWS):
        if len(cells) > len(header):
            advice = "give every column a heading, and put texts in quotes"
            raise _error(f"line {line} has more cells than the header; {advice}")
        known = {one: cell for one, cell in zip(columns, cells, strict=False) if one and cell}
        if known and cells != header:
            rows.append(CsvRow(line, known))
    if next(records, None):
        raise _error(f"the file has more than {MAX_CSV_ROWS} rows")
    return rows


def _describe_ignored(heading: str, columns: list[CsvColumn | None]) -> str:
    meaning = _parse_heading(translate_words(heading))
    usual = " ".join(meaning).strip() if meaning and meaning not in columns else ""
    advice = f"; to import it, name it {usual!r}" if usual else ""
    return f"the column {heading[:40]!r} is ignored{advice}"


def too_large_error() -> Refused:
    return Refused(ErrorCode.FILE_TOO_LARGE, f"expected at most {MAX_CSV_BYTES} bytes")


def _error(detail: str, reason: str = "csv_content") -> Refused:
    return Refused(ErrorCode.BAD_ARGUMENT, detail, reason=reason)


def _decode(data: bytes, language: str, encoding: str | None, warnings: list[str]) -> str:
    if data.startswith((b"PK\x03\x04", b"\xd0\xcf\x11\xe0")):
        raise _error(f"the file is a workbook or an archive; {_SAVE_AS}", reason="csv_encoding")
    if encoding and not find_codec(encoding):
        raise _error(f"cannot read the file as {encoding[:40]!r}; {_SAVE_AS}", "csv_encoding")
    detect = functools.partial(detect_codec, language=language, is_sheet=True)
    text = decode_bytes(data, encoding or "", detect)
    is_utf_8 = text.encode() == data.removeprefix(codecs.BOM_UTF8)
    if damage := re.search("\0" if is_utf_8 else "[\0\ufffd]", text):
        line = text.count("\n", 0, damage.start()) + 1
        raise _error(f"line {line} is not text in the file's encoding; {_SAVE_AS}", "csv_encoding")
    if not (encoding or is_utf_8 or text_file.has_bom(data)):
        letters = " ".join(dict.fromkeys(re.findall(r"[^\0-\x7f]", text)))[:79]
        warnings.append(f"if any of {letters!r} looks wrong here, open the sheet and {_SAVE_AS}")
    return text


_Records = Iterator[tuple[int, list[str]]]


def _find_header(
    text: str, doubts: list[str]
) -> tuple[list[str], list[CsvColumn | None], _Records]:
    """Find the separator, and skip any titles above the header.

    Headings are translated only if no header is found otherwise. A file that is readable without
    them must keep its result, since a further column could rename or publish its replies.
    """
    for translates, separator in itertools.product((False, True), ",;\t|"):
        records = _read_records(text, separator)
        with contextlib.suppress(Refused):
            for _, cells in itertools.islice(records, _MAX_ROWS_ABOVE_HEADER):
                header = cells[:MAX_CSV_COLUMNS]
                columns = _parse_header([*map(translate_words, header)] if translates else header)
                fields = {column.field for column in columns if column}
                if "text" in fields and fields & {"name", "title"}:
                    return header, columns, records
    expected = 'expected a header row with the columns "title" (or "name") and "text"'
    detail = "; ".join([expected, *doubts])  # a wrongly guessed encoding hides the header
    raise _error(detail, reason="csv_header")


def _read_records(text: str, separator: str) -> _Records:
    reader = csv.reader(io.StringIO(text), delimiter=separator, skipinitialspace=True, strict=True)
    line = 1
    try:
        for record in reader:
            cells = [cell.strip() for cell in record]
            while cells and not cells[-1]:
                cells.pop()
            if cells:
                yield line, cells
            line = reader.line_num + 1
    except csv.Error as error:
        raise _error(f"line {line}: {error}; check the quotes") from None


def _parse_header(header: list[str]) -> list[CsvColumn | None]:
    """``Questions`` are examples beside a title or a name, and otherwise the titles."""
    columns = list(map(_parse_heading, header))
    has_title = any(column and column.field in ("name", "title") for column in columns)
    for index, heading in enumerate(header):
        words = _WORD.findall(fold_letters(heading[:60]))
        loose = _parse_heading(" ".join(_SYNONYMS.get(word, word) for word in words))
        if loose and loose not in columns and not (has_title and loose.field == "title"):
            columns[index] = loose
    return columns


def _parse_heading(heading: str) -> CsvColumn | None:
    """Understand ``Text``, ``text_de``, ``Title (pt-BR)``, and a language alone as its text."""
    words = _WORD.findall(fold_letters(heading[:60]))
    if field := _FIELDS.get("".join(words)):
        return CsvColumn(field)
    if not words or words[0] in _NOT_LANGUAGES:
        return None
    field = _FIELDS.get(words[0], "")
    if field in TRANSLATED:
        tag = parse_language(" ".join(words[1:]))
        return CsvColumn(field, tag) if tag and _is_translation(words[0], tag) else None
    if (field := _FIELDS.get(words[-1], "")) in TRANSLATED:
        words.pop()
    tag = parse_language(" ".join(words))
    return CsvColumn(field or "text", tag) if tag and find_language(tag) else None


def _is_translation(word: str, tag: str) -> bool:
    """Exclude headings such as ``Question ID``, ``Reply to`` and ``Text old``."""
    if tag in _NOT_LANGUAGES:
        return word in TRANSLATED and (word, tag) != ("section", "id")
    return bool(find_language(tag) or (word in TRANSLATED and re.match(r"\w\w\b", tag)))
