"""Reads a mailbox's Sent folders, and copies the desk's replies to one of them.

Reading a reply there cancels its copy, and copies are only added after reading to the end. So one
that the provider has filed, or a node just before its crash, is not added again.
"""

import asyncio
import hashlib
import re
import time
from collections.abc import Sequence

from msgspec.structs import replace

from zmqchat.features.email.answers import sent_copies
from zmqchat.features.email.intake.staff_mail import find_own_key
from zmqchat.features.email.mailboxes.connection import ImapConnection
from zmqchat.features.email.mailboxes.position import (
    DAY_MS,
    ListedMail,
    ReadPosition,
    decode_position,
)
from zmqchat.features.email.mailboxes.problems import MailboxError, MailboxProblem
from zmqchat.features.email.mailboxes.reader import PAUSE_S, MailboxReader
from zmqchat.features.email.mailboxes.unread import find_unread
from zmqchat.protocol import team_mail
from zmqchat.store.channels import receipts
from zmqchat.store.db.health import clean_cause
from zmqchat.store.db.health_causes import (
    CauseCode,
)
from zmqchat.store.jobs.leases import Lease
from zmqchat.web.rest.services import Services

POSITION_PREFIX = "sent-"
FILING_DELAY_MS = 30_000  # lets a provider file its own copy first
REFUSED_RETRY_S = 900.0  # providers limit the daily upload
MAX_FOLDERS = 10
RELIST_S = 60.0  # a mail program may create its own Sent folder at any time

_STANDARD_NAME = re.compile(r"(?:inbox[./])?sent", re.IGNORECASE)
_USUAL_NAME = re.compile(
    r"(?:inbox[./])?(?:sent(?:[ -](?:items|messages|mail))?|gesendet(?:e (?:elemente|objekte))?"
    r"|(?:éléments |messages )?envoyés|(?:elementos |itens )?enviad[oa]s|posta inviata|inviat[ai]"
    r"|verzonden(?: items)?|(?:elementy )?wysłane|отправленные"
    r"|已发送(?:邮件)?|送信済み(?:アイテム)?)",
    re.IGNORECASE,
)


def choose_folders(folders: Sequence[tuple[str, set[bytes]]]) -> list[str]:
    """Return the folders that are marked as Sent (RFC 6154), and then those with a usual name."""
    usable = sorted((name, flags) for name, flags in folders if rb"\noselect" not in flags)
    marked = [name for name, flags in usable if rb"\sent" in flags]
    named = [name for name, _ in usable if _USUAL_NAME.fullmatch(name) and name not in marked]
    if not (marked or named):
        raise MailboxError(MailboxProblem.NO_SENT_FOLDER, "not found; create a folder named Sent")
    return (marked + named)[:MAX_FOLDERS]


def choose_folder_for_copies(folders: Sequence[tuple[str, set[bytes]]]) -> str:
    """Prefer the marked folders, and among several the one with the standard name."""
    names = choose_folders(folders)
    flags = dict(folders)
    names = [name for name in names if rb"\sent" in flags[name]] or names
    return next((name for name in names if _STANDARD_NAME.fullmatch(name)), names[0])


class _AnswerReader(MailboxReader):
    """Takes the answers from one Sent folder."""

    _is_sent_folder = True

    def __init__(
        self, services: Services, inbox: MailboxReader, start_ms: int, lease: Lease
    ) -> None:
        super().__init__(services, inbox.mailbox, start_ms, lease)
        self._name = f"the Sent folder of {self._name}"
        self._inbox = inbox
        self._listed_at: float | None = None  # monotonic time; all mail of this check is older

    async def _check(self, imap: ImapConnection, known: ReadPosition | None) -> None:
        self._listed_at = None
        await super()._check(imap, known)

    async def _receive(self, imap: ImapConnection, mail: ListedMail) -> None:
        self._listed_at = self._listed_at or time.monotonic()
        message_id, references = await imap.call(imap.session.read_thread_ids, mail.uid)
        if key := find_own_key(message_id, references):
            await sent_copies.delete(self._services.store, key)
        elif references and not team_mail.find_key(references):
            # The question may still be unread.
            while self._inbox.complete_at < self._listed_at:  # noqa: ASYNC110
                await asyncio.sleep(PAUSE_S)
            await super()._receive(imap, mail)


