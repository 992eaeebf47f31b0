"""E-mails to team members: the test e-mail, invitations, confirmation and password reset links.

They bypass the event queue: they belong to no conversation, the recipient is waiting for them, and
a sign-in link must not be stored.
"""

import asyncio
import contextlib
import logging
from collections.abc import Callable

from zmqchat.errors import StoreUnavailable
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.outbound.gate import Priority
from zmqchat.outbound.mail.gateway import MailResult
from zmqchat.outbound.mail.mailer import Mailer
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.outbound.mail.smtp import INCOMPLETE
from zmqchat.outbound.mail.templates import NoticeKind, build_notice
from zmqchat.outbound.results import SendResult
from zmqchat.protocol.customer_profile import clean_email, smtp_address
from zmqchat.settings.live import LiveSettings
from zmqchat.store.database import Store
from zmqchat.store.db.health import clean_cause
from zmqchat.store.jobs import restore_hold
from zmqchat.store.outbound import event_queue
from zmqchat.tasks import Tasks
from zmqchat.timeouts import scaled

log = logging.getLogger(__name__)

TEST_TIMEOUT_S = scaled(20.0)
INVITATION_WAIT_S = scaled(5.0)  # for the first attempt
LINK_DELAYS_S = (0.0, 5.0, 30.0, 120.0)  # delay before each attempt


class StaffMailer:
    """Sends staff e-mail using ``mailer``'s SMTP server, sender name and branding."""

    def __init__(
        self, settings: LiveSettings, mailer: Mailer, store: Store, now_ms: Callable[[], int]
    ) -> None:
        self._settings = settings
        self._mailer = mailer
        self._store = store
        self._now_ms = now_ms
        self._tasks = Tasks()

    @property
    def can_send(self) -> bool:
        return self._mailer.server.is_complete

    async def send_test(self, to: str, language: str) -> SendResult:
        if not self.can_send:
            return INCOMPLETE
        mail = self._build("test", to, "/settings/mail", language, {})
        return (await self._submit(mail, TEST_TIMEOUT_S)).reply

    async def send_confirmation(self, to: str, path: str, language: str, days: int) -> MailResult:
        """Make one attempt. The text names no account, since a stranger may get it."""
        to = smtp_address(clean_email(to))
        mail = self._build("confirmation", to, path, language, {"days": str(days)})
        return await self._submit(mail, TEST_TIMEOUT_S)

    def send_link(
        self, kind: NoticeKind, to: str, path: str, language: str, values: dict[str, str]
    ) -> asyncio.Future[str]:
        """E-mail a sign-in link for the account ``values["user"]`` in the background.

        The future gets the problem of the first attempt, or "" if it succeeded.
        """
        first_problem: asyncio.Future[str] = asyncio.get_running_loop().create_future()
        if self.can_send:
            self._tasks.spawn(self._send_link(kind, to, path, language, values, first_problem))
        else:
            first_problem.set_result(INCOMPLETE.summary)
        return first_problem

    async def stop(self) -> None:
        await self._tasks.finish()

    async def _send_link(
        self,
        kind: NoticeKind,
        to: str,
        path: str,
        language: str,
        values: dict[str, str],
        first_problem: asyncio.Future[str],
    ) -> None:
        mail = self._build(kind, smtp_address(clean_email(to)), path, language, values)
        user, problem = values["user"], ""
        for delay_s in LINK_DELAYS_S:
            await asyncio.sleep(delay_s)
            problem, is_final = await self._attempt(mail)
            if not first_problem.done():
                first_problem.set_result(problem)
            if not problem:
                return
            if is_final:
                break
        log.warning("cannot send the %s e-mail to %s, giving up: %s", kind, user, problem)
        with contextlib.suppress(StoreUnavailable):
            await self._store.write(event_queue.audit_dropped_mail, user, f"{kind}: {problem}")

    async def _attempt(self, mail: OutgoingMail) -> tuple[str, bool]:
        """Return the problem, or "" after a success, and whether a retry is useless."""
        try:
            if await self._store.read(restore_hold.is_held):
                return "outgoing mail is on hold until the database restore is confirmed", True
            reply = (await self._submit(mail)).reply
        except StoreUnavailable as error:
            return str(error) or "the database is unavailable", False
        if reply.ok:
            return "", True
        return clean_cause(reply.summary) or "no response", (reply.status or 0) >= 500

    def _build(
        self, kind: NoticeKind, to: str, path: str, language: str, values: dict[str, str]
    ) -> OutgoingMail:
        mail = build_notice(
            kind,
            values,
            sender=self._mailer.server.sender,
            to=to,
            t=StaffTranslator(language, custom=self._settings.config.phrases),
            branding=self._mailer.branding(),
            url=f"{self._mailer.base_url}{path}",
        )
        return OutgoingMail(to, mail.as_bytes())

    async def _submit(self, mail: OutgoingMail, timeout_s: float | None = None) -> MailResult:
        async def build() -> OutgoingMail:
            return mail

        gateway = self._mailer.gateway
        return await gateway.send(build, Priority.INTERACTIVE, self._now_ms(), timeout_s)
