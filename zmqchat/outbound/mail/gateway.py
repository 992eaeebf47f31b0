"""Submits all e-mails to the mail server, limits the connections, and interprets refusals.

One rule decides for mailboxes and for the chat's mail. An e-mail is given up at once if a permanent
refusal names its recipient or its content. A sending limit is retried like an outage. So is an
unclear refusal, until the provider accepts another e-mail and still refuses this one.
"""

import asyncio
import contextlib
import logging
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping
from typing import NamedTuple

from zmqchat.errors import StoreUnavailable
from zmqchat.outbound.gate import Gate, Priority
from zmqchat.outbound.mail.oauth import AccessTokens
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.outbound.mail.refusals import Blame, find_blame, find_reason, is_permanent, names_day
from zmqchat.outbound.mail.smtp import MailServer
from zmqchat.outbound.mail.submission import Step, Submission
from zmqchat.outbound.reporting import Reporter, is_failing
from zmqchat.outbound.results import ObsoleteError, SendResult, Verdict
from zmqchat.protocol.delivery import FailureReason
from zmqchat.settings.live import LiveSettings
from zmqchat.store.database import Store
from zmqchat.store.db import health
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import ServiceId, ServiceKind, Stage, clean_cause
from zmqchat.store.db.health_causes import CauseCode, smtp_cause_code
from zmqchat.store.messages.file_budget import is_small
from zmqchat.store.outbound import sending_limits

log = logging.getLogger(__name__)

MAX_CONNECTIONS = 2  # Microsoft 365 allows three, and a health probe may need one
MAX_REFUSED_RECIPIENTS = 1000
FIRST_IDLE_RESERVATION_S = 1.0  # while an e-mail with large files waits for a connection
# An unclear refusal of personal mail holds notices only this long, since it may concern that mail.
MAX_UNCLEAR_HOLD_MS = 15 * 60_000

_HELD = SendResult(ok=False, status=None, response="notices wait for the provider's sending limit")


@contextlib.contextmanager
def _releasing_files(
    build: Callable[[], Awaitable[OutgoingMail]],
) -> Iterator[Callable[[], Awaitable[OutgoingMail]]]:
    """Free the files when the block ends, even if a traceback still refers to their e-mail."""
    with contextlib.ExitStack() as stack:

        async def build_and_track() -> OutgoingMail:
            mail = await build()
            for file in mail.files:
                stack.callback(file.release)
            return mail

        yield build_and_track


class MailResult(NamedTuple):
    """The server's reply, and what follows from it for the e-mail."""

    verdict: Verdict
    reply: SendResult
    reason: FailureReason | None = FailureReason.UNAVAILABLE  # None if it was sent
    is_unconfirmed: bool = False  # see `Submission`
    step: Step = Step.LOGIN  # the last one
    refused_copies: Mapping[str, FailureReason] = {}  # by address, if the e-mail was sent

    @property
    def is_permanent(self) -> bool:
        return is_permanent(self.reply)

    @property
    def is_limit(self) -> bool:
        """Whether the refusal names a sending limit of the account."""
        return find_blame(self.step, self.reply) is Blame.LIMIT

    @property
    def rejects_data(self) -> bool:
        """Whether the server might accept the e-mail with other headers or files."""
        return self.is_permanent and self.step is Step.DATA and not self.is_limit

    @property
    def is_final(self) -> bool:
        """Whether an answer fails now, instead of being retried."""
        return self.verdict is Verdict.DROPPED or self.rejects_recipient

    @property
    def rejects_recipient(self) -> bool:
        """Whether the server has permanently rejected the address itself."""
        return self.is_permanent and find_blame(self.step, self.reply) is Blame.RECIPIENT