class _ExtraFolderReader(_AnswerReader):
    """Reads a Sent folder other than the first. It has a position, but no connection of its own."""

    def __init__(
        self, services: Services, inbox: MailboxReader, start_ms: int, lease: Lease, folder: str
    ) -> None:
        super().__init__(services, inbox, start_ms, lease)
        digest = hashlib.sha256(repr((self.mailbox.id, folder)).encode()).hexdigest()
        self._channel = POSITION_PREFIX + digest[:24]
        self._folder = folder
        self.known: ReadPosition | None = None  # None stands for the stored position
        self.problem = ""

    async def read(self, imap: ImapConnection) -> None:
        try:
            self.known = self.known or await self._find_position(imap)
            await self._check(imap, self.known)
        except MailboxError as error:
            if error.problem is not MailboxProblem.NO_FOLDER:
                raise
            self._report(str(error), "", is_connected=True)  # the other folders are still read
        else:
            self.known = self._position
            self._report_progress()

    async def _find_position(self, imap: ImapConnection) -> ReadPosition | None:
        """Of a folder that is found later than the first, only the last day is read.

        Older answers would be added below newer messages, and reach webhooks as new ones.
        """
        store = self._services.store
        if stored := await store.read(receipts.read_position, self._channel):
            return decode_position(stored)
        if not await store.read(receipts.read_position, POSITION_PREFIX + self.mailbox.id):
            return None
        now_ms = self._services.clock.now_ms()
        source = replace(self.mailbox, folder=self._folder)
        position, _ = await find_unread(imap, source, None, self._start_ms, now_ms)
        position = replace(position, cutoff_ms=max(position.cutoff_ms, now_ms - DAY_MS))
        await self._store_position(position)
        return position

    def _report(self, cause: str, code: str, *, is_connected: bool | None) -> None:  # noqa: ARG002
        self.problem = cause and clean_cause(f"{self._folder}: {cause}")


class SentFolderReader(_AnswerReader):
    """Runs beside the reader of the inbox, under the same lease but on a separate connection.

    Its own folder and position are those of the first Sent folder.
    """

    def __init__(
        self, services: Services, inbox: MailboxReader, start_ms: int, lease: Lease
    ) -> None:
        super().__init__(services, inbox, start_ms, lease)
        self._channel = POSITION_PREFIX + self.mailbox.id
        self._extras: dict[str, _ExtraFolderReader] = {}
        self._folder_for_copies = ""
        self._relist_at = 0.0  # monotonic time
        self._retry_at: dict[sent_copies.SentCopy, float] = {}  # of those that were refused
        self.wake = inbox.wake

    async def _run(self) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(self._inbox._run())  # noqa: SLF001 - of the base class
            await super()._run()

    async def _open(self, imap: ImapConnection) -> None:
        await self._find_folders(imap)
        for extra in self._extras.values():
            extra.known = None  # a mail may have been postponed, or read by another node

    async def _find_folders(self, imap: ImapConnection) -> None:
        folders = await imap.call(imap.session.list_folders)
        self._folder, *others = choose_folders(folders)
        self._folder_for_copies = choose_folder_for_copies(folders)
        self._extras = {name: self._extras.get(name) or self._make_extra(name) for name in others}
        self._relist_at = time.monotonic() + RELIST_S

    def _make_extra(self, folder: str) -> _ExtraFolderReader:
        return _ExtraFolderReader(self._services, self._inbox, self._start_ms, self._lease, folder)

    async def _check(self, imap: ImapConnection, known: ReadPosition | None) -> None:
        store, now_ms = self._services.store, self._services.clock.now_ms()
        due = await store.read(sent_copies.list_due, self.mailbox.id, now_ms, FILING_DELAY_MS)
        if time.monotonic() >= self._relist_at:
            await self._find_folders(imap)
        for extra in self._extras.values():
            await extra.read(imap)
        await super()._check(imap, known)  # last, since IDLE needs an open folder
        self._retry_at = {one: at for one, at in self._retry_at.items() if one in due}
        for copy in due:
            if time.monotonic() >= self._retry_at.get(copy, 0):
                await self._file(imap, copy)
        if not self._retry_at:
            self.sent_problem = ""

    async def _file(self, imap: ImapConnection, copy: sent_copies.SentCopy) -> None:
        async with sent_copies.read(self._services.store, copy) as raw:
            if raw is None or not self._lease.is_held:
                return
            refusal = await imap.call(imap.session.append, self._folder_for_copies, raw)
            del raw
        if refusal:
            self.sent_problem, self._retry_at[copy] = refusal, time.monotonic() + REFUSED_RETRY_S
        else:
            await sent_copies.delete(self._services.store, copy.reply_key)

    def _report(self, cause: str, code: str, *, is_connected: bool | None) -> None:  # noqa: ARG002
        """All folders share one health record, which the reader of the inbox writes."""
        cause = cause or "; ".join(one.problem for one in self._extras.values() if one.problem)
        # While the inbox is read, the password is not at fault.
        self._inbox.sent_code = "" if code == CauseCode.SIGN_IN_REFUSED else code
        self._inbox.sent_problem = (
            cause and f"new e-mail arrives, but the Sent folder fails: {cause}"
        )
