"""Reads the language files. A mistake in one is reported, and only the affected texts are lost.

A file is named after its language tag. Each of its tables is a *catalogue*: the texts that are
needed together. Parsing all files takes about a second, so tables are parsed on demand.
"""

import codecs
import re
import tomllib
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Annotated, Any, Literal, NamedTuple

import msgspec

MAX_FILE_BYTES = 1024 * 1024

Phrase = str | Mapping[str, str]  # a text, or one text per plural category
Report = Callable[[str], object]  # receives the description of a mistake

PLACEHOLDER_OR_BRACE = re.compile(r"\{[^{}]*\}|[{}]")
_NO_BREAK_SPACE = re.compile(r"^[^=#\n]*(\xa0 *=|= *\xa0)", re.MULTILINE)
_TABLE_HEADER = re.compile(r"^[ \t]*\[[ \t]*(\w+)[ \t]*\].*", re.MULTILINE)


class Language(NamedTuple):
    """The metadata of a language file."""

    name: str  # in the language itself
    locale: str  # for the `lang` attribute, such as pt-BR
    direction: Literal["ltr", "rtl"]
    aliases: tuple[str, ...]  # other tags that select this language
    catalogues: frozenset[str]


class _Header(msgspec.Struct):
    name: Annotated[str, msgspec.Meta(min_length=1)]
    locale: str = ""
    direction: Literal["ltr", "rtl"] = "ltr"
    aliases: tuple[str, ...] = ()


def normalize_tag(tag: str) -> str:
    return tag.strip().lower().replace("_", "-")


def plural_forms(phrase: Phrase) -> dict[str, str]:
    return {"other": phrase} if isinstance(phrase, str) else dict(phrase)


def read_language(file: Path, report: Report) -> Language | None:
    """Return a file's metadata, or None if the file is unusable."""
    try:
        return _read_language(file)
    except (OSError, ValueError, msgspec.ValidationError) as error:
        report(f"{file}: {error}; the file is ignored")
        return None


def _read_language(file: Path) -> Language:
    tables = _split_tables(file)
    header = msgspec.convert(_parse(tables.pop("")), _Header)
    tag = normalize_tag(file.stem)
    locale = header.locale or re.sub("-..$", lambda region: region[0].upper(), tag)
    if not re.fullmatch(r"[A-Za-z]{2,3}(-[A-Za-z0-9]{2,8})*", locale):
        raise ValueError(f"expected a language tag such as sw or pt-BR, got {locale}")
    if "common" not in tables:
        raise ValueError("the table [common] is missing")
    aliases = tuple(map(normalize_tag, header.aliases))
    return Language(header.name, locale, header.direction, aliases, frozenset(tables))


def read_table(
    file: Path, catalogue: str, originals: Mapping[str, Phrase] | None, report: Report
) -> dict[str, Phrase]:
    """Return the usable phrases of a table. ``originals`` are those that it translates."""
    try:
        phrases = _parse(_split_tables(file).get(catalogue, ""))
    except (OSError, ValueError) as error:
        report(f"{file}: {error}; the table [{catalogue}] is ignored")
        return {}
    if originals is None:
        return phrases
    for key in list(phrases):
        if problem := _phrase_problem(phrases[key], originals.get(key)):
            report(f"{file}: [{catalogue}] {key}: {problem}; the text is ignored")
            del phrases[key]
    return phrases


def read_phrase(file: Path, key: str) -> str | None:
    """Return one text without parsing its table; None if it is missing, or not on one line."""
    pattern = rf"""\n[ \t]*["']{re.escape(key)}["'][ \t]*=.*"""
    try:
        line = re.search(pattern, _read_text(file))
        phrase = line and _parse(line[0])[key]
    except OSError, ValueError, KeyError:  # `read_table` reports the mistake
        return None
    return phrase if isinstance(phrase, str) else None


def _phrase_problem(phrase: Any, original: Phrase | None) -> str | None:
    forms = phrase if isinstance(phrase, dict) else {"other": phrase}
    if "other" not in forms or not all(isinstance(form, str) for form in forms.values()):
        return "expected a text in quotes, or plural forms that include other"
    if original is None:  # written for another release, and never shown
        return None
    allowed = set(PLACEHOLDER_OR_BRACE.findall(" ".join(plural_forms(original).values())))
    unknown = set(PLACEHOLDER_OR_BRACE.findall(" ".join(forms.values()))) - allowed
    return f"unknown placeholder {', '.join(sorted(unknown))}" if unknown else None


def _parse(source: str) -> dict[str, Any]:
    try:
        return tomllib.loads(source)
    except tomllib.TOMLDecodeError as error:
        if _NO_BREAK_SPACE.search(source):  # invisible in most editors
            raise ValueError(f"{error}, probably a no-break space beside the =") from None
        raise
    except RecursionError:
        raise ValueError("a value is nested too deeply") from None


def _split_tables(file: Path) -> dict[str, str]:
    """Return each table's TOML source by name; the file's header has the name "".

    Each source is preceded by empty lines, so that errors name the line in the file.
    """
    parts = ["", *_TABLE_HEADER.split(_read_text(file))]
    tables: dict[str, str] = {}
    line = 0
    for name, source in zip(parts[::2], parts[1::2], strict=True):
        if name in tables:
            raise ValueError(f"line {line + 1}: duplicate table [{name}]")
        tables[name] = "\n" * line + source
        line += source.count("\n")
    return tables


def _read_text(file: Path) -> str:
    if file.stat().st_size > MAX_FILE_BYTES:
        raise ValueError(f"larger than {MAX_FILE_BYTES // 2**20} MiB")
    data = file.read_bytes()
    is_utf_16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        return re.sub(r"\r\n?", "\n", data.decode("utf-16" if is_utf_16 else "utf-8-sig"))
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        raise ValueError(f"line {line} is not UTF-8; save the file as UTF-8") from None
