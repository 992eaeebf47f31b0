"""Reads one mailbox in order, and hands each mail to `Intake`."""

import asyncio
import contextlib
import logging
import time
from collections import Counter
from collections.abc import Sequence

from msgspec.structs import replace

from zmqchat import backoff
from zmqchat.config import MailboxConfig
from zmqchat.errors import StoreUnavailable
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.answers import imported
from zmqchat.features.email.intake.intake import Intake
from zmqchat.features.email.intake.quota import SenderFloodError
from zmqchat.features.email.mailboxes.connection import ImapConnection, get_credentials, sign_in
from zmqchat.features.email.mailboxes.position import (
    MAX_POSTPONED,
    ListedMail,
    ReadPosition,
    decode_position,
)
from zmqchat.features.email.mailboxes.problems import MailboxError, MailboxProblem
from zmqchat.features.email.mailboxes.unread import BATCH_SIZE, find_unread
from zmqchat.store.channels import receipts
from zmqchat.store.db.health import ServiceKind, clean_cause
from zmqchat.store.db.health_causes import (
    CauseCode,
    CodedCause,
)
from zmqchat.store.jobs.leased_readers import LeasedReader
from zmqchat.store.jobs.leases import Lease
from zmqchat.store.messages.spooled_bytes import SpooledBytes, get_temporary_folder
from zmqchat.web.rest.services import Services
from zmqchat.web.uploads.received_file import DiskFullError

log = logging.getLogger(__name__)

IDLE_S = 30.0  # the folder is then checked anyway, since a notification can be lost
SENT_IDLE_S = 10.0  # with a Sent folder, whose answers wait for a check of the inbox
POLL_S = 5.0  # for servers without IDLE
PAUSE_S = 0.1  # at least, between two checks
RETRY_S = 0.5  # doubles with each failure
MAX_RETRY_S = 15.0
MAX_SIGN_IN_RETRY_S = 300.0  # providers lock accounts after many wrong passwords
MAX_ATTEMPTS = 3  # a mail is then postponed, so that later ones are read
MAX_STORE_ATTEMPTS = 10  # likewise for failures of the node, which are seldom due to the mail
POSTPONE_S = 300.0


