"""Changes the sections of the help centre."""

from zmqchat.errors import ErrorCode, InvalidField, Refused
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
from zmqchat.protocol.names import name_key, one_line
from zmqchat.store.db.transactions import Transactions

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


def find(edit: LibraryEdit, titles: Texts) -> Section | None:
    """Find a section by its key or any of its titles."""
    wanted = {name_key(one_line(title[:1000])) for title in titles.values()}
    for section in edit.sections.values():
        if wanted & {section.key, *map(name_key, section.titles.values())}:
            return section
    return None


def put(edit: LibraryEdit, key: str | None, titles: Texts, position: int | None = None) -> Section:
    """Store a section under ``key``, or under a new key."""
    if not (titles := rules.parse_titles(titles, edit.transactions.mask)):
        raise Refused(ErrorCode.BAD_ARGUMENT, "a section needs a title", reason="required")
    if key is None:
        slug = rules.to_slug(next(iter(titles.values()))) or "section"
        key = rules.unused_slug(slug, edit.sections)
    section = Section(key, titles)
    ordered = list((edit.sections | {key: section}).values())
    rules.check_count("sections", ordered, MAX_SECTIONS)
    if position is not None:
        if not 0 <= position < MAX_SECTIONS:
            raise InvalidField("position", f"expected 0 to {MAX_SECTIONS - 1}")
        ordered.remove(section)
        ordered.insert(position, section)
    if ordered != list(edit.sections.values()):
        edit.sections = {one.key: one for one in ordered}
        edit.audit("section_changed", key)
    return section


def _delete(edit: LibraryEdit, section: Section) -> None:
    for reply in list(edit.replies.values()):
        if reply.section == section.key:
            edit.save(reply, ReplyFields(name=reply.name, section=""))
    del edit.sections[section.key]
    edit.audit("section_deleted", section.key)
