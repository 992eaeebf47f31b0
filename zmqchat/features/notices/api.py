"""REST API for *Write to all*.

The page fills in the placeholders, as for any saved reply. It sends the messages in several
requests with one client id, and repeats each until a node has responded. Every message has its own
short transaction, so that chats pass between them.
"""

from collections.abc import Sequence
from typing import Annotated, override

import msgspec
from msgspec.structs import replace

from zmqchat.chat.messages.delivery import make_draft
from zmqchat.errors import InvalidField
from zmqchat.features.notices import recipients, sending
from zmqchat.features.notices.recipients import Notice, NoticeRecipient, SkipReason
from zmqchat.protocol.client_events import Send
from zmqchat.protocol.customer_profile import MAX_FIELDS
from zmqchat.protocol.delivery import TEMPLATE_PREFIX
from zmqchat.protocol.event_decoder import validate_send
from zmqchat.protocol.names import check_name
from zmqchat.protocol.scopes import Scope
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.db.records import Draft
from zmqchat.store.db.visibility import write_denied_error
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler, check_user_name
from zmqchat.web.rest.operations import operation
from zmqchat.web.server.http import MAX_MESSAGE_BODY_BYTES

MAX_CONVERSATIONS = 500


class NoticePreviewRequest(msgspec.Struct, rename="camel"):
    """The selected conversations, and the names of the blanks in the notice's text."""

    client_id: str
    conversations: Annotated[list[str], msgspec.Meta(max_length=MAX_CONVERSATIONS)]
    blanks: Annotated[list[str], msgspec.Meta(max_length=MAX_FIELDS)] = []


class NoticeMessage(msgspec.Struct, rename="camel"):
    """One customer's text."""

    conversation: str
    msg: str
    formatted: bool = False


class NewNotice(msgspec.Struct, rename="camel"):
    """Some or all messages of a notice."""

    client_id: str
    messages: Annotated[list[NoticeMessage], msgspec.Meta(max_length=MAX_CONVERSATIONS)]


class NoticeResult(msgspec.Struct, rename="camel"):
    """What became of one message. It has either `seq` or `skipped`."""

    conversation: str
    seq: int | None = None
    skipped: SkipReason | None = None


class NoticeHandler(ApiHandler):
    """Base class of the preview and the sending, which skip the same conversations."""

    def check_notice(self, client_id: str, blanks: Sequence[str] = ()) -> Notice:
        if self.viewer.auditor:
            raise write_denied_error(self.viewer, None)
        if check_name(client_id, "clientId").startswith(TEMPLATE_PREFIX):
            raise InvalidField("clientId", f"must not start with {TEMPLATE_PREFIX!r}")
        return Notice(self.viewer, self.caller.user, client_id, blanks)

    async def choose(self, notice: Notice, names: Sequence[str]) -> list[NoticeRecipient]:
        if len(set(map(check_user_name, names))) < len(names):
            raise InvalidField("conversation", "expected each only once", reason="duplicate")
        store, outbound = self.services.store, self.services.outbound
        return recipients.choose(
            [await store.read(recipients.read_candidate, outbound, notice, one) for one in names]
        )


class NoticePreviewHandler(NoticeHandler):
    """Shows who would get a notice."""

    @override
    @operation(
        "/api/notices/preview",
        Right.AGENT,
        "List who would get a notice, and who would be skipped",
        request=NoticePreviewRequest,
        response=list[NoticeRecipient],
        scope=Scope.READ,
        read_only=True,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self) -> None:
        """A blank's value is the customer's field of that name, from her site or its back end."""
        body = self.parse_body(NoticePreviewRequest)
        notice = self.check_notice(body.client_id, body.blanks)
        await self.respond_large(await self.choose(notice, body.conversations))


class NoticesHandler(NoticeHandler):
    """Sends a notice."""

    @override
    @operation(
        "/api/notices",
        Right.AGENT,
        "Send a notice to many customers",
        request=NewNotice,
        response=list[NoticeResult],
        scope=Scope.SEND,
        urgency=Urgency.ACTION,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self) -> None:
        """Each message is `interim`, goes to nobody in Cc, and leaves its case as it is.

        A person gets one message per `clientId`, so repeat the request after any failure.
        The results are in the order of the messages; see [the rules](inbox-rules.md#write-to-all).
        """
        body, services = self.parse_body(NewNotice), self.services
        notice = self.check_notice(body.client_id)
        services.limiter.events.check(self.caller.user, len(self.request.body), agent=True)
        drafts = [self._make_draft(one, body.client_id) for one in body.messages]
        chosen = await self.choose(notice, [one.conversation for one in body.messages])
        self.respond(
            [
                NoticeResult(one.conversation, skipped=one.skipped)
                if one.skipped
                else await self._send(notice, draft, one.conversation)
                for one, draft in zip(chosen, drafts, strict=True)
            ]
        )

    def _make_draft(self, message: NoticeMessage, client_id: str) -> Draft:
        caller, limits = self.caller, self.services.limiter.limits
        name = check_user_name(message.conversation)
        send = Send(message.msg, caller.user, name, client_id, formatted=message.formatted)
        return make_draft(validate_send(send, limits.message_bytes), caller)

    async def _send(self, notice: Notice, draft: Draft, name: str) -> NoticeResult:
        store, draft = self.services.store, replace(draft, conversation=name, receiver=name)
        stored = await store.write(sending.send, store, notice, draft)
        if isinstance(stored, SkipReason):
            return NoticeResult(name, skipped=stored)
        if isinstance(stored, int):
            return NoticeResult(name, stored)
        self.services.chat.delivery.publish([stored])
        return NoticeResult(name, stored.message.seq)