class MailboxReader(LeasedReader):
    """Reads the mail that has arrived since ``start_ms``, until it is cancelled."""

    _position: ReadPosition  # set by each check
    _is_sent_folder = False

    def __init__(
        self,
        services: Services,
        mailbox: MailboxConfig,
        start_ms: int,
        lease: Lease,
        connected_ms: int = 0,
    ) -> None:
        super().__init__(lease)
        self.mailbox = mailbox
        self.complete_at = 0.0  # monotonic time at which the last complete check began
        self.sent_problem = ""
        self.sent_code = ""  # the `CauseCode` of that problem
        self._channel, self._folder = mailbox.channel, mailbox.folder
        self._name = f"mailbox {mailbox.id}"
        self._services = services
        self._start_ms = start_ms
        self._connected_ms = max(start_ms, connected_ms)
        self._failures = 0  # since the last progress
        self._failed_uids: Sequence[int] = ()  # of the last request that failed
        self._attempts = Counter[int]()  # of that request, by the limit that applies
        self._retry_postponed_at = 0.0  # monotonic time
        self._has_claimed = False  # the customers who were imported for this mailbox

    async def _run(self) -> None:
        while True:
            self.wake.clear()
            try:
                await self._read_while_connected()
            except Exception as error:  # noqa: BLE001 - reported; reading must never end
                self._failures += 1
                self._report_failure(error)
                await self._back_off(error)
            await asyncio.sleep(PAUSE_S)

    async def _back_off(self, error: Exception) -> None:
        longest_s = MAX_SIGN_IN_RETRY_S if _is_refused(error) else MAX_RETRY_S
        await self._wait(backoff.exponential(self._failures - 1, RETRY_S, longest_s))
        if isinstance(error, DiskFullError):
            await self._wait_for_room(error)

    async def _wait_for_room(self, error: DiskFullError) -> None:
        """Do not fetch the mail again and again: providers limit the daily download."""
        store = self._services.store
        with contextlib.suppress(StoreUnavailable):
            while not await store.read(store.file_limits.has_disk_space, error.size):
                self._failures += 1
                self._report_failure(error)
                await asyncio.sleep(POLL_S)

    async def _read_while_connected(self) -> None:
        """Return when there is a new access token."""
        accounts, mailbox = self._services.component(MailAccounts), self.mailbox
        credentials = await get_credentials(accounts, mailbox)
        async with sign_in(accounts, mailbox, credentials) as imap:
            await self._open(imap)
            stored = await self._services.store.read(receipts.read_position, self._channel)
            position = decode_position(stored)
            while credentials == await get_credentials(accounts, mailbox):
                await self._check(imap, position)
                self._report_progress()
                position = self._position
                await asyncio.sleep(PAUSE_S if imap.session.can_idle else POLL_S)
                if imap.session.can_idle:
                    await imap.call(
                        imap.session.idle, SENT_IDLE_S if mailbox.sent_folder else IDLE_S
                    )

    async def _open(self, imap: ImapConnection) -> None:  # noqa: ARG002
        if not self._has_claimed:
            await imported.claim_all(self._services.store, self.mailbox)
            self._has_claimed = True

    async def _check(self, imap: ImapConnection, known: ReadPosition | None) -> None:
        now_ms, started_at = self._services.clock.now_ms(), time.monotonic()
        source = replace(self.mailbox, folder=self._folder)
        self._position, uids = await find_unread(imap, source, known, self._start_ms, now_ms)
        if self._position != known:
            await self._store_position(self._position)
        for start in range(0, len(uids), BATCH_SIZE):
            await self._read_batch(imap, uids[start : start + BATCH_SIZE])
        if time.monotonic() >= self._retry_postponed_at:
            self._retry_postponed_at = time.monotonic() + POSTPONE_S
            for uid in self._position.postponed:
                await self._read_batch(imap, [uid])
        if not self._position.postponed:
            self._position = replace(self._position, complete_ms=now_ms)
        self.complete_at = started_at

    async def _read_batch(self, imap: ImapConnection, uids: Sequence[int]) -> None:
        if len(uids) > 1 and uids[0] in self._failed_uids:
            for uid in uids:  # finds the mail that causes the failure
                await self._read_batch(imap, [uid])
            return
        now_ms, current = self._services.clock.now_ms(), uids
        was_renumbered = self._position.renumbered_ms is not None
        with_headers = was_renumbered or uids[-1] >= self._position.existing_uid
        try:
            for mail in await imap.call(imap.session.describe, uids, with_headers):
                current = [mail.uid]
                if not self._position.is_old(mail, now_ms):
                    await self._receive(imap, mail)
                self._position = self._position.after(mail)
        except DiskFullError:
            raise  # postponing the mail would let later ones overtake it
        except Exception as error:
            is_ours = _is_expected(error) and not isinstance(error, MailboxError)
            await self._count_attempt(current, MAX_STORE_ATTEMPTS if is_ours else MAX_ATTEMPTS)
            raise
        await self._store_position(self._position)
        self._report_progress()

    async def _receive(self, imap: ImapConnection, mail: ListedMail) -> None:
        folder = get_temporary_folder(self._services.config.database)
        with contextlib.closing(SpooledBytes(folder)) as raw:
            if (size := await imap.call(imap.session.download, mail.uid, raw)) is not None:
                await self._store(mail, raw, size)
                self._report_progress()

    async def _store(self, mail: ListedMail, raw: SpooledBytes, size: int) -> None:
        position = self._position.after(mail).encode()
        intake = self._services.component(Intake)
        try:
            if self._is_sent_folder:
                await intake.receive_sent(self.mailbox, raw, size)
            else:
                received_ms = self._get_received_time(mail)
                await intake.receive(
                    self.mailbox, raw, size=size, position=position, received_ms=received_ms
                )
        except SenderFloodError:  # waiting would stop the mail of all other senders
            text = "left UID %d in %s: its sender has sent too much this week"
            log.warning(text, mail.uid, self._name)
            self._position = self._position.with_skip(self._services.clock.now_ms())

    def _get_received_time(self, mail: ListedMail) -> int | None:
        """Mail that the folder already had when it was connected counts from then."""
        if mail.at_ms is None:
            return None
        was_there = mail.uid <= self._position.existing_uid
        return max(mail.at_ms, self._connected_ms if was_there else self._start_ms)

    async def _count_attempt(self, uids: Sequence[int], limit: int) -> None:
        """Postpone a mail that fails repeatedly. If too many do, reading waits for them."""
        if uids != self._failed_uids:
            self._attempts.clear()
        self._attempts[limit] += 1
        self._failed_uids = uids
        uid, postponed = uids[0], self._position.postponed
        is_stuck = len(uids) == 1 and self._attempts[limit] >= limit
        if uid in postponed or (is_stuck and len(postponed) < MAX_POSTPONED):
            log.warning("cannot read UID %d of %s, will retry later", uid, self._name)
            self._retry_postponed_at = time.monotonic() + POSTPONE_S
            await self._store_position(self._position.postpone(uid))

    async def _store_position(self, position: ReadPosition) -> None:
        await self._services.store.write(receipts.store_position, self._channel, position.encode())

    def _report_progress(self) -> None:
        if self._failures > 1:
            log.info("can read %s again", self._name)
        self._failures = 0
        problems = [self.sent_problem] if self.sent_problem else []
        if skipped := self._position.count_skipped(self._services.clock.now_ms()):
            problems.append(
                f"skipped {skipped:,} of its e-mails, far above limits.sender_bytes_per_week; read"
                " them in a mail program. Other senders' e-mails arrive"
            )
        if postponed := self._position.postponed:
            uids = ", ".join(map(str, sorted(postponed)))
            problems.append(f"cannot read some e-mails, but later ones arrive; UID {uids}")
        code = CauseCode.SENDER_QUOTA if skipped else self.sent_code
        self._report("; ".join(problems), code, is_connected=True)

    def _report_failure(self, error: Exception) -> None:
        """Report from the second failure on, since servers end sessions routinely."""
        if self._failures == 1 and _is_expected(error):
            return
        # Other errors may quote a customer or name the database, so they are left to the log.
        is_safe = isinstance(error, OSError | DiskFullError)
        cause = clean_cause(str(error)) if is_safe else type(error).__name__
        code = CauseCode.DISK_FULL if isinstance(error, DiskFullError) else ""
        if _is_refused(error):
            cause = f"the sign-in was refused: {cause}"
            code = CauseCode.SIGN_IN_REFUSED
        if self._failures <= 2:
            trace = None if _is_expected(error) else error
            log.warning("cannot read %s, will retry: %s", self._name, cause, exc_info=trace)
        self._report(cause, code, is_connected=False if isinstance(error, MailboxError) else None)

    def _report(self, cause: str, code: str, *, is_connected: bool | None) -> None:
        """Record a failure, or a success if ``cause`` is empty."""
        attempt = self._services.store.health.begin(ServiceKind.MAILBOX, self.mailbox.id)
        if not cause:
            attempt.succeeded()
        elif is_connected is False:
            attempt.unreachable(CodedCause(cause, code))
        else:
            if is_connected:
                attempt.reached()
            attempt.failed(CodedCause(cause, code))


def _is_refused(error: Exception) -> bool:
    refusals = (MailboxProblem.CREDENTIALS, MailboxProblem.OAUTH)
    return isinstance(error, MailboxError) and error.problem in refusals


def _is_expected(error: Exception) -> bool:
    return isinstance(error, OSError | StoreUnavailable)
