"""REST API for writing an e-mail that answers none."""

from typing import Annotated, override

import msgspec
from msgspec.structs import replace

from zmqchat.chat.messages.delivery import make_draft
from zmqchat.config import MailboxConfig
from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.email.answers import first_mail
from zmqchat.features.email.answers.channel import MailboxChannel
from zmqchat.features.email.reading.limits import MAX_SUBJECT_CHARS
from zmqchat.protocol.client_events import Send
from zmqchat.protocol.event_decoder import validate_send
from zmqchat.protocol.names import is_blank, one_line
from zmqchat.protocol.scopes import Scope
from zmqchat.store.channels.routes import answer_key
from zmqchat.store.db.visibility import Viewer, may_see
from zmqchat.web.api import messages
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation
from zmqchat.web.rest.services import Services
from zmqchat.web.server.http import MAX_MESSAGE_BODY_BYTES


class MailboxChoice(msgspec.Struct):
    """A mailbox that an agent can write from."""

    id: str
    address: str


class NewMail(msgspec.Struct, rename="camel"):
    """An e-mail that starts a thread."""

    mailbox: str  # its id
    to: str
    subject: Annotated[str, msgspec.Meta(max_length=MAX_SUBJECT_CHARS)]
    msg: str
    client_id: str
    formatted: bool = False
    generated: bool = False


class NewMailResult(msgspec.Struct):
    """The conversation that has the e-mail."""

    conversation: str


def _list_visible(services: Services, viewer: Viewer) -> dict[str, MailboxConfig]:
    return {one.id: one for one in services.config.mailboxes if may_see(viewer, one.team, None)}


class MailboxChoicesHandler(ApiHandler):
    """The mailboxes of an agent."""

    @override
    @operation(
        "/api/mailboxes",
        Right.AGENT,
        "List the caller's mailboxes",
        response=list[MailboxChoice],
        scope=(Scope.READ, Scope.SEND),
    )
    async def get(self) -> None:
        """These are the enabled mailboxes, without those of teams that are hidden from it."""
        mailboxes = _list_visible(self.services, self.viewer).values()
        self.respond([MailboxChoice(one.id, one.address) for one in mailboxes])


class NewMailHandler(messages.SenderHandler):
    """Writes to an e-mail address."""

    @override
    @operation(
        "/api/mails",
        Right.AGENT,
        "Write a new e-mail",
        request=NewMail,
        response=NewMailResult,
        scope=Scope.SEND,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self) -> None:
        """It starts a conversation, or joins that of `to` if the mailbox has one per sender.

        Later answers have this subject, and no copies. A retry with the same `clientId` and `to`
        sends nothing. It is `forbidden` if the conversation is hidden from the caller.
        """
        body, services, store = self.parse_body(NewMail), self.services, self.services.store
        identity = self.sender_identity(None)
        if (mailbox := _list_visible(services, self.viewer).get(body.mailbox)) is None:
            raise Refused(ErrorCode.NOT_FOUND, "unknown mailbox")
        if is_blank(subject := store.mask(one_line(body.subject))):
            raise InvalidField("subject", "expected a text", reason="required")
        send = Send(
            body.msg,
            identity.user,
            "",
            body.client_id,
            formatted=body.formatted,
            generated=body.generated,
        )
        send = validate_send(send, services.limiter.limits.message_bytes)
        mail = first_mail.FirstMail(
            mailbox,
            MailboxChannel(services, mailbox).check_address(body.to),
            subject,
            answer_key(identity.user, body.client_id),
            lambda customer: make_draft(replace(send, receiver=customer), identity),
        )
        stored = await store.write(first_mail.add, store, self.viewer, mail)
        services.chat.delivery.publish([stored])
        self.respond(NewMailResult(stored.message.conversation))
