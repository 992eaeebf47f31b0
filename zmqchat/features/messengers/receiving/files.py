"""Turns a received file into an upload, or into a placeholder that says why it is missing."""

import mimetypes

from zmqchat.errors import Refused
from zmqchat.features.messengers.interface.updates import OutsideFile
from zmqchat.protocol.client_events import File
from zmqchat.protocol.file_types import FILE_TYPES, UNSPECIFIED_TYPES
from zmqchat.store.channels.incoming import describe_missing_file
from zmqchat.store.messages.files import count_recent_bytes
from zmqchat.web.rest.services import Services
from zmqchat.web.uploads.received_file import (
    QUOTA_USED,
    describe_refusal,
    get_sender_quota,
    store_received_file,
)

NOT_DOWNLOADED = "the file could not be downloaded"


def make_placeholder(file: OutsideFile, reason: str = NOT_DOWNLOADED) -> str:
    size = file.size if file.content is None else len(file.content)
    return describe_missing_file(file.name or file.content_type or "file", size, reason)


def _name(file: OutsideFile) -> str:
    """A recording has no name, and a file of an unknown type cannot be opened without one."""
    if file.name or file.content_type in (*FILE_TYPES, *UNSPECIFIED_TYPES):
        return file.name
    return "file" + (mimetypes.guess_extension(file.content_type) or "")


async def upload(services: Services, customer: str, file: OutsideFile) -> File | str:
    if file.content is None:
        return make_placeholder(file)
    used = await services.store.read(count_recent_bytes, customer, services.clock.now_ms())
    if used >= get_sender_quota(services.config):
        services.limiter.rejection_counts["sender_bytes_per_week"] += 1
        return make_placeholder(file, QUOTA_USED)
    store, config = services.store, services.config
    try:
        return await store_received_file(
            store, config, customer, _name(file), file.content_type, file.content, is_mail=False
        )
    except Refused as refused:
        return make_placeholder(file, describe_refusal(refused))
