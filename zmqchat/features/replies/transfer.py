"""Replies, sections and their pictures in the file of ``zmqchat settings export``."""

import contextlib
import re
from collections.abc import Iterator
from typing import Any

import msgspec

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.replies import queries, rules, sections
from zmqchat.features.replies.article_text import picture_keys
from zmqchat.features.replies.records import COMMAND_LINE, Reply, ReplyFields, Section
from zmqchat.protocol.names import parse_name
from zmqchat.store.accounts import pictures
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.web.api.pictures import read_picture

MAX_SETTINGS_BYTES = 150 * 1024 * 1024  # enough for all pictures in Base64, and all texts


class _ListedReply(ReplyFields, forbid_unknown_fields=True):
    pass


class LibraryFile(msgspec.Struct, omit_defaults=True):
    """The keys that replies add to the file."""

    reply_sections: list[Section] = []
    replies: list[_ListedReply] = []
    reply_pictures: dict[str, bytes] = {}


def to_document(database: Database) -> dict[str, Any]:
    replies = queries.read(database)
    keys = sorted(picture_keys(text for reply in replies for text in reply.texts.values()))
    content = LibraryFile(
        queries.read_sections(database),
        msgspec.convert(replies, list[_ListedReply], from_attributes=True),
        {key: picture.data for key in keys if (picture := pictures.find(database, key))},
    )
    # An import takes U+FFFD for a sign of the wrong encoding.
    encoded = msgspec.json.encode(content).decode().replace("\ufffd", "?")
    return msgspec.json.decode(encoded, type=dict[str, Any])


def take_from(document: object) -> LibraryFile:
    """Remove the keys of replies from a parsed file. Raises `Refused` if they are malformed."""
    if not isinstance(document, dict):
        return LibraryFile()
    own = {key: document.pop(key) for key in LibraryFile.__struct_fields__ if key in document}
    try:
        content = msgspec.convert(own, LibraryFile)
    except msgspec.ValidationError as error:
        raise Refused(ErrorCode.BAD_ARGUMENT, str(error).replace("$.", "")) from None
    rules.check_count("reply_sections", content.reply_sections, sections.MAX_SECTIONS)
    rules.check_count("replies", content.replies, queries.MAX_REPLIES)
    rules.check_count("reply_pictures", content.reply_pictures, queries.MAX_PICTURES)
    return content


def store(transactions: Transactions, content: LibraryFile, now_ms: int) -> None:
    """Add or update everything in the file, inside a serialized transaction."""
    if content == LibraryFile():
        return
    edit = queries.LibraryEdit(transactions, COMMAND_LINE, now_ms)
    for key in pictures.find_missing(edit.database, set(content.reply_pictures)):
        with _located(f"reply_pictures.{key[:40]}"):
            _store_picture(edit, key, content.reply_pictures[key])
    for index, section in enumerate(content.reply_sections):
        with _located(f"reply_sections[{index}]"):
            if not section.key or section.key != rules.to_slug(section.key):
                raise InvalidField("key", "expected a form such as my-orders")
            sections.put(edit, section.key, section.titles, index)
    names = [fields.name for fields in content.replies]
    for index, fields in enumerate(content.replies):
        with _located(f"replies[{index}]"):
            if names.index(fields.name) < index:
                raise Refused(ErrorCode.BAD_ARGUMENT, f"duplicate name {fields.name}")
            edit.save(_find_stored(edit, fields, names), fields)
    edit.write()


def _find_stored(edit: queries.LibraryEdit, fields: ReplyFields, names: list[str]) -> Reply | None:
    """Find a reply by its name, or a renamed article by its address."""
    at_address = (one for one in edit.replies.values() if one.slug and one.slug == fields.slug)
    renamed = (one for one in at_address if one.name not in names)
    return edit.replies.get(parse_name(fields.name)) or next(renamed, None)


def _store_picture(edit: queries.LibraryEdit, key: str, data: bytes) -> None:
    if not re.fullmatch("[0-9a-f]{32}", key):
        raise Refused(ErrorCode.BAD_ARGUMENT, "expected a key of 32 hexadecimal digits")
    picture = read_picture(data, rules.MAX_PICTURE_BYTES)
    pictures.insert(edit.database, key, picture, edit.author.account, edit.now_ms)


@contextlib.contextmanager
def _located(path: str) -> Iterator[None]:
    try:
        yield
    except Refused as error:
        raise error.with_detail(f"{path}: {error.detail or error.text}") from None
