"""The route on which forwarding services and mail servers post mail."""

from __future__ import annotations

import asyncio
import dataclasses
import logging

import msgspec
from tornado.http1connection import HTTP1Connection
from tornado.web import stream_request_body

from zmqchat.config import MailboxConfig
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.intake.intake import Intake, IntakeResult
from zmqchat.features.email.mailboxes import tokens
from zmqchat.features.email.mailboxes.posted_mail import MAX_POSTED_BYTES, PostedMail
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.jobs import restore_hold
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import Only, operation
from zmqchat.web.server.http import content_length

log = logging.getLogger(__name__)


@dataclasses.dataclass
class PostedBytes:
    """The size of all bodies that a node is holding; at most `MAX_POSTED_BYTES`."""

    total: int = 0


class MailReceipt(msgspec.Struct):
    """What became of a posted mail."""

    result: IntakeResult


@stream_request_body
class RawMailHandler(ApiHandler):
    """Receives one mail, and responds after it is stored."""

    _mail: PostedMail | None = None  # while the body is arriving, and there is room for it
    _held_bytes = 0

    async def prepare(self) -> None:
        if isinstance(connection := self.request.connection, HTTP1Connection):
            connection.set_max_body_size(2**63)  # stops Tornado from adding to a refusal
        await super().prepare()
        if self.request.method == "OPTIONS":
            await self.options()
            return
        if self.request.method != "POST":
            raise Refused(ErrorCode.METHOD_NOT_ALLOWED)
        await self._check_token(self.path_args[0])
        await self._find_receiving(self.path_args[0])
        if content_length(self.request.headers) > MAX_POSTED_BYTES:
            detail = f"the body can be at most {MAX_POSTED_BYTES:,} bytes"
            raise Refused(ErrorCode.MESSAGE_TOO_LARGE, detail)
        if isinstance(connection, HTTP1Connection):
            connection.set_max_body_size(MAX_POSTED_BYTES)
        self._mail = PostedMail(self.request.headers.get("Content-Type", ""))

    async def _check_token(self, mailbox_id: str) -> None:
        services = self.services
        token = tokens.from_header(self.request.headers.get("Authorization", ""))
        exists = services.component(MailAccounts).find(mailbox_id) is not None
        if not (token and exists and await services.store.read(tokens.is_valid, mailbox_id, token)):
            refused = Refused(ErrorCode.UNAUTHENTICATED, "requires the mailbox's token")
            if token:
                services.access.audit_trail.record_rejection("refused", self.request, refused.text)
            raise refused

    async def _find_receiving(self, mailbox_id: str) -> MailboxConfig:
        """Return the mailbox, or refuse with a status after which senders retry."""
        if await self.services.store.read(restore_hold.is_held):
            raise Refused(ErrorCode.BUSY, "no mail is received until the restore is confirmed")
        for mailbox in self.services.config.mailboxes:
            if mailbox.id == mailbox_id:
                return mailbox
        raise Refused(ErrorCode.BUSY, "the mailbox is turned off, or its settings are incomplete")

    def refuse(self, code: ErrorCode, text: str, data: object = None) -> None:
        if code is ErrorCode.UNAUTHENTICATED:  # some clients send a password only when asked
            self.set_header("WWW-Authenticate", 'Basic realm="mailbox"')
        super().refuse(code, text, data)

    def data_received(self, chunk: bytes) -> None:
        posted = self.services.component(PostedBytes)
        if self._mail is None or posted.total + len(chunk) > MAX_POSTED_BYTES:
            self._release()
            return
        posted.total += len(chunk)
        self._held_bytes += len(chunk)
        self._mail.add(chunk)

    def on_connection_close(self) -> None:
        super().on_connection_close()
        if self._mail is not None:
            self._release()

    def _release(self) -> None:
        self.services.component(PostedBytes).total -= self._held_bytes
        self._mail, self._held_bytes = None, 0

    @operation(
        "/api/mailboxes/{mailbox}/mail",
        Right.ANYBODY,
        "Hand over an incoming e-mail",
        only=Only.MAIL_FORWARDER,
        request=bytes,
        response=MailReceipt,
        accounts_only=True,
    )
    async def post(self, mailbox_id: str) -> None:
        """The body is the [raw mail](../developers/raw-mail.md). Repeating a request is safe."""
        mail, self._mail = self._mail, None
        if mail is None:
            raise Refused(ErrorCode.BUSY, "too much mail is arriving at once")
        try:
            receipt = await self._receive(await self._find_receiving(mailbox_id), mail)
        finally:
            self._release()
        self.respond(MailReceipt(receipt))

    async def _receive(self, mailbox: MailboxConfig, mail: PostedMail) -> IntakeResult:
        raw, size = await asyncio.to_thread(mail.finish)
        health = self.services.store.health
        try:
            receipt = await self.services.component(Intake).receive(mailbox, raw, size=size)
        except OSError as error:
            log.warning("cannot store a mail that was posted to mailbox %s: %s", mailbox.id, error)
            health.begin(ServiceKind.MAILBOX, mailbox.id).failed(str(error))
            raise Refused(ErrorCode.BUSY, "the mail cannot be stored now") from None
        if not mailbox.imap_server:  # it must not hide a failure of the reader
            health.begin(ServiceKind.MAILBOX, mailbox.id).succeeded()
        return receipt


class MailgunMailHandler(RawMailHandler):
    """The same under a second path."""

    @operation(
        "/api/mailboxes/{mailbox}/mime",
        Right.ANYBODY,
        "Hand over an incoming e-mail from Mailgun",
        only=Only.MAIL_FORWARDER,
        request=bytes,
        response=MailReceipt,
        accounts_only=True,
    )
    async def post(self, mailbox_id: str) -> None:
        """Like `…/mail`. Mailgun posts the raw mail only to a URL that ends in `mime`."""
        await super().post(mailbox_id)
