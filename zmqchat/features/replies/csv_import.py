"""Adds and updates replies from a CSV file: all of them, or none."""

import contextlib
import re
from collections.abc import Collection, Iterator
from typing import NamedTuple

import msgspec

from zmqchat.config.formats import LANGUAGE
from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.replies import queries, rules, sections
from zmqchat.features.replies.csv_file import TRANSLATED, CsvColumn, CsvRow, read_rows
from zmqchat.features.replies.csv_grouping import RowGroups, apply_headings
from zmqchat.features.replies.csv_words import translate_words
from zmqchat.features.replies.language_names import parse_language
from zmqchat.features.replies.records import Reply, ReplyAuthor, ReplyFields, Texts
from zmqchat.i18n.catalogues import find_language
from zmqchat.protocol.search_text import fold_letters
from zmqchat.protocol.signs import fold_signs
from zmqchat.store.db.transactions import Transactions

MAX_PROBLEMS = 50
MAX_WARNINGS = 50
_MAX_ATTEMPTS = 3

# Spreadsheets translate TRUE and FALSE.
_YES = "yes y true 1 x ja wahr oui vrai si verdadero vero sim verdadeiro waar да истина 是"
_YES += " 真 公开 公開 はい نعم"
_NO = "no n false 0 nein falsch non faux falso nao nee onwaar нет ложь 否"
_NO += " 假 不公开 不公開 非公開 いいえ لا"
_BOOLEANS = dict.fromkeys(_YES.split(), True) | dict.fromkeys(_NO.split(), False)


class CsvOptions(NamedTuple):
    """How a file is imported."""

    sites: Collection[str]  # all that exist
    language: str = "en"  # of texts for which the file names none
    encoding: str | None = None
    dry_run: bool = False
    publish: bool = False


class CsvProblem(msgspec.Struct):
    """Why a row cannot be imported."""

    line: int
    message: str


class CsvReport(msgspec.Struct):
    """The names of the imported replies. If there are ``problems``, nothing was stored."""

    added: list[str] = []
    changed: list[str] = []
    unchanged: list[str] = []
    articles: int = 0  # how many of the added and changed replies are public
    publishable: int = 0  # how many more `publish` would make public
    warnings: list[str] = []
    problems: list[CsvProblem] = []


def import_csv(
    transactions: Transactions, data: bytes, options: CsvOptions, author: ReplyAuthor
) -> CsvReport:
    """Import a file. Raises `Refused` if it is unreadable.

    The checks run outside a transaction, since on SQLite that would block all messages.
    """
    for _ in range(_MAX_ATTEMPTS):
        edit = queries.LibraryEdit(transactions, author, transactions.now_ms(), is_draft=True)
        report = _apply_file(edit, data, options)
        if options.dry_run or report.problems or edit.commit_draft():
            return report
    raise Refused(ErrorCode.BUSY, "the replies were edited during the import; try again")


def _apply_file(edit: queries.LibraryEdit, data: bytes, options: CsvOptions) -> CsvReport:
    report = CsvReport()
    replies = _group(edit, _read(data, options, report), report)
    rules.check_count("saved replies", replies, queries.MAX_REPLIES)
    undecided = _list_undecided(replies)
    for name in undecided if options.publish else ():
        replies[name].cells[CsvColumn("public")] = "yes"
    for name, row in replies.items():
        with _reporting(report, row):
            reply = _save(edit, _to_fields(edit, name, row, options), report)
            report.publishable += name in undecided and not reply.public
    report.problems = sorted(report.problems, key=lambda problem: problem.line)[:MAX_PROBLEMS]
    if more := report.warnings[MAX_WARNINGS:]:
        report.warnings[MAX_WARNINGS:] = [f"and {len(more)} more"]
    return report


def _read(data: bytes, options: CsvOptions, report: CsvReport) -> list[CsvRow]:
    rows, language = [], _parse_language(options.language)
    named_by_order = []
    for row in read_rows(data, language, options.encoding, report.warnings):
        with _reporting(report, row):
            own = _parse_language(row.cells.pop(CsvColumn("language"), language))
            if _is_named_by_order(row, own):
                named_by_order.append(row)
            rows.append(_with_languages(row, own))
    for row in named_by_order[:1]:
        report.warnings.append(
            f"line {row.line}: the first of several titles, {row.title[:40]!r}, names the reply,"
            ' here and in similar rows; to choose the names, add a column "name"'
        )
    for tag in sorted({tag for row in rows for tag in row.translations("text")}):
        if not find_language(tag):
            report.warnings.append(
                f"the chat has no language {tag!r}; check that this tag is right"
            )
    return rows


