"""Logos, profile pictures and pictures in replies: public, immutable, with a random key."""

import re
import secrets
from collections.abc import Iterable
from typing import NamedTuple

from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.db import believed_date
from zmqchat.store.db.bulk import paced
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.records import PICTURE_PATH
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import (
    PictureTable,
    ReplyTranslationTable,
    ShopSettingTable,
    UserTable,
    fetch_rows,
)

KEY_BYTES = 16
MAX_PER_UPLOADER = 200
GRACE_MS = 7 * 24 * 3600 * 1000  # an unused upload is retained this long; a draft may contain it
_URL = re.compile(f"{PICTURE_PATH}([0-9a-f]{{32}})")


class Picture(NamedTuple):
    """A picture's MIME type and content."""

    type: str
    data: bytes


def key_from_url(url: str | None) -> str | None:
    """Return the key of an uploaded picture, or None for any other URL."""
    return url.removeprefix(PICTURE_PATH) if url and url.startswith(PICTURE_PATH) else None


def keys_in(texts: Iterable[str]) -> set[str]:
    return {key for text in texts for key in _URL.findall(text)}


def add(transactions: Transactions, picture: Picture, uploader: str) -> str:
    """Store a picture and return its URL.

    Raises `Refused` if the uploader was erased or has too many pictures.
    """
    database, key = transactions.database, secrets.token_hex(KEY_BYTES)
    with transactions.serialized() as now_ms:
        if transactions.erased_names.is_erased(database, uploader):
            raise Refused(ErrorCode.ERASED, repr(uploader))
        if len(set(uploaded_by(database, uploader)) - _in_replies(database)) >= MAX_PER_UPLOADER:
            raise Refused(ErrorCode.NO_ROOM, "too many pictures; unused ones expire after a week")
        insert(database, key, picture, uploader, now_ms)
    return PICTURE_PATH + key


def insert(database: Database, key: str, picture: Picture, uploader: str, now_ms: int) -> None:
    row = {"key": key, "uploader": uploader, "created_at": now_ms, **picture._asdict()}
    PictureTable.insert(row).execute(database)


def find_missing(database: Database, keys: set[str]) -> set[str]:
    query = PictureTable.select(PictureTable.key)
    queries = (query.where(PictureTable.key.in_(batch)) for batch in batched(list(keys)))
    return keys - {key for one in queries for (key,) in fetch_rows(database, one)}


def find(database: Database, key: str) -> Picture | None:
    query = PictureTable.select(PictureTable.type, PictureTable.data).where(PictureTable.key == key)
    return next((Picture(mime, bytes(data)) for mime, data in fetch_rows(database, query)), None)


def uploaded_by(database: Database, name: str) -> list[str]:
    """List the keys of the pictures that an account has uploaded."""
    query = PictureTable.select(PictureTable.key).where(PictureTable.uploader == name)
    return [key for (key,) in fetch_rows(database, query.order_by(PictureTable.id))]


def delete_unused(transactions: Transactions, logos: Iterable[str | None] = ()) -> int:
    """Delete pictures that no profile, reply or stored setting uses.

    ``logos`` lists the logo URLs from nodes.yaml; those pictures are retained too.
    """
    database, urls = transactions.database, " ".join(filter(None, logos))
    in_profile = (UserTable.name == PictureTable.uploader) & (UserTable.picture == PictureTable.key)
    is_old = PictureTable.created_at < believed_date.read_expiry_time_ms(transactions) - GRACE_MS
    query = PictureTable.select(PictureTable.key).left_outer_join(UserTable, on=in_profile)
    query = query.where(UserTable.id.is_null(), is_old)
    unused = [key for (key,) in fetch_rows(transactions.reader, query) if key not in urls]
    deleted = 0
    for key in _unreferenced(transactions.reader, unused):
        with paced(), transactions.serialized():
            if fetch_rows(database, query.where(PictureTable.key == key)):
                deleted += delete_except_logos(database, [key])
    return deleted


def delete_except_logos(database: Database, keys: Iterable[str]) -> int:
    """Delete pictures inside a transaction, unless a stored setting or a reply refers to them."""
    return sum(
        PictureTable.delete().where(PictureTable.key.in_(batch)).execute(database)
        for batch in batched(_unreferenced(database, keys))
    )


def _unreferenced(database: Database, keys: Iterable[str]) -> list[str]:
    rows = fetch_rows(database, ShopSettingTable.select(ShopSettingTable.value))
    settings = " ".join(value for (value,) in rows)
    keys = [key for key in keys if key not in settings]
    in_replies = _in_replies(database) if keys else set()
    return [key for key in keys if key not in in_replies]


def _in_replies(database: Database) -> set[str]:
    column = ReplyTranslationTable.texts
    query = ReplyTranslationTable.select(column).where(column.contains(PICTURE_PATH))
    return keys_in(texts for (texts,) in fetch_rows(database, query))
