"""Reads a mailbox's Sent folder, and copies the desk's replies to it.

Reading a reply there cancels its copy, and copies are only added after reading to the end. So one
that the provider has filed, or a node just before its crash, is not added again.
"""

from __future__ import annotations

import asyncio
import re
import time
from collections.abc import Sequence

from zmqchat.features.email.answers import sent_copies
from zmqchat.features.email.intake.staff_mail import find_own_key
from zmqchat.features.email.mailboxes.connection import ImapConnection
from zmqchat.features.email.mailboxes.position import ListedMail, ReadPosition
from zmqchat.features.email.mailboxes.problems import MailboxError, MailboxProblem
from zmqchat.features.email.mailboxes.reader import PAUSE_S, MailboxReader
from zmqchat.store.db.health_causes import (
    CauseCode,
)
from zmqchat.store.jobs.leases import Lease
from zmqchat.web.rest.services import Services

POSITION_PREFIX = "sent-"
FILING_DELAY_MS = 30_000  # lets a provider file its own copy first
REFUSED_RETRY_S = 900.0  # providers limit the daily upload

_USUAL_NAME = re.compile(
    r"(?:inbox[./])?(?:sent(?:[ -](?:items|messages|mail))?|gesendet(?:e (?:elemente|objekte))?"
    r"|(?:éléments |messages )?envoyés|(?:elementos |itens )?enviad[oa]s|posta inviata|inviat[ai]"
    r"|verzonden(?: items)?|(?:elementy )?wysłane|отправленные"
    r"|已发送(?:邮件)?|送信済み(?:アイテム)?)",
    re.IGNORECASE,
)


def choose_folder(folders: Sequence[tuple[str, set[bytes]]]) -> str:
    """Return the folder that is marked as Sent (RFC 6154), or else one with a usual name."""
    usable = sorted((name, flags) for name, flags in folders if rb"\noselect" not in flags)
    marked = [name for name, flags in usable if rb"\sent" in flags]
    if found := marked or [name for name, _ in usable if _USUAL_NAME.fullmatch(name)]:
        return found[0]
    raise MailboxError(MailboxProblem.NO_FOLDER, "not found; create a folder named Sent")


class SentFolderReader(MailboxReader):
    """Runs beside the reader of the inbox, under the same lease but on a separate connection."""

    _is_sent_folder = True

    def __init__(
        self, services: Services, inbox: MailboxReader, start_ms: int, lease: Lease
    ) -> None:
        super().__init__(services, inbox.mailbox, start_ms, lease)
        self._channel = POSITION_PREFIX + self.mailbox.id
        self._name = f"the Sent folder of {self._name}"
        self._inbox = inbox
        self._listed_at: float | None = None  # monotonic time; all mail of this check is older
        self._retry_at: dict[sent_copies.SentCopy, float] = {}  # of those that were refused
        self.wake = inbox.wake

    async def _run(self) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(self._inbox._run())  # noqa: SLF001 - of the base class
            await super()._run()

    async def _open(self, imap: ImapConnection) -> None:
        self._folder = choose_folder(await imap.call(imap.session.list_folders))

    async def _check(self, imap: ImapConnection, known: ReadPosition | None) -> None:
        store, before_ms = self._services.store, self._services.clock.now_ms() - FILING_DELAY_MS
        due = await store.read(sent_copies.list_due, self.mailbox.id, before_ms)
        self._listed_at = None
        await super()._check(imap, known)
        self._retry_at = {one: at for one, at in self._retry_at.items() if one in due}
        for copy in due:
            if time.monotonic() >= self._retry_at.get(copy, 0):
                await self._file(imap, copy)
        if not self._retry_at:
            self.sent_problem = ""

    async def _file(self, imap: ImapConnection, copy: sent_copies.SentCopy) -> None:
        raw = await self._services.store.read(sent_copies.read, copy)
        if raw is None or not self._lease.is_held:
            return
        if refusal := await imap.call(imap.session.append, self._folder, raw):
            self.sent_problem, self._retry_at[copy] = refusal, time.monotonic() + REFUSED_RETRY_S
        else:
            await sent_copies.delete(self._services.store, copy.reply_key)

    async def _receive(self, imap: ImapConnection, mail: ListedMail) -> None:
        self._listed_at = self._listed_at or time.monotonic()
        message_id, references = await imap.call(imap.session.read_thread_ids, mail.uid)
        if key := find_own_key(message_id, references):
            await sent_copies.delete(self._services.store, key)
        elif references:
            # The question may still be unread.
            while self._inbox.complete_at < self._listed_at:  # noqa: ASYNC110
                await asyncio.sleep(PAUSE_S)
            await super()._receive(imap, mail)

    def _report(self, cause: str, code: str, *, is_connected: bool | None) -> None:  # noqa: ARG002
        """Both folders share one health record, which the reader of the inbox writes."""
        # While the inbox is read, the password is not at fault.
        self._inbox.sent_code = "" if code == CauseCode.SIGN_IN_REFUSED else code
        self._inbox.sent_problem = (
            cause and f"new e-mail arrives, but the Sent folder fails: {cause}"
        )