class MailGateway:
    """Submits e-mails to the server in the current settings, for a mailbox or for all other mail.

    If a mailbox is used instead of ``mail.server``, both share its gate and its health record.
    """

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        mailbox_id: str = "",
        tokens: AccessTokens | None = None,
    ) -> None:
        self.tokens = tokens or AccessTokens(settings.file_config, settings)
        self._gate = Gate(MAX_CONNECTIONS)
        self._large_mail_lock = asyncio.Lock()
        self._notice_lock = asyncio.Lock()
        self._mailbox_id = mailbox_id
        self._by_mailbox: dict[str, MailGateway] = {}
        self._settings = settings
        self._store = store
        self._reporter = Reporter()
        self._refused: deque[int] = deque(maxlen=MAX_REFUSED_RECIPIENTS)  # hashes of addresses
        self._newly_refused = 0  # since the last success
        self._first_refusals: dict[int, int] = {}  # times, by the hash of an e-mail; oldest first

    @property
    def server(self) -> MailServer:
        return MailServer.from_settings(self._settings.merged, self.tokens, self._mailbox_id)

    @property
    def gate(self) -> Gate:
        return self._owner._gate  # noqa: SLF001 - same class

    @property
    def _owner(self) -> MailGateway:
        """The gateway that limits the connections."""
        mailbox_id = self._service.item
        return self if mailbox_id == self._mailbox_id else self.for_mailbox(mailbox_id)

    @property
    def _service(self) -> ServiceId:
        default = self._settings.merged.default_mail_account
        item = self._mailbox_id or (default.config.id if default else "")
        return ServiceId(ServiceKind.MAIL.value, item)

    def for_mailbox(self, mailbox_id: str) -> MailGateway:
        """Return a mailbox's gateway, which is the same object on every call."""
        if mailbox_id not in self._by_mailbox:
            gateway = MailGateway(self._settings, self._store, mailbox_id, self.tokens)
            self._by_mailbox.setdefault(mailbox_id, gateway)  # database threads call this too
        return self._by_mailbox[mailbox_id]

    async def send(
        self,
        build: Callable[[], Awaitable[OutgoingMail]],
        priority: Priority,
        queued_at_ms: int,
        timeout_s: float | None = None,
        *,
        before_data: Callable[[], Awaitable[None]] | None = None,
        before_commit: Callable[[OutgoingMail], Awaitable[None]] | None = None,
        file_bytes: int = 0,
    ) -> MailResult:
        """Wait for a connection, and submit an e-mail; ``timeout_s`` includes the wait.

        ``build`` is called again right before the text is sent, so that it is current however slow
        the server is. It raises `ObsoleteError` if nothing is left to send. ``before_data`` is
        called after that, and ``before_commit`` once only the final dot is missing; from then on,
        the e-mail may arrive. Either can raise to stop it.

        ``build`` may hold ``file_bytes`` of files, but only in the e-mails that it returns.

        A notice is `Verdict.HELD` without an attempt if `sending_limits` has no room for it.
        """
        is_notice = priority is Priority.NOTICE
        deadline = timeout_s and asyncio.get_running_loop().time() + timeout_s
        try:
            async with asyncio.timeout_at(deadline) as waiting, self._admit(priority, file_bytes):
                waiting.reschedule(None)
                if is_notice and not await self._has_room_for_notice():
                    return MailResult(Verdict.HELD, _HELD)
                provider, started_ms = self.server.provider, self._store.time.now_ms()
                with _releasing_files(build) as build_for_now:
                    result = await self._submit(
                        build_for_now, queued_at_ms, deadline, before_data, before_commit
                    )
                with contextlib.suppress(StoreUnavailable):  # the caller must get the result
                    await self._count(result, provider, queued_at_ms, started_ms, priority)
                return result
        except TimeoutError:
            text = "timeout: the server has not finished with earlier e-mails"
            return MailResult(Verdict.FAILED, SendResult(ok=False, status=None, response=text))

    async def _has_room_for_notice(self) -> bool:
        provider, now_ms = self.server.provider, self._store.time.now_ms()
        return await self._store.read(sending_limits.has_room_for_notice, provider, now_ms)

    async def _count(
        self, result: MailResult, provider: str, queued_ms: int, started_ms: int, priority: Priority
    ) -> None:
        """Pass a result to `sending_limits`."""
        write, is_notice = self._store.write, priority is Priority.NOTICE
        if result.reply.ok:
            await write(sending_limits.record_accepted, provider, started_ms, is_notice=is_notice)
        elif result.verdict is Verdict.FAILED and result.reply.status and not result.is_final:
            is_about_all = result.reason is FailureReason.UNAVAILABLE
            is_recent = started_ms - queued_ms < MAX_UNCLEAR_HOLD_MS
            # Nothing retries a test, and an invitation only briefly.
            holds = Priority.INTERACTIVE < priority < Priority.NOTICE and (
                is_about_all or is_recent
            )
            if holds or result.is_limit:
                await write(
                    sending_limits.record_refused,
                    provider,
                    holds_notices=holds,
                    is_limit=result.is_limit,
                    names_day=names_day(result.reply),
                )

    @contextlib.asynccontextmanager
    async def _admit(self, priority: Priority, file_bytes: int) -> AsyncIterator[None]:
        """Wait for a connection. Large e-mails use only one, and so do notices."""
        if priority is Priority.NOTICE and is_small(file_bytes):
            async with self._owner._notice_lock, self.gate.enter(priority):  # noqa: SLF001 - same class
                yield
        elif is_small(file_bytes):
            async with self.gate.enter(priority):
                yield
        else:
            async with self._owner._large_mail_lock, self._admit_large(priority, file_bytes):  # noqa: SLF001 - same class
                yield

    @contextlib.asynccontextmanager
    async def _admit_large(self, priority: Priority, file_bytes: int) -> AsyncIterator[None]:
        """Wait for a connection and for room in the `FileBudget`.

        Neither is held during a long wait for the other: small e-mails need the connection, and
        the large jobs of the whole node would wait for a server that is down. If both stay busy,
        the e-mail still gets its turn: it does not queue behind later ones, and its patience grows.
        """
        budget, patience_s = self._store.file_budget, FIRST_IDLE_RESERVATION_S
        while True:
            async with self.gate.enter(priority, is_large=True):
                if budget.has_room(file_bytes):
                    async with budget.reserve(file_bytes):
                        yield
                    return
            priority = min(priority, Priority.ALERT)
            async with budget.reserve(file_bytes), contextlib.AsyncExitStack() as stack:
                try:
                    async with asyncio.timeout(patience_s):
                        await stack.enter_async_context(self.gate.enter(priority, is_large=True))
                except TimeoutError:
                    patience_s *= 2
                    continue
                yield
                return

    async def _submit(
        self,
        build: Callable[[], Awaitable[OutgoingMail]],
        at_ms: int,
        deadline: float | None,
        before_data: Callable[[], Awaitable[None]] | None,
        before_commit: Callable[[OutgoingMail], Awaitable[None]] | None,
    ) -> MailResult:
        mail = await build()
        to, copies = mail.to, mail.copies

        async def build_current() -> OutgoingMail:
            nonlocal mail
            if (mail := await build()).to != to or mail.copies != copies:
                raise ObsoleteError
            if before_data is not None:
                await before_data()
            return mail

        async def commit() -> None:
            if before_commit is not None:
                await before_commit(mail)

        server, attempt = (
            self.server,
            self._store.health.begin(ServiceKind.MAIL, self._service.item),
        )
        submission = await server.submit(to, build_current, deadline, copies, commit)
        verdict = await self._judge(submission, to, at_ms)
        step, reply, is_unconfirmed, is_cut_off, refusals = submission
        if verdict in (Verdict.SENT, Verdict.FAILED):
            is_limit = find_blame(step, reply) is Blame.LIMIT
            code = CauseCode.SENDING_LIMIT if is_limit else smtp_cause_code(reply.status)
            self._reporter.report(attempt, f"mail server {server.settings.server}", reply, code)
        # Other mail is retried, since a server may refuse a large e-mail by disconnecting.
        is_unconfirmed |= is_cut_off and bool(self._mailbox_id)
        refused = {address: find_reason(Step.RECIPIENT, one) for address, one in refusals.items()}
        reason = None if reply.ok else find_reason(step, reply)
        return MailResult(verdict, reply, reason, is_unconfirmed, step, refused)

    async def _judge(self, submission: Submission, to: str, queued_at_ms: int) -> Verdict:
        step, result, *_ = submission
        if result.ok:
            self._newly_refused = 0
            self.gate.recover()
            return Verdict.SENT
        blame = find_blame(step, result)
        if blame in (Blame.SERVER, Blame.LIMIT):
            self.gate.receiver_failed()
            self.gate.hold(result.retry_after_s or 0)
            return Verdict.FAILED
        if blame is Blame.CONTENT:
            return Verdict.DROPPED
        is_unclear = blame is Blame.UNKNOWN
        may_be_own = is_unclear or blame is Blame.MAYBE_RECIPIENT
        if may_be_own and is_permanent(result) and await self._is_singled_out(to, queued_at_ms):
            return Verdict.DROPPED
        others_pass = not is_unclear and await self._has_accepted_since(queued_at_ms)
        if others_pass and blame is Blame.RECIPIENT and is_permanent(result):
            return Verdict.DROPPED
        if others_pass or blame is Blame.RECIPIENT:
            if hash(to) not in self._refused:
                self._refused.append(hash(to))
                self._newly_refused += 1
                log.info("the mail server refused a recipient: %s", clean_cause(result.summary))
            if self._newly_refused <= 1:  # one mistyped address is no outage
                return Verdict.REFUSED
        self.gate.item_failed(hash(to))
        return Verdict.FAILED

    async def _is_singled_out(self, to: str, queued_at_ms: int) -> bool:
        """Whether the provider has accepted another e-mail since it first refused this one.

        An earlier one proves nothing: the account may have been blocked in the middle of a notice.
        """
        provider, refusals = self.server.provider, self._first_refusals
        key = hash((provider, to, queued_at_ms))
        if key in refusals:
            return await self._store.read(
                sending_limits.has_accepted_after, provider, refusals[key]
            )
        if len(refusals) >= MAX_REFUSED_RECIPIENTS:
            del refusals[next(iter(refusals))]
        refusals[key] = self._store.time.now_ms()
        return False

    async def _has_accepted_since(self, at_ms: int) -> bool:
        """Whether the server, with its current settings, has accepted an e-mail from any node."""
        await self._store.health.flush()
        service = self._service
        record = (await self._store.read(health.read)).get((service, Stage.DELIVERY.value))
        return (
            record is not None
            and record.fingerprint == self._store.health.fingerprints.get(service, "")
            and record.succeeded_at is not None
            and record.succeeded_at >= at_ms
        )

    def is_failing(self, database: Database) -> bool:
        """Whether the last attempt to use the server, with its current settings, has failed."""
        return is_failing(database, self._store, self._service)
