"""Tests a mailbox: signs in, opens the folder, sends a mail to it, and waits for that mail."""

import asyncio
import contextlib
import email.policy
import email.utils
import secrets
from collections.abc import AsyncIterator
from email.message import EmailMessage
from typing import Literal, get_args

import msgspec

from zmqchat.config import MailboxConfig
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.mailboxes.connection import ImapConnection, get_credentials, sign_in
from zmqchat.features.email.mailboxes.problems import (
    MailboxError,
    MailboxProblem,
    classify,
    suggest_fix,
)
from zmqchat.features.email.mailboxes.sent_folder import choose_folders
from zmqchat.features.email.reading.mail import SenderCheck
from zmqchat.features.email.reading.sender_check import MICROSOFT, is_forgeable
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.outbound.gate import Priority
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.outbound.mail.smtp import INCOMPLETE
from zmqchat.outbound.results import SendResult
from zmqchat.protocol import team_mail
from zmqchat.protocol.names import one_line
from zmqchat.store.jobs import restore_hold
from zmqchat.timeouts import scaled
from zmqchat.web.rest.services import Services

STEP_TIMEOUT_S = scaled(15.0)
RECEIVE_TIMEOUT_S = scaled(30.0)
PLUS_TIMEOUT_S = scaled(5.0)  # for the second mail, which never arrives at some providers
POLL_S = 0.5
MAX_DETAIL_CHARS = 500
_LOGIN_REFUSED = (530, 534, 535)

StepName = Literal["sign_in", "open", "send", "receive"]


class MailboxTestStep(msgspec.Struct):
    """``fix`` has the values of the mailbox's settings that will probably solve the problem."""

    step: StepName
    state: Literal["ok", "failed", "skipped"] = "skipped"
    problem: MailboxProblem | None = None
    detail: str = ""
    fix: dict[str, str] | None = None


class MailboxTestResult(msgspec.Struct, rename="camel"):
    """The steps of a test, and what it has found out about the mailbox."""

    steps: list[MailboxTestStep]
    ok: bool = False
    older_mails: int | None = None
    plus_addressing: bool = False
    checking_server: str | None = None


