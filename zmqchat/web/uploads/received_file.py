"""Stores a file that a channel has received, with the checks of an upload."""

import asyncio
import itertools
import sys
from collections.abc import AsyncIterator

from zmqchat.config import Config
from zmqchat.config.sections.limits import DEFAULT_CONVERSATION_BYTES, get_mail_file_limit
from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.protocol.client_events import File
from zmqchat.protocol.file_types import ProgramRefused, safe_file_name, without_generic_type
from zmqchat.store.database import Store
from zmqchat.store.db.records import Upload
from zmqchat.store.messages import files
from zmqchat.web.uploads.incoming_file import IncomingFile, too_large_error

QUOTA_USED = "not stored, the sender has sent too much this week"
_STEP_BYTES = 64 * 1024  # filtered per event-loop iteration, as in an upload


class DiskFullError(StoreUnavailable):
    """Input of ``size`` bytes must wait, or be refused so that its sender retries."""

    def __init__(self, size: int) -> None:
        super().__init__("the disk is nearly full; e-mail and files wait until there is room")
        self.size = size


async def require_room(store: Store, size: int) -> None:
    """Call this once for all parts of an input, so that the reserve never stops it halfway."""
    if not await store.read(store.file_limits.has_disk_space, size):
        raise DiskFullError(size)


def get_sender_quota(config: Config) -> int:
    # The quota also counts originals with refused files, so a low file limit must not lower it.
    chosen = config.limits.file_bytes_per_conversation or 0
    return config.limits.sender_bytes_per_week or 2 * max(chosen, DEFAULT_CONVERSATION_BYTES)


def describe_refusal(refused: Refused) -> str:
    return refused.text if isinstance(refused, ProgramRefused) else refused.code.text


async def store_received_file(
    store: Store,
    config: Config,
    customer: str,
    name: str,
    mime: str,
    content: bytes,
    *,
    is_mail: bool = True,
) -> File:
    """Return the customer's unsent file, after `require_room`. `Refused` is final."""
    max_bytes = get_mail_file_limit(config.limits) if is_mail else config.limits.file_bytes
    if len(content) > max_bytes:
        raise too_large_error(len(content), max_bytes)
    allowed = config.files.with_other_types()
    incoming = IncomingFile(without_generic_type(mime), name, allowed, max_bytes)
    limit = store.file_limits.per_conversation or sys.maxsize
    limits = files.FileLimits(limit, 0, lambda _: None)
    upload: Upload | None = None
    numbers = itertools.count()
    try:
        async for chunk in _filter(incoming, content):
            upload = upload or await store.write(files.begin_upload, customer, customer)
            await store.write_chunk(files.add_chunk, upload, next(numbers), chunk, limits)
        if (file_type := incoming.file_type) is None or upload is None:
            raise Refused(ErrorCode.FILE_TYPE, "the file contains only metadata")  # noqa: TRY301
        name = safe_file_name(store.mask(name), file_type)
        file = File(upload.id, name, file_type.mime, incoming.output_bytes)
        await store.write(files.finish_upload, upload, file)
    except Refused:
        if upload is not None:
            await store.abort_upload(upload)
        raise
    return file


async def _filter(incoming: IncomingFile, content: bytes) -> AsyncIterator[bytes]:
    for start in range(0, len(content), _STEP_BYTES):
        for chunk in incoming.feed(content[start : start + _STEP_BYTES]):
            yield chunk
        await asyncio.sleep(0)
    for chunk in incoming.finish():
        yield chunk
