"""REST API for the mails of a conversation, and for those that were set aside."""

from __future__ import annotations

from typing import Any

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.intake import originals, queries, set_aside
from zmqchat.features.email.intake.intake import Intake
from zmqchat.features.email.intake.records import MailText, ReceivedMail, SetAsideMail
from zmqchat.protocol.client_events import MAX_NUMBER, Role
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.web.api.attachment import AttachmentHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import bounded_int, operation


class SetAsidePage(msgspec.Struct, rename="camel"):
    """Mails that opened no conversation, newest first. They are deleted after `days`."""

    mails: list[SetAsideMail]
    has_more: bool
    days: int


class TakenMail(msgspec.Struct):
    """The conversation that a mail is now in."""

    conversation: str


class _MailHandler(AttachmentHandler):
    @property
    def visible_set_aside(self) -> Any:
        return set_aside.visible_to(self.viewer, self.services.component(MailAccounts).list_all())

    async def read_mail(self, mail_id: str, where: Any) -> queries.StoredMail:
        return await self.services.store.read(queries.get, int(mail_id), where)

    async def send_original(self, mail: queries.StoredMail, conversation: str | None) -> None:
        if not mail.has_original:
            raise Refused(ErrorCode.NOT_FOUND, "the original is not stored")
        if mail.envelope.problem is not None and self.caller.role is not Role.ADMIN:
            raise Refused(ErrorCode.FORBIDDEN, "only admins can download a mail that was not read")
        name, size = f"mail-{mail.row.id}.eml", mail.envelope.original_bytes
        await self.log_read(ReadKind.EXPORTED, conversation, name)
        self.set_attachment(name, "message/rfc822")
        with self.streaming():
            async for chunk in originals.read(self.services.store, mail.row, size):
                await self.send(chunk)


class ReceivedMailsHandler(_MailHandler):
    """The headers of a conversation's mails."""

    @operation(
        "/api/conversations/{user}/mails",
        Right.AGENT,
        "List the e-mails that a conversation has received",
        query={"before": bounded_int(MAX_NUMBER)},
        response=list[ReceivedMail],
        accounts_only=True,
    )
    async def get(self, user: str) -> None:
        """Returns the newest 100 that start before the seq `before`, oldest first.

        `to` and `cc` leave out your own addresses.
        """
        name = await self.checked_conversation(user)
        before = self.int_argument("before", 1, MAX_NUMBER)
        await self.log_read(ReadKind.OPENED, name)
        await self.respond_large(await self.services.store.read(queries.list_page, name, before))


class MailTextHandler(_MailHandler):
    """The text of one mail."""

    @operation(
        "/api/conversations/{user}/mails/{mail}",
        Right.AGENT,
        "Get the complete text of an e-mail",
        response=MailText,
        accounts_only=True,
    )
    async def get(self, user: str, mail_id: str) -> None:
        name = await self.checked_conversation(user)
        mail = await self.read_mail(mail_id, queries.in_conversation(name))
        await self.log_read(ReadKind.OPENED, name)
        await self.respond_large(mail.text)


class MailOriginalHandler(_MailHandler):
    """The original of one mail."""

    @operation(
        "/api/conversations/{user}/mails/{mail}/original",
        Right.AGENT,
        "Download the original of an e-mail",
        response=bytes,
        accounts_only=True,
    )
    async def get(self, user: str, mail_id: str) -> None:
        """It is rebuilt without sign-in links. A mail with a `problem` is only for admins."""
        name = await self.checked_conversation(user)
        await self.send_original(await self.read_mail(mail_id, queries.in_conversation(name)), name)


class SetAsideHandler(_MailHandler):
    """The list of mails that opened no conversation."""

    @operation(
        "/api/set-aside",
        Right.AGENT,
        "List the e-mails that were set aside",
        query={"mailbox": str, "before": bounded_int(MAX_NUMBER)},
        response=SetAsidePage,
        accounts_only=True,
    )
    async def get(self) -> None:
        """Returns at most 50, before the id `before`, from the mailboxes of your teams."""
        mails, has_more = await self.services.store.read(
            set_aside.list_page,
            self.visible_set_aside,
            self.get_query_argument("mailbox", ""),
            self.int_argument("before", 1, MAX_NUMBER),
        )
        retained = self.services.config.retention.conversations_days or set_aside.KEPT_DAYS
        self.respond(SetAsidePage(mails, has_more, min(retained, set_aside.KEPT_DAYS)))


class SetAsideOriginalHandler(_MailHandler):
    """The original of a mail that was set aside."""

    @operation(
        "/api/set-aside/{mail}/original",
        Right.AGENT,
        "Download an e-mail that was set aside",
        response=bytes,
        accounts_only=True,
    )
    async def get(self, mail_id: str) -> None:
        await self.send_original(await self.read_mail(mail_id, self.visible_set_aside), None)


class TakeMailHandler(_MailHandler):
    """Moves a mail from the list into a conversation."""

    @operation(
        "/api/set-aside/{mail}/take",
        Right.AGENT,
        "Open an e-mail that was set aside as a conversation",
        response=TakenMail,
        accounts_only=True,
    )
    async def post(self, mail_id: str) -> None:
        """It is `forbidden` while its sender is blocked."""
        services, mail = self.services, await self.read_mail(mail_id, self.visible_set_aside)
        mailbox = services.component(MailAccounts).find(mail.mailbox)
        if mailbox is None:
            raise Refused(ErrorCode.NOT_FOUND, "its mailbox was removed")
        try:
            self.respond(TakenMail(await services.component(Intake).take(mailbox, mail)))
        except OSError as error:
            raise Refused(ErrorCode.BUSY, str(error)) from None
