"""How a reply is stored in three tables.

``saved_reply`` holds the English and Chinese texts, ``reply_translation`` the other languages, and
``reply_details`` everything else.

Stored rows can disagree, because release 0.2 wrote only the first table, and 0.3 only the first
two. A copy of the English and Chinese texts matches a reply that they renamed to its translations,
and digests of the texts match it to its details. The digests also reveal an edit by those
releases, which makes an article private, since any agent could have made it.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterable, Sequence

import msgspec

from zmqchat.features.replies.records import Reply, Section, Texts, digest
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.models import ReplyTranslationTable, SavedReplyTable, fetch_rows
from zmqchat.store.models.replies import ReplyDetailsTable, ReplySectionTable

REVISION = "replies_revision"  # a random value that changes with every reply and section
_REPLIES_PER_INSERT = 20  # up to 3 MB


def mark_changed(database: Database) -> None:
    key_values.put(database, REVISION, secrets.token_hex(8))


def read(database: Database) -> list[Reply]:
    plain = _read_by_translation_name(database).values()
    details = _read_details(database)
    keys = {one.key for one in details.values()}
    orphans = sorted(details.keys() - {reply.name for reply in plain})
    replies = []
    for reply in plain:
        digests = _digests(reply)
        renamed = (details[name] for name in orphans if name in details)
        matching = (old for old in renamed if old.texts.items() & digests.items())
        if stored := details.get(reply.name) or next(matching, None):
            del details[stored.name]
            if (stored.name, stored.texts) != (reply.name, digests):
                changes = {"name": reply.name, "public": False, "version": stored.version + 1}
                stored = msgspec.structs.replace(stored, **changes)
            replies.append(stored.with_texts(reply.texts))
        else:
            replies.append(_with_unused_key(reply, keys))
    return sorted(replies, key=lambda reply: reply.name.casefold())


def _with_unused_key(reply: Reply, keys: set[str]) -> Reply:
    key = reply.key
    while key in keys:  # another reply had this name before
        key = digest(key)
    keys.add(key)
    return msgspec.structs.replace(reply, key=key)


def _digests(reply: Reply) -> Texts:
    return {language: digest(text) for language, text in reply.texts.items()}


def _read_details(database: Database) -> dict[str, Reply]:
    """Read the replies by name, with digests in place of their texts."""
    query = ReplyDetailsTable.select(ReplyDetailsTable.details, ReplyDetailsTable.uses)
    replies = (
        msgspec.structs.replace(msgspec.json.decode(details, type=Reply), uses=uses)
        for details, uses in fetch_rows(database, query.order_by(ReplyDetailsTable.id))
    )
    return {reply.name: reply for reply in replies}


def _read_by_translation_name(database: Database) -> dict[str, Reply]:
    """Read all replies, keyed by the name under which their translations are stored."""
    query = SavedReplyTable.select(SavedReplyTable.name, SavedReplyTable.en, SavedReplyTable.zh)
    rows = fetch_rows(database, query.order_by(SavedReplyTable.id))
    stored = ReplyTranslationTable.select(ReplyTranslationTable.name, ReplyTranslationTable.texts)
    translations = {
        name: msgspec.json.decode(texts, type=Texts) for name, texts in fetch_rows(database, stored)
    }
    orphans = sorted(translations.keys() - {name for name, _, _ in rows})
    replies: dict[str, Reply] = {}
    for name, en, zh in rows:
        columns, translation_name = {"en": en, "zh": zh}, name
        if name not in translations:
            matching = (old for old in orphans if translations[old].items() & columns.items())
            translation_name = next((old for old in matching if old not in replies), name)
        replies[translation_name] = Reply.from_texts(
            name, translations.get(translation_name, {}) | columns
        )
    return replies


def reconcile(database: Database) -> list[Reply]:
    """Complete the changes that older nodes have made, and return all replies."""
    replies, details = read(database), _read_details(database)
    for translation_name, reply in _read_by_translation_name(database).items():
        if translation_name != reply.name:
            rename = ReplyTranslationTable.update(name=reply.name)
            rename.where(ReplyTranslationTable.name == translation_name).execute(database)
    versions = {stored.key: stored.version for stored in details.values()}
    for reply in replies:
        if versions.pop(reply.key, None) != reply.version:
            _delete_details(database, reply.key)
            _insert_details(database, [reply])
    for key in versions:
        _delete_details(database, key)
    return replies


def delete(database: Database, replies: Iterable[Reply]) -> None:
    for batch in batched(replies):
        for table in (SavedReplyTable, ReplyTranslationTable):
            table.delete().where(table.name.in_([one.name for one in batch])).execute(database)
        _delete_details(database, *(one.key for one in batch))


def insert(database: Database, replies: Sequence[Reply]) -> None:
    table = ReplyTranslationTable
    for start in range(0, len(replies), _REPLIES_PER_INSERT):
        batch = replies[start : start + _REPLIES_PER_INSERT]
        plain = [{"name": one.name, "en": one.en, "zh": one.zh} for one in batch]
        SavedReplyTable.insert_many(plain).execute(database)
        # A node of 0.2 leaves the translations of a reply that it deletes.
        table.delete().where(table.name.in_([one.name for one in batch])).execute(database)
        translations = [{"name": one.name, "texts": _to_json(one.texts)} for one in batch]
        table.insert_many(translations).execute(database)
        _insert_details(database, batch)


def _delete_details(database: Database, *keys: str) -> None:
    ReplyDetailsTable.delete().where(ReplyDetailsTable.key.in_(keys)).execute(database)


def _insert_details(database: Database, replies: Sequence[Reply]) -> None:
    rows = [
        {"key": one.key, "details": _to_json(one.with_texts(_digests(one))), "uses": one.uses}
        for one in replies
    ]
    ReplyDetailsTable.insert_many(rows).execute(database)


def replace_sections(database: Database, sections: Sequence[Section]) -> None:
    ReplySectionTable.delete().execute(database)
    rows = [
        {"key": one.key, "titles": _to_json(one.titles), "position": position}
        for position, one in enumerate(sections)
    ]
    if rows:
        ReplySectionTable.insert_many(rows).execute(database)


def _to_json(value: object) -> str:
    return msgspec.json.encode(value).decode()


def add_uses(database: Database, key: str, count: int) -> bool:
    update = ReplyDetailsTable.update(uses=ReplyDetailsTable.uses + count)
    return bool(update.where(ReplyDetailsTable.key == key).execute(database))
