"""Submits all e-mails to the mail server, limits the connections, and interprets refusals.

A refusal alone rarely shows whether it concerns one e-mail or all of them: large services refuse
the *sender* after DATA, with the codes of a full mailbox or with none. An e-mail is therefore given
up only if its status code (RFC 3463) names the recipient or the content, and another e-mail has
been accepted since it was queued. An answer does not wait for that if its recipient is rejected
permanently, since an agent sees the failure and can try again.
"""

import asyncio
import contextlib
import enum
import logging
import re
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping
from typing import NamedTuple

from zmqchat.outbound.gate import Gate, Priority
from zmqchat.outbound.mail.oauth import AccessTokens
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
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
from zmqchat.store.db.health_causes import (
    smtp_cause_code,
)
from zmqchat.store.messages.file_budget import is_small

log = logging.getLogger(__name__)

MAX_CONNECTIONS = 2  # Microsoft 365 allows three, and a health probe may need one
MAX_REFUSED_RECIPIENTS = 1000
FIRST_IDLE_RESERVATION_S = 1.0  # while an e-mail with large files waits for a connection

_RECIPIENT_CODE = re.compile(r"[45]\.(1\.([1-46]|10)|2\.\d+)\b")
_CONTENT_CODE = re.compile(r"5\.(3\.4|6\.\d+)\b")
_ANY_CODE = re.compile(r"[45]\.\d+\.\d+\b")
_UNKNOWN_USER = re.compile(  # the words of servers that send no status code
    r"\b(no such|unknown|invalid) (local )?(user|mailbox|recipient)\b"
    r"|\b(user|mailbox|recipient) (is )?(unknown|not found|(does )?not exist)",
    re.IGNORECASE,
)
_SHUTTING_DOWN, _LOGIN_REQUIRED = 421, 530


class _Blame(enum.Enum):
    """What a failure is about, as far as the reply shows."""

    SERVER = enum.auto()  # certainly every e-mail
    RECIPIENT = enum.auto()
    MAYBE_RECIPIENT = enum.auto()  # such as "550 Unrouteable address" or "550 relay not permitted"
    CONTENT = enum.auto()
    UNKNOWN = enum.auto()


def _blame(step: Step, result: SendResult) -> _Blame:
    if step in (Step.LOGIN, Step.SENDER) or result.status in (_SHUTTING_DOWN, _LOGIN_REQUIRED):
        return _Blame.SERVER
    if step is Step.DATA:
        return _Blame.CONTENT if _CONTENT_CODE.match(result.response) else _Blame.UNKNOWN
    if _RECIPIENT_CODE.match(result.response):
        return _Blame.RECIPIENT
    has_other_cause = result.status is None or _ANY_CODE.match(result.response)
    if has_other_cause:
        return _Blame.UNKNOWN
    return _Blame.RECIPIENT if _names_unknown_user(result) else _Blame.MAYBE_RECIPIENT


def _names_unknown_user(result: SendResult) -> bool:
    """Some servers verify the sender only when they get the recipient."""
    return bool(_UNKNOWN_USER.search(result.response)) and "sender" not in result.response.lower()


def _reason(submission: Submission) -> FailureReason | None:
    result = submission.result
    if result.ok:
        return None
    blame = _blame(submission.step, result)
    is_unknown = result.response[2:].startswith("1.") or not _ANY_CODE.match(result.response)
    if blame is _Blame.RECIPIENT and is_unknown:
        return FailureReason.NO_SUCH_ADDRESS
    if blame is _Blame.RECIPIENT and result.response[2:].startswith("2.2 "):
        return FailureReason.MAILBOX_FULL
    is_about_all = blame is _Blame.SERVER or result.status is None
    return FailureReason.UNAVAILABLE if is_about_all else FailureReason.REFUSED


def _copy_reason(result: SendResult) -> FailureReason:
    return _reason(Submission(Step.RECIPIENT, result)) or FailureReason.REFUSED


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
        return (self.reply.status or 0) >= 500

    @property
    def rejects_recipient(self) -> bool:
        """Whether the server has permanently rejected the address itself."""
        return self.is_permanent and _blame(self.step, self.reply) is _Blame.RECIPIENT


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
        self._mailbox_id = mailbox_id
        self._by_mailbox: dict[str, MailGateway] = {}
        self._settings = settings
        self._store = store
        self._reporter = Reporter()
        self._refused: deque[int] = deque(maxlen=MAX_REFUSED_RECIPIENTS)  # hashes of addresses
        self._newly_refused = 0  # since the last success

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
        """
        deadline = timeout_s and asyncio.get_running_loop().time() + timeout_s
        try:
            async with asyncio.timeout_at(deadline) as waiting, self._admit(priority, file_bytes):
                waiting.reschedule(None)
                with _releasing_files(build) as build_for_now:
                    return await self._submit(
                        build_for_now, queued_at_ms, deadline, before_data, before_commit
                    )
        except TimeoutError:
            text = "timeout: the server has not finished with earlier e-mails"
            return MailResult(Verdict.FAILED, SendResult(ok=False, status=None, response=text))

    @contextlib.asynccontextmanager
    async def _admit(self, priority: Priority, file_bytes: int) -> AsyncIterator[None]:
        """Wait for a connection. Large e-mails use only one, so that small ones can pass."""
        if is_small(file_bytes):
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
        if verdict in (Verdict.SENT, Verdict.FAILED):
            name = f"mail server {server.settings.server}"
            code = smtp_cause_code(submission.result.status)
            self._reporter.report(attempt, name, submission.result, code)
        step, reply, is_unconfirmed, is_cut_off, refusals = submission
        # Other mail is retried, since a server may refuse a large e-mail by disconnecting.
        is_unconfirmed |= is_cut_off and bool(self._mailbox_id)
        refused = {address: _copy_reason(result) for address, result in refusals.items()}
        return MailResult(verdict, reply, _reason(submission), is_unconfirmed, step, refused)

    async def _judge(self, submission: Submission, to: str, queued_at_ms: int) -> Verdict:
        step, result, *_ = submission
        if result.ok:
            self._newly_refused = 0
            self.gate.recover()
            return Verdict.SENT
        blame = _blame(step, result)
        if blame is _Blame.SERVER:
            self.gate.receiver_failed()
            self.gate.hold(result.retry_after_s or 0)
            return Verdict.FAILED
        others_pass = blame is not _Blame.UNKNOWN and await self._has_accepted_since(queued_at_ms)
        if others_pass and blame is not _Blame.MAYBE_RECIPIENT and (result.status or 0) >= 500:
            return Verdict.DROPPED
        if others_pass or blame is _Blame.RECIPIENT:
            if hash(to) not in self._refused:
                self._refused.append(hash(to))
                self._newly_refused += 1
                log.info("the mail server refused a recipient: %s", clean_cause(result.summary))
            if self._newly_refused <= 1:  # one mistyped address is no outage
                return Verdict.REFUSED
        if blame is not _Blame.CONTENT:  # which says nothing about other e-mails
            self.gate.item_failed(hash(to))
        return Verdict.FAILED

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
