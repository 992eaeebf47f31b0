"""Uploads files, and attaches them to messages."""

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import File
from zmqchat.store.database import Store
from zmqchat.store.db.records import Draft, Outcome
from zmqchat.store.messages import files

HOUR_MS = 3600 * 1000
CHUNK = bytes(range(256)) * 1024  # the maximum chunk size


async def upload(
    store: Store, conversation: str, uploader: str | None = None, chunks: int = 1
) -> File:
    """Upload a picture."""
    begun = await store.write(files.begin_upload, conversation, uploader or conversation)
    for number in range(chunks):
        await store.add_chunk(begun, number, CHUNK)
    file = File(begun.id, "图.png", "image/png", chunks * len(CHUNK))
    await store.write(files.finish_upload, begun, file)
    return file


def with_file(message: Draft, file: File | str) -> Draft:
    """The same message with a file."""
    return msgspec.structs.replace(message, file=file if isinstance(file, str) else file.id)


def code_of(outcome: Outcome) -> ErrorCode | None:
    """Return the error code if the message was refused."""
    return outcome.code if isinstance(outcome, Refused) else None
