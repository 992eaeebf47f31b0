"""Stores a file that a channel has received, with the checks of an upload."""

from __future__ import annotations

import asyncio

from zmqchat.config import Config
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import File
from zmqchat.protocol.file_types import safe_file_name
from zmqchat.store.database import Store
from zmqchat.store.messages import files
from zmqchat.web.uploads.incoming_file import IncomingFile, too_large_error

_STEP_BYTES = 64 * 1024  # filtered per event-loop iteration, as in an upload


async def store_received_file(
    store: Store, config: Config, customer: str, name: str, mime: str, content: bytes
) -> File:
    """Return the customer's unsent file, or raise `Refused`."""
    max_bytes = config.limits.file_bytes
    if len(content) > max_bytes:
        raise too_large_error(len(content), max_bytes)
    incoming = IncomingFile(mime, name, config.files.types, max_bytes)
    chunks: list[bytes] = []
    for start in range(0, len(content), _STEP_BYTES):
        chunks += incoming.feed(content[start : start + _STEP_BYTES])
        await asyncio.sleep(0)
    chunks += incoming.finish()
    if (file_type := incoming.file_type) is None or not chunks:
        raise Refused(ErrorCode.FILE_TYPE, "the file contains only metadata")
    upload = await store.write(files.begin_upload, customer, customer)
    name = safe_file_name(store.mask(name), file_type)
    file = File(upload.id, name, file_type.mime, incoming.output_bytes)
    try:
        for number, chunk in enumerate(chunks):
            await store.add_chunk(upload, number, chunk)
        await store.write(files.finish_upload, upload, file)
    except Refused:
        await store.abort_upload(upload)
        raise
    return file