class RoundTrip:
    """One test. A second mail can go to ``name+key@domain``, to test that address."""

    def __init__(
        self,
        services: Services,
        mailbox: MailboxConfig,
        language: str,
        *,
        tests_sent_folder: bool,
        tests_plus_address: bool,
    ) -> None:
        self._services = services
        self._mailbox = mailbox
        self._tests_sent_folder = tests_sent_folder
        self._tests_plus_address = tests_plus_address
        self._t = StaffTranslator(language)
        self._accounts = services.component(MailAccounts)
        self._gateway = self._accounts.gateway(mailbox.id)
        self._steps = {name: MailboxTestStep(name) for name in get_args(StepName)}
        self._result = MailboxTestResult(list(self._steps.values()))
        self._last_uid = 0

    async def run(self) -> MailboxTestResult:
        with contextlib.suppress(MailboxError):  # it is recorded in its step
            await (self._send_and_receive() if self._mailbox.imap_server else self._probe())
            self._result.ok = True
        return self._result

    @contextlib.asynccontextmanager
    async def _step(self, name: StepName) -> AsyncIterator[None]:
        step = self._steps[name]
        try:
            if await self._services.store.read(restore_hold.is_held):
                raise MailboxError(MailboxProblem.RESTORE_HOLD, "")  # noqa: TRY301
            async with asyncio.timeout(RECEIVE_TIMEOUT_S if name == "receive" else STEP_TIMEOUT_S):
                yield
        except TimeoutError:
            step.problem = (
                MailboxProblem.NOT_RECEIVED if name == "receive" else MailboxProblem.TIMEOUT
            )
        except MailboxError as error:
            text = str(error)[:MAX_DETAIL_CHARS].encode(errors="replace").decode()
            step.problem, step.detail = error.problem, one_line(text)
        step.state = "failed" if step.problem else "ok"
        if step.problem:
            step.fix = suggest_fix(self._mailbox, name, step.problem)
            raise MailboxError(step.problem, step.detail)

    async def _probe(self) -> None:
        """Without IMAP, a test mail could not be seen again."""
        async with self._step("send"):
            _check(await self._gateway.server.probe(_deadline(STEP_TIMEOUT_S)))

    async def _send_and_receive(self) -> None:
        accounts, mailbox, key = self._accounts, self._mailbox, secrets.token_hex(8)
        async with contextlib.AsyncExitStack() as stack:
            async with self._step("sign_in"):
                credentials = await get_credentials(accounts, mailbox)
                imap = await stack.enter_async_context(sign_in(accounts, mailbox, credentials))
            async with self._step("open"):
                self._result.older_mails = len(await self._list_new(imap))
                if mailbox.sent_folder and self._tests_sent_folder:
                    await _open_sent_folders(imap)
            async with self._step("send"):
                await self._send(key)
            async with self._step("receive"):
                self._result.checking_server = await self._wait_for(imap, key)
            if self._tests_plus_address:
                with contextlib.suppress(MailboxError, TimeoutError):
                    await self._try_plus_address(imap)

    async def _send(self, key: str) -> None:
        """Send through the gateway, which records the server's health."""
        server, now_ms = self._gateway.server, self._services.clock.now_ms()

        async def build() -> OutgoingMail:
            return OutgoingMail(server.sender, self._build(server.sender, key))

        if not server.is_complete:
            _check(INCOMPLETE)
        _check((await self._gateway.send(build, Priority.INTERACTIVE, now_ms)).reply)

    async def _try_plus_address(self, imap: ImapConnection) -> None:
        server, key = self._gateway.server, secrets.token_hex(8)
        to = server.sender.replace("@", f"+{key}@")

        async def build() -> OutgoingMail:
            return OutgoingMail(to, self._build(to, key))

        _check((await server.submit(to, build, _deadline(PLUS_TIMEOUT_S))).result)
        async with asyncio.timeout(PLUS_TIMEOUT_S):
            await self._wait_for(imap, key)
        self._result.plus_addressing = True

    def _build(self, to: str, key: str) -> bytes:
        sender = self._gateway.server.sender
        mail = EmailMessage(email.policy.SMTP)
        mail["From"], mail["To"] = sender, to
        mail["Subject"] = self._t("test_mail.subject", name=self._mailbox.address)
        mail["Date"] = email.utils.formatdate(usegmt=True)
        mail["Message-ID"] = f"<test.{key}@{sender.rpartition('@')[2]}>"
        mail["Auto-Submitted"] = "auto-generated"
        team_mail.mark(mail, key, sender)
        mail["X-Zmqchat-Test"] = key  # some servers replace the Message-ID
        mail.set_content(self._t("test_mail.intro"), cte="quoted-printable")
        return mail.as_bytes()

    async def _list_new(self, imap: ImapConnection) -> list[int]:
        await imap.call(imap.session.examine, self._mailbox.folder)
        found = await imap.call(imap.session.list_from, self._last_uid)
        uids = [uid for uid in found if uid > self._last_uid]
        self._last_uid = max(uids, default=self._last_uid)
        return uids

    async def _wait_for(self, imap: ImapConnection, key: str) -> str | None:
        """Wait for a test mail, and return the server that has checked its sender."""
        while True:
            for uid in await self._list_new(imap):
                found, check = await imap.call(imap.session.read_test_headers, uid)
                if found == key:
                    return _suggest_server(self._mailbox, check)
            await asyncio.sleep(POLL_S)


async def _open_sent_folders(imap: ImapConnection) -> None:
    for name in choose_folders(await imap.call(imap.session.list_folders)):
        try:
            await imap.call(imap.session.examine, name)
        except MailboxError as error:
            if error.problem is not MailboxProblem.NO_FOLDER:
                raise
            raise MailboxError(MailboxProblem.NO_SENT_FOLDER, f"{name}: {error}") from None


def _suggest_server(mailbox: MailboxConfig, check: SenderCheck | None) -> str | None:
    if check is None or is_forgeable(check.server, mailbox.imap_server):
        return None
    # Other servers may write a header without a name only for their own users' mail.
    return check.server or (MICROSOFT if mailbox.client_id else None)


def _deadline(seconds: float) -> float:
    return asyncio.get_running_loop().time() + seconds


def _check(result: SendResult) -> None:
    if result.reason is not None:
        raise MailboxError(MailboxProblem(result.reason.value), result.response)
    if result.status in _LOGIN_REFUSED:
        raise classify(result.summary, MailboxProblem.CREDENTIALS)
    if not result.ok:
        problem = MailboxProblem.REFUSED if result.status else MailboxProblem.OTHER
        raise classify(result.summary, problem)
