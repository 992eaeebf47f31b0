"""The limits on the files of one letter."""

from __future__ import annotations

from collections.abc import Sequence

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.email.answers.channel import MAX_FILE_BYTES
from zmqchat.features.email.reading.limits import MAX_PARTS
from zmqchat.protocol.client_events import File
from zmqchat.store.outbound.event_queue import BATCH_EVENTS

MAX_FILES = MAX_PARTS  # so that a forward can take all files of any received mail


def get_max_files(texts: int, *, is_upgraded: bool) -> int:
    """Return how many files fit beside this number of text messages."""
    # Upgrade from 0.5: its nodes put at most one batch of messages into a mail.
    return MAX_FILES if is_upgraded else max(BATCH_EVENTS - texts, 0)


def check(parts: Sequence[str | File], *, is_upgraded: bool) -> None:
    """Raise `Refused` unless these texts and files can leave as one mail."""
    if not parts:
        raise Refused(ErrorCode.EMPTY_MESSAGE)
    sizes = [one.bytes for one in parts if isinstance(one, File)]
    texts = len(parts) - len(sizes)
    if not is_upgraded and texts > BATCH_EVENTS:  # Upgrade from 0.5: as above
        raise InvalidField("forwardedText", "expected a shorter text until all nodes are upgraded")
    max_files = get_max_files(texts, is_upgraded=is_upgraded)
    if len(sizes) > max_files:
        raise InvalidField("files", f"expected at most {max_files}", reason="too_many_files")
    if sum(sizes) > MAX_FILE_BYTES:
        problem = f"{sum(sizes)} bytes together; the limit is {MAX_FILE_BYTES}"
        raise Refused(ErrorCode.FILE_TOO_LARGE, problem)