def _is_named_by_order(row: CsvRow, language: str) -> bool:
    """Whether the reply gets its name from another title than the main one, as that comes first."""
    titles = row.translations("title")
    if CsvColumn("name") in row.cells or not row.translations("text"):
        return False
    return len(set(titles.values())) > 1 and row.title != titles.get("", titles.get(language))


def _group(edit: queries.LibraryEdit, rows: list[CsvRow], report: CsvReport) -> dict[str, CsvRow]:
    groups, replies = RowGroups(edit), {}
    for row in apply_headings(edit, rows, report.warnings):
        with _reporting(report, row):
            groups.add(row)
    for name, row in sorted(groups.by_name().items(), key=lambda item: item[1].line):
        if row.translations("text") or name in edit.replies or CsvColumn("name") in row.cells:
            replies[name] = row
        else:
            report.warnings.append(f"line {row.line}: {name!r} has no text, and is skipped")
    return replies


def _list_undecided(replies: dict[str, CsvRow]) -> set[str]:
    """Return the replies with a text, unless the file itself says which ones are public."""
    if any(CsvColumn("public") in row.cells for row in replies.values()):
        return set()
    return {name for name, row in replies.items() if row.translations("text")}


@contextlib.contextmanager
def _reporting(report: CsvReport, row: CsvRow) -> Iterator[None]:
    try:
        yield
    except Refused as error:
        report.problems.append(CsvProblem(row.line, error.detail))


def _invalid(field: str, expected: str, value: str) -> Refused:
    return InvalidField(field, f"expected {expected}, got {value[:40]!r}")


def _parse_language(text: str) -> str:
    if (tag := parse_language(text) or parse_language(translate_words(text))) is None:
        raise _invalid("language", LANGUAGE.expected, text)
    return tag


def _with_languages(row: CsvRow, language: str) -> CsvRow:
    """Give every title, text and section of a row its language."""
    texts = row.translations("text")
    if texts and not texts.keys() & {"", language}:
        language = next(iter(texts))
    for field in TRANSLATED:
        cell = row.cells.get(CsvColumn(field))
        if cell and row.cells.get(CsvColumn(field, language), cell) != cell:
            detail = f"two columns have a {field} in {language}; add the language to both headings"
            raise Refused(ErrorCode.BAD_ARGUMENT, detail)
    renamed = {CsvColumn(one): CsvColumn(one, language) for one in TRANSLATED}
    return row._replace(cells={renamed.get(one, one): cell for one, cell in row.cells.items()})


def _to_fields(
    edit: queries.LibraryEdit, name: str, row: CsvRow, options: CsvOptions
) -> ReplyFields:
    old = edit.replies.get(name)
    fields = ReplyFields(
        name=name,
        titles=(old.titles if old else {}) | row.translations("title"),
        texts=(old.texts if old else {}) | row.translations("text"),
        slug=row.cells.get(CsvColumn("slug")),
    )
    if public := row.cells.get(CsvColumn("public")):
        fields.public = _BOOLEANS.get(fold_letters(public[:40]))
        if fields.public is None:
            raise _invalid("public", "yes or no", public)
    if fields.public and old and not old.public:
        _check_replaces_all(old, row.translations("text"))
    if sites := row.cells.get(CsvColumn("sites")):
        fields.sites = re.findall(r"[^\s,;|]+", fold_signs(sites))
        if unknown := set(fields.sites).difference(options.sites):
            raise _invalid("sites", "the name of a site", min(unknown))
    if questions := row.cells.get(CsvColumn("questions")):
        fields.questions = re.findall(r"[^\n|]+", questions)
    if titles := row.translations("section"):
        fields.section = _find_or_add_section(edit, titles)
    return fields


def _check_replaces_all(private: Reply, texts: Texts) -> None:
    """An article may have the name of a private reply by chance, and must not publish its texts."""
    if texts and (tags := ", ".join(sorted(private.texts.keys() - texts.keys()))):
        detail = f"this would publish the private reply {private.name!r} in {tags} too"
        raise Refused(ErrorCode.BAD_ARGUMENT, f"{detail}; use another name, or publish it first")


def _find_or_add_section(edit: queries.LibraryEdit, titles: Texts) -> str:
    titles = rules.parse_titles(titles, edit.transactions.mask)
    if (section := sections.find(edit, titles)) is None:
        return sections.put(edit, None, titles).key
    if titles.keys() - section.titles.keys():
        sections.put(edit, section.key, titles | section.titles)
    return section.key


def _save(edit: queries.LibraryEdit, fields: ReplyFields, report: CsvReport) -> Reply:
    old = edit.replies.get(fields.name)
    if (reply := edit.save(old, fields)) is old:
        report.unchanged.append(reply.name)
    else:
        (report.changed if old else report.added).append(reply.name)
        report.articles += reply.public
    return reply
