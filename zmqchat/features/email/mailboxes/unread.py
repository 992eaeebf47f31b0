"""Finds the mail that follows a position, also if the position no longer fits the folder."""

import logging
from collections.abc import Sequence

from msgspec.structs import replace

from zmqchat.config import MailboxConfig
from zmqchat.features.email.mailboxes.connection import ImapConnection
from zmqchat.features.email.mailboxes.position import (
    REREAD_MS,
    FolderState,
    ReadPosition,
    hash_source,
)

log = logging.getLogger(__name__)

BATCH_SIZE = 200
PROMPT_MS = 60_000  # a first connection within this time finds all new mail at the folder's end
CLOCK_MARGIN_MS = 5 * 60_000  # a later one depends on the server's clock, which may be slow


async def find_unread(
    imap: ImapConnection,
    mailbox: MailboxConfig,
    stored: ReadPosition | None,
    start_ms: int,
    now_ms: int,
) -> tuple[ReadPosition, list[int]]:
    """Return the position to continue from, and the UIDs after it. Some may be of old mail."""
    folder = await imap.call(imap.session.examine, mailbox.folder)
    source = hash_source(mailbox)
    cutoff_ms, renumbered_ms = start_ms, None if stored is None else now_ms
    if stored is not None and stored.source == source:
        uids = await _list_after(imap, folder, stored)
        wants_older = start_ms < stored.start_ms
        if uids is None:
            log.info("mailbox %s was renumbered, reading its recent mail again", mailbox.id)
            cutoff_ms = start_ms if wants_older else max(start_ms, stored.complete_ms - REREAD_MS)
        elif wants_older:
            renumbered_ms = stored.renumbered_ms
        else:
            if start_ms > stored.start_ms:
                cutoff_ms = max(start_ms, stored.cutoff_ms)
                stored = replace(stored, start_ms=start_ms, cutoff_ms=cutoff_ms)
            if stored.uid and len(uids) >= folder.mail_count > 1:  # perhaps moved out and back in
                stored = replace(stored, renumbered_ms=now_ms)
            return stored, await _omit_old_days(imap, stored, uids)
    uids = await imap.call(imap.session.list_from, 1)
    position = ReadPosition(
        source=source,
        validity=folder.validity,
        start_ms=start_ms,
        cutoff_ms=cutoff_ms,
        existing_uid=max(uids, default=0),
        renumbered_ms=renumbered_ms,
    )
    if stored is None:
        if now_ms - start_ms < PROMPT_MS:
            return await _skip_to_end(imap, position, uids, now_ms)
        position = replace(position, cutoff_ms=start_ms - CLOCK_MARGIN_MS)
    return position, await _omit_old_days(imap, position, uids)


async def _list_after(
    imap: ImapConnection, folder: FolderState, position: ReadPosition
) -> list[int] | None:
    """Return the UIDs after a position, or None if the folder was renumbered."""
    uids = await imap.call(imap.session.list_from, position.uid)
    last = None
    if position.arrived_ms and (known := [uid for uid in uids if uid <= position.uid]):
        with_headers = position.id_hash is not None and known[-1] == position.uid
        (last,) = await imap.call(imap.session.describe, known[-1:], with_headers)
    if position.is_renumbered(folder, last):
        return None
    return [uid for uid in uids if uid > position.uid]


async def _omit_old_days(
    imap: ImapConnection, position: ReadPosition, uids: list[int]
) -> list[int]:
    """Let the server sort out old mail. The newest remains, so that the position passes it."""
    if len(uids) <= BATCH_SIZE or uids[0] >= position.existing_uid:
        return uids
    recent = await imap.call(imap.session.list_recent, position.cutoff_ms)
    return [uid for uid in uids if uid in recent or uid >= min(position.existing_uid, uids[-1])]


async def _skip_to_end(
    imap: ImapConnection, position: ReadPosition, uids: Sequence[int], now_ms: int
) -> tuple[ReadPosition, list[int]]:
    """Go back from the newest mail until a complete batch is old."""
    for end in range(len(uids), 0, -BATCH_SIZE):
        batch = await imap.call(imap.session.describe, uids[max(end - BATCH_SIZE, 0) : end])
        if all(position.is_old(mail, now_ms) for mail in batch):
            return position.after(batch[-1]), list(uids[end:])
    return position, list(uids)
