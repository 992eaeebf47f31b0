"""Changes the sections of the help centre."""

from __future__ import annotations

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.replies import rules
from zmqchat.features.replies.queries import LibraryEdit, editing
from zmqchat.features.replies.records import (
    COMMAND_LINE,
    ReplyAuthor,
    ReplyFields,
    Section,
    SectionChange,
    Texts,
)
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models.replies import ReplySectionTable

MAX_SECTIONS = 50


def save(
    transactions: Transactions, change: SectionChange, author: ReplyAuthor = COMMAND_LINE
) -> list[Section]:
    """Add, change or delete a section, and return all sections."""
    with editing(transactions, author) as edit:
        if change.key is None and not change.delete:
            put(edit, None, change.titles or {}, change.position)
        elif (old := edit.sections.get(change.key or "")) is None:
            raise Refused(ErrorCode.NOT_FOUND, "no such section")
        elif change.delete:
            _delete(edit, old)
        else:
            titles = old.titles if change.titles is None else change.titles
            put(edit, old.key, titles, change.position)
        return list(edit.sections.values())


def put(edit: LibraryEdit, key: str | None, titles: Texts, position: int | None = None) -> Section:
    """Store a section under ``key``, or under a new key."""
    if not (titles := rules.parse_titles(titles, edit.transactions.mask)):
        raise Refused(ErrorCode.BAD_ARGUMENT, "a section needs a title")
    if key is None:
        slug = rules.to_slug(next(iter(titles.values()))) or "section"
        key = rules.unused_slug(slug, edit.sections)
    section = Section(key, titles)
    ordered = list((edit.sections | {key: section}).values())
    rules.check_count("sections", ordered, MAX_SECTIONS)
    if position is not None:
        if not 0 <= position < MAX_SECTIONS:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"position: expected 0 to {MAX_SECTIONS - 1}")
        ordered.remove(section)
        ordered.insert(position, section)
    if ordered != list(edit.sections.values()):
        _write(edit, ordered)
        edit.audit("section_changed", key)
    return section


def _delete(edit: LibraryEdit, section: Section) -> None:
    for reply in list(edit.replies.values()):
        if reply.section == section.key:
            edit.save(reply, ReplyFields(name=reply.name, section=""))
    _write(edit, [other for other in edit.sections.values() if other is not section])
    edit.audit("section_deleted", section.key)


def _write(edit: LibraryEdit, sections: list[Section]) -> None:
    ReplySectionTable.delete().execute(edit.database)
    rows = [
        {"key": one.key, "titles": msgspec.json.encode(one.titles).decode(), "position": position}
        for position, one in enumerate(sections)
    ]
    if rows:
        ReplySectionTable.insert_many(rows).execute(edit.database)
    edit.sections = {section.key: section for section in sections}
