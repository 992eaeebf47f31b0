"""Decides which rows of a spreadsheet are headings, and which reply each other row belongs to."""

from collections.abc import Iterator

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.replies import rules, sections
from zmqchat.features.replies.csv_file import CsvColumn, CsvRow
from zmqchat.features.replies.queries import LibraryEdit
from zmqchat.features.replies.records import Texts
from zmqchat.protocol.names import MAX_NAME_CHARS, clean_name, name_key, one_line, parse_name
from zmqchat.store.cases.thanks import ends_with_question

MAX_SAME_NAME = 100  # questions that would get the same name
_NAME = CsvColumn("name")


def apply_headings(edit: LibraryEdit, rows: list[CsvRow], warnings: list[str]) -> Iterator[CsvRow]:
    """Yield the rows that are not headings, each with the section of the heading above it."""
    field = "title" if _has_titles_as_headings(edit, rows) else "section"
    section: dict[CsvColumn, str] = {}
    for row in rows:
        if titles := _as_heading(row, field):
            section = {CsvColumn("section", tag): title for tag, title in titles.items()}
            if row.title:
                warnings.append(f"line {row.line}: {row.title[:40]!r} is read as a section")
        else:
            yield row if row.translations("section") else row._replace(cells=row.cells | section)


def _has_titles_as_headings(edit: LibraryEdit, rows: list[CsvRow]) -> bool:
    """Unless the sheet starts with a heading, a lone title is more likely an unfinished reply."""
    if not rows or any(row.translations("section") for row in rows):
        return False
    titles = _as_heading(rows[0], "title")
    is_reply = clean_name(rows[0].title) in edit.replies and not sections.find(edit, titles)
    return bool(titles) and not is_reply


def _as_heading(row: CsvRow, field: str) -> Texts:
    titles = row.translations(field)
    return titles if len(titles) == len(row.cells) and not ends_with_question(row.title) else {}


class RowGroups:
    """Merges the rows of each reply, which can have one per language, and names the replies."""

    def __init__(self, edit: LibraryEdit) -> None:
        self._edit = edit
        self._groups: dict[str, list[CsvRow]] = {}  # by the name that they ask for

    def add(self, row: CsvRow) -> None:
        mask, is_named = self._edit.transactions.mask, _NAME in row.cells
        name = mask(row.cells[_NAME]) if is_named else clean_name(mask(row.title[:1000]))
        if not name:
            raise Refused(ErrorCode.BAD_ARGUMENT, "the row has no title or name")
        group = self._groups.setdefault(parse_name(name), [])
        candidates = [one for one in group if is_named or not _is_other_question(one, row)]
        if candidates:
            _merge(candidates[0], row, name)
        else:
            rules.check_count(f"questions named {name!r}", [*group, row], MAX_SAME_NAME)
            group.append(row)

    def by_name(self) -> dict[str, CsvRow]:
        """Number equal names. A stored reply keeps its own, whatever the order of the rows."""
        named: dict[str, CsvRow] = {}
        for name, group in self._groups.items():
            stem = name[: MAX_NAME_CHARS - 6].rstrip()
            numbered = (f"{stem} ({number})" for number in range(2, MAX_SAME_NAME + 1))
            free = [
                name,
                *(one for one in numbered if one not in self._groups and one not in named),
            ]
            for row in sorted(group, key=lambda row: -self._choose(row, free)[0]):
                fit, chosen = self._choose(row, free)
                if fit < 0:
                    detail = f"line {row.line}: too many replies are named {name!r}; add a name"
                    raise Refused(ErrorCode.BAD_ARGUMENT, detail, reason="csv_content")
                free.remove(chosen)
                named[chosen] = row
        return named

    def _choose(self, row: CsvRow, names: list[str]) -> tuple[int, str]:
        if _NAME in row.cells:
            return 3, names[0]
        rated = ((self._rate(row, name), name) for name in names)
        return max(rated, key=lambda pair: pair[0], default=(-1, ""))

    def _rate(self, row: CsvRow, name: str) -> int:
        """2: the same title and section; 1: the same title; 0: usable; -1: another question."""
        if (stored := self._edit.replies.get(name)) is None:
            return 0
        title = one_line(self._edit.transactions.mask(row.title[:1000]))
        titles = stored.titles.values() or [name]
        if name_key(title) in map(name_key, titles):
            section = sections.find(self._edit, row.translations("section"))
            return 2 if stored.section == (section.key if section else "") else 1
        was_retitled = name == clean_name(title) and name not in map(clean_name, titles)
        return 0 if was_retitled or name == title else -1


def _is_other_question(first: CsvRow, row: CsvRow) -> bool:
    tags = first.translations("title").keys() & row.translations("title").keys()
    columns = (CsvColumn(field, tag) for tag in tags for field in ("title", "section"))
    pairs = ((first.cells.get(column), row.cells.get(column)) for column in columns)
    both_answer = first.translations("text") and row.translations("text")
    return any(one != other and (both_answer or (one and other)) for one, other in pairs)


def _merge(first: CsvRow, row: CsvRow, name: str) -> None:
    for column, cell in row.cells.items():
        if first.cells.setdefault(column, cell) == cell or column == _NAME:
            continue
        if column.field != "questions":
            detail = f"line {first.line} has the same name, {name!r}, and another {column.field}"
            raise Refused(ErrorCode.BAD_ARGUMENT, detail)
        first.cells[column] += f"\n{cell}"
