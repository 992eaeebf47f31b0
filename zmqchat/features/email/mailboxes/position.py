"""How far a folder has been read, and which of its mail is too old to be read.

A position is true whenever it is stored: it names its folder and numbering, and covers only mail
that has been handled. A node that was frozen can therefore store an old one. Mail is then read
again, and recognised by its key.
"""

import hashlib
import math
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.config import MailboxConfig

DAY_MS = 24 * 3600 * 1000
REREAD_MS = 7 * DAY_MS  # a mail that is moved here, such as from Spam, retains its time
REFILL_MS = 3 * DAY_MS  # old mail may still be copied into a folder that was created again
MAX_POSTPONED = 50


class FolderState(NamedTuple):
    """What a server reports when a folder is opened."""

    validity: int
    next_uid: int | None  # 163 reports none
    mail_count: int


class ListedMail(NamedTuple):
    """A mail in a folder, with its times in milliseconds as far as they are known."""

    uid: int
    at_ms: int | None = None  # INTERNALDATE, which copying a mailbox can reset
    received_ms: int | None = None  # of the top Received header
    written_ms: int | None = None  # of the Date header
    id_hash: int | None = None  # of the Message-ID


class ReadPosition(msgspec.Struct, frozen=True, kw_only=True):
    """All mail up to ``uid`` is received, old, postponed or skipped. It is stored as JSON."""

    source: str  # see `hash_source`
    validity: int
    start_ms: int  # mail is wanted from this time on
    cutoff_ms: int  # earlier mail is old: unwanted, or received under another numbering
    existing_uid: int  # the newest mail when this numbering was first seen
    renumbered_ms: int | None = None
    uid: int = 0
    arrived_ms: int | None = None  # of mail ``uid``, to notice if another one gets its number
    id_hash: int | None = None  # likewise
    complete_ms: int = 0  # nothing was unread at this time
    postponed: tuple[int, ...] = ()  # mails that failed, and are tried again
    skipped: int = 0  # mails far beyond their sender's quota, since the last day without one
    skipped_ms: int = 0  # of the last one

    def encode(self) -> str:
        return msgspec.json.encode(self).decode()

    def after(self, mail: ListedMail) -> ReadPosition:
        if mail.uid in self.postponed:
            return replace(self, postponed=tuple(uid for uid in self.postponed if uid != mail.uid))
        return replace(self, uid=mail.uid, arrived_ms=mail.at_ms, id_hash=mail.id_hash)

    def postpone(self, uid: int) -> ReadPosition:
        """Put a mail at the end of those that are tried again."""
        position = self.after(ListedMail(uid))
        return replace(position, postponed=(*position.postponed, uid))

    def with_skip(self, now_ms: int) -> ReadPosition:
        return replace(self, skipped=self.count_skipped(now_ms) + 1, skipped_ms=now_ms)

    def count_skipped(self, now_ms: int) -> int:
        return self.skipped if now_ms < self.skipped_ms + DAY_MS else 0

    def is_old(self, mail: ListedMail, now_ms: int) -> bool:
        """Whether to leave a mail alone. One of unknown age is read."""
        times = [mail.at_ms]
        if self.renumbered_ms is not None:
            # The sender's clock may be wrong.
            times.append(mail.received_ms or (mail.written_ms and mail.written_ms + DAY_MS))
        earliest_ms = min(filter(None, times), default=math.inf)
        if mail.uid <= self.existing_uid:
            return earliest_ms < self.cutoff_ms
        may_be_refilled = self.renumbered_ms is not None and now_ms < self.renumbered_ms + REFILL_MS
        return may_be_refilled and earliest_ms < self.start_ms

    def is_renumbered(self, folder: FolderState, last: ListedMail | None) -> bool:
        """Whether the UIDs have changed; some servers do not announce that.

        ``last`` is mail ``uid``, or the folder's newest mail if that has a lower UID.
        """
        if folder.validity != self.validity:
            return True
        later_by_ms = last.at_ms - self.arrived_ms if last and last.at_ms and self.arrived_ms else 0
        if last is not None and last.uid == self.uid:
            return later_by_ms != 0 or last.id_hash != self.id_hash
        return folder.next_uid <= self.uid if folder.next_uid else later_by_ms > 0


def decode_position(text: str | None) -> ReadPosition | None:
    return None if text is None else msgspec.json.decode(text, type=ReadPosition)


def hash_source(mailbox: MailboxConfig) -> str:
    """Identify a folder. Different folders can have the same UIDVALIDITY."""
    source = [mailbox.imap_server, mailbox.login, mailbox.folder]
    return hashlib.sha256(msgspec.json.encode(source)).hexdigest()[:16]
