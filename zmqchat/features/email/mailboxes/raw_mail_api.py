"""The route on which forwarding services and mail servers post mail."""

import asyncio
import contextlib
import logging
from typing import override

import msgspec

from zmqchat.config import MailboxConfig
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.intake.intake import Intake, IntakeResult
from zmqchat.features.email.intake.quota import SenderFloodError
from zmqchat.features.email.mailboxes import tokens
from zmqchat.features.email.mailboxes.posted_mail import MAX_POSTED_BYTES, unwrap
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.db.health_causes import (
    CauseCode,
    CodedCause,
)
from zmqchat.store.messages.spooled_bytes import SpooledBytes, get_temporary_folder
from zmqchat.web.auth.rights import Right
from zmqchat.web.authorization import read_authorization
from zmqchat.web.rest.operations import Only, operation
from zmqchat.web.rest.streamed import BodyLimit, HeldBytes, StreamedHandler
from zmqchat.web.server.http import STREAMED
from zmqchat.web.uploads.received_file import DiskFullError

log = logging.getLogger(__name__)

MAX_HELD_BODIES = 2  # of the maximum size, so that one stalled upload blocks no other


class PostedBytes(HeldBytes):
    """The size of all posted mail that a node is holding."""


class MailReceipt(msgspec.Struct):
    """What became of a posted mail."""

    result: IntakeResult


class RawMailHandler(StreamedHandler):
    """Receives one mail, and responds after it is stored."""

    async def admit(self) -> BodyLimit:
        if self.request.method != "POST":
            raise Refused(ErrorCode.METHOD_NOT_ALLOWED)
        await self._check_token(self.path_args[0])
        self._find_receiving(self.path_args[0])
        held, database = self.services.component(PostedBytes), self.services.config.database
        return BodyLimit(MAX_POSTED_BYTES, held, MAX_HELD_BODIES, get_temporary_folder(database))

    async def _check_token(self, mailbox_id: str) -> None:
        services = self.services
        authorization = read_authorization(self.request)
        token = authorization.bearer or authorization.basic_password
        exists = services.component(MailAccounts).find(mailbox_id) is not None
        if not (token and exists and await services.store.read(tokens.is_valid, mailbox_id, token)):
            refused = Refused(ErrorCode.UNAUTHENTICATED, "requires the mailbox's token")
            if token:
                services.access.audit_trail.record_rejection("refused", self.request, refused.text)
            raise refused

    def _find_receiving(self, mailbox_id: str) -> MailboxConfig:
        """Return the mailbox, or refuse with a status after which senders retry.

        It also receives while it is paused, and during a restore hold: forwarding services give up
        after hours, and keep no copy.
        """
        account = self.services.component(MailAccounts).snapshot(mailbox_id)
        if account is None or account.problem:
            raise Refused(ErrorCode.BUSY, "the mailbox's settings are incomplete")
        return account.config

    def refuse(self, code: ErrorCode, text: str, data: object = None) -> None:
        if code is ErrorCode.UNAUTHENTICATED:  # some clients send a password only when asked
            self.set_header("WWW-Authenticate", 'Basic realm="mailbox"')
        super().refuse(code, text, data)

    @override
    @operation(
        "/api/mailboxes/{mailbox}/mail",
        Right.ANYBODY,
        "Hand over an incoming e-mail",
        only=Only.MAIL_FORWARDER,
        request=bytes,
        response=MailReceipt,
        accounts_only=True,
        max_body=STREAMED,
    )
    async def post(self, mailbox_id: str) -> None:
        """The body is the [raw mail](../developers/raw-mail.md). Repeating a request is safe."""
        with contextlib.closing(self.take_spooled_body()) as body:
            mailbox = self._find_receiving(mailbox_id)
            self.respond(MailReceipt(await self._receive(mailbox, body)))

    async def _unwrap(self, body: SpooledBytes) -> None:
        content_type = self.request.headers.get("Content-Type", "")
        async with self.services.store.file_budget.reserve(len(body)):
            await asyncio.to_thread(unwrap, content_type, body)

    async def _receive(self, mailbox: MailboxConfig, body: SpooledBytes) -> IntakeResult:
        health = self.services.store.health
        try:
            await self._unwrap(body)
            receipt = await self.services.component(Intake).receive(mailbox, body)
        except SenderFloodError:
            raise Refused(ErrorCode.BUSY, "the sender has sent too much this week") from None
        except (OSError, DiskFullError) as error:
            log.warning("cannot store a mail that was posted to mailbox %s: %s", mailbox.id, error)
            code = CauseCode.DISK_FULL if isinstance(error, DiskFullError) else ""
            health.begin(ServiceKind.MAILBOX, mailbox.id).failed(CodedCause(str(error), code))
            raise Refused(ErrorCode.BUSY, "the mail cannot be stored now") from None
        if not mailbox.imap_server:  # it must not hide a failure of the reader
            health.begin(ServiceKind.MAILBOX, mailbox.id).succeeded()
        return receipt


class MailgunMailHandler(RawMailHandler):
    """The same under a second path."""

    @override
    @operation(
        "/api/mailboxes/{mailbox}/mime",
        Right.ANYBODY,
        "Hand over an incoming e-mail from Mailgun",
        only=Only.MAIL_FORWARDER,
        request=bytes,
        response=MailReceipt,
        accounts_only=True,
        max_body=STREAMED,
    )
    async def post(self, mailbox_id: str) -> None:
        """Like `…/mail`. Mailgun posts the raw mail only to a URL that ends in `mime`."""
        await super().post(mailbox_id)
