"""Copies a mail's files in small transactions, before their conversation exists.

Until then they are unsent uploads of the old conversation's customer, which expire.
"""

import secrets
from collections.abc import Sequence

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused, UnreadableFile
from zmqchat.protocol.client_events import File
from zmqchat.store.channels.incoming import describe_missing_file
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import files
from zmqchat.store.models import FileTable


async def prepare(store: Store, source: str, parts: Sequence[str | File]) -> list[str | File]:
    """Return the parts, with a copy for each file."""
    prepared: list[str | File] = []
    try:
        for one in parts:
            copy = one if isinstance(one, str) else await _copy(store, source, one)
            prepared.append(copy)
    except UnreadableFile:  # each further attempt would leave more copies
        keys = [one.id for one in prepared if isinstance(one, File)]
        await store.write(files.delete_unused, source, keys)
        raise
    return prepared


async def _copy(store: Store, source: str, file: File) -> str | File:
    if (stored := await store.read(files.find, source, file.id)) is None:
        return describe_missing_file(file.name, file.bytes, "deleted")
    upload = await store.write(files.begin_upload, secrets.token_hex(16), source)
    copy, number, size = replace(file, id=upload.id), 0, 0
    try:
        async for chunk in store.open_files().read_chunks(stored):
            await store.add_chunk(upload, number, chunk)
            number, size = number + 1, size + len(chunk)
        if size == file.bytes:
            await store.write(files.finish_upload, upload, copy)
            return copy
    except Refused:
        await store.abort_upload(upload)
        raise
    await store.abort_upload(upload)
    raise Refused(ErrorCode.BUSY, "a file of this e-mail has just been deleted")


def assign(database: Database, parts: Sequence[str | File], customer: str) -> None:
    """Give the copies to a customer, in the transaction that sends them."""
    keys = [one.id for one in parts if isinstance(one, File)]
    update = FileTable.update(conversation=customer, uploader=customer)
    update.where(FileTable.key.in_(keys)).execute(database)
