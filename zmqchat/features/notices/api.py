"""REST API for *Write to all*.

The page fills in the placeholders, as for any saved reply. It sends the messages in several
requests with one client id, and repeats each until a node has responded. A transaction stores only
a few messages, so that chats pass between them.
"""

import itertools
from collections.abc import Sequence
from typing import Annotated, override

import msgspec
from msgspec.structs import replace

from zmqchat.chat.messages.delivery import make_draft
from zmqchat.errors import InvalidField
from zmqchat.features.notices import candidates, recipients, sending
from zmqchat.features.notices.recipients import (
    Candidate,
    Notice,
    NoticeRecipient,
    Reach,
    SkipReason,
)
from zmqchat.protocol.client_events import Role, Send
from zmqchat.protocol.customer_profile import MAX_FIELDS
from zmqchat.protocol.delivery import TEMPLATE_PREFIX
from zmqchat.protocol.event_decoder import validate_send
from zmqchat.protocol.names import check_name
from zmqchat.protocol.scopes import Scope
from zmqchat.store.db.lockstep import MAX_TERMS
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.visibility import write_denied_error
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler, check_user_name
from zmqchat.web.rest.operations import operation
from zmqchat.web.server.http import MAX_MESSAGE_BODY_BYTES

MAX_CONVERSATIONS = 500
MESSAGES_PER_TRANSACTION = 10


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
        caller = self.caller
        return Notice(self.viewer, caller.user, client_id, blanks, caller.role is Role.BOT)

    async def read_candidates(self, notice: Notice, names: Sequence[str]) -> list[Candidate]:
        if len(set(map(check_user_name, names))) < len(names):
            raise InvalidField("conversation", "expected each only once", reason="duplicate")
        store, outbound = self.services.store, self.services.outbound
        found = []
        for batch in itertools.batched(names, MAX_TERMS, strict=False):  # chats share the threads
            found += await store.read(candidates.read, store, outbound, notice, batch)
        return found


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
        """A blank's value is the customer's [trusted field](team-rules.md#customer-fields)."""
        body = self.parse_body(NoticePreviewRequest)
        notice = self.check_notice(body.client_id, body.blanks)
        found = await self.read_candidates(notice, body.conversations)
        await self.respond_large(recipients.choose(found))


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
        found = await self.read_candidates(notice, [one.conversation for one in body.messages])
        chosen = recipients.choose(found)
        due = [
            replace(draft, conversation=one.conversation, receiver=one.conversation)
            for one, draft in zip(chosen, drafts, strict=True)
            if not one.skipped
        ]
        chat_only = {
            one.conversation
            for one, candidate in zip(chosen, found, strict=True)
            if one.reach is Reach.CHAT or not candidate.is_reply
        }
        store, outcomes = services.store, dict[str, sending.SendOutcome]()
        for batch in itertools.batched(due, MESSAGES_PER_TRANSACTION, strict=False):
            new = await store.write(sending.send, store, notice, batch, chat_only)
            services.chat.delivery.publish([x for x in new.values() if isinstance(x, Stored)])
            outcomes |= new
        self.respond(
            [_to_result(x.conversation, x.skipped or outcomes[x.conversation]) for x in chosen]
        )

    def _make_draft(self, message: NoticeMessage, client_id: str) -> Draft:
        caller, limits = self.caller, self.services.limiter.limits
        name = check_user_name(message.conversation)
        send = Send(message.msg, caller.user, name, client_id, formatted=message.formatted)
        return make_draft(validate_send(send, limits.message_bytes), caller)


def _to_result(name: str, outcome: sending.SendOutcome) -> NoticeResult:
    if isinstance(outcome, SkipReason):
        return NoticeResult(name, skipped=outcome)
    return NoticeResult(name, outcome if isinstance(outcome, int) else outcome.message.seq)
