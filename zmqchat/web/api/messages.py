"""REST API for sending messages without a WebSocket, now or later.

A *held* message is delivered only if its sender releases it before the hold expires.
"""

import enum
from typing import override

import msgspec

from zmqchat.chat.sessions.permissions import Identity, check_read_scope
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import Route
from zmqchat.protocol.client_events import Number, Send, Seq
from zmqchat.protocol.event_decoder import validate_send
from zmqchat.protocol.names import check_name
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.server_events import Receipt, ScheduledMessage
from zmqchat.store.db.paging import first_page
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.messages import scheduled_lists
from zmqchat.web.auth.authentication import OpenAuthenticator
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler, check_user_name
from zmqchat.web.rest.inapplicable import require_for
from zmqchat.web.rest.operations import operation
from zmqchat.web.server.http import MAX_MESSAGE_BODY_BYTES

MAX_DELAY_MS = 366 * 24 * 3600 * 1000
PAGE_ROWS = 50  # kept small, since each row can be up to 64 KiB

_LIMIT_LABELS = {  # metric label for each error code
    ErrorCode.MESSAGE_TOO_LARGE: "message_bytes",
    ErrorCode.TOO_MANY_SCHEDULED: "scheduled_messages",
}


class NewMessage(msgspec.Struct, rename="camel"):
    """The data of a MESSAGE event; at most one of the last three fields may be set."""

    msg: str
    sender: str | None = None  # defaults to the caller
    receiver: str | None = None  # defaults to the desk for customers
    client_id: str | None = None
    file: str | None = None
    route: Route | None = None  # selects the team if this message creates the conversation
    reply_to: Seq | None = None
    reply_route: Number | None = None
    formatted: bool = False  # only for agents and bots
    buttons: tuple[str, ...] = ()  # only for agents and bots
    generated: bool = False  # only for agents and bots
    interim: bool | None = None  # only for bots: a notice, which answers nothing
    start_done: bool | None = None  # only with `interim`: a conversation that it creates is done
    seq: Seq | None = None  # only for bots: the newest message that it has seen
    wants_person: bool = False  # only for customers
    hold_if_answered: bool = False  # hold a scheduled answer if a colleague answers first
    deliver_at: Number | None = None  # milliseconds since 1970, by the database's clock
    delay_ms: Number | None = None
    hold_ms: Number | None = None

    def to_event(self, identity: Identity) -> Send:
        """By default, a bot that cannot read the customer's question sends a notice."""
        receiver = self.receiver
        if receiver is None:
            if identity.is_agent:
                raise Refused(ErrorCode.BAD_EVENT, "agents must set `receiver`")
            receiver = identity.desk
        cannot_read = identity.cannot_answer
        is_notice = cannot_read if self.interim is None else self.interim
        starts_done = (cannot_read and is_notice) if self.start_done is None else self.start_done
        return Send(
            self.msg,
            identity.user if self.sender is None else self.sender,
            receiver,
            self.client_id,
            self.file,
            self.route,
            self.reply_to,
            self.formatted,
            self.buttons,
            self.wants_person,
            self.reply_route,
            self.generated,
            is_notice,
            starts_done,
            self.seq,
        )


class SenderAct(enum.StrEnum):
    """A sender's action on a scheduled message."""

    DELIVER = "deliver"
    CANCEL = "cancel"


class ScheduledMessageAct(msgspec.Struct):
    """The body of a request to deliver or cancel a scheduled message."""

    act: SenderAct
    sender: str | None = None
    final: bool = False  # only with `cancel`, for agents and bots


class SenderHandler(ApiHandler):
    """Base class of handlers that send or change messages, under the WebSocket rate limits."""

    def sender_identity(self, sender: str | None) -> Identity:
        """Return the sender's identity. In open mode, the given name is trusted.

        Raises `Limited` if the sender has exceeded the event rate limit.
        """
        authenticator, identity = self.services.access.authenticator, self.caller
        if sender is not None and isinstance(authenticator, OpenAuthenticator):
            identity = authenticator.trust(check_user_name(sender))
        size = len(self.request.body)
        self.services.limiter.events.check(identity.user, size, agent=identity.is_agent)
        return identity


class MessagesHandler(SenderHandler):
    """Sends messages without a WebSocket."""

    @override
    @operation(
        "/api/messages",
        Right.SIGNED_IN,
        "Send a message, now or later",
        request=NewMessage,
        response=Receipt,
        for_sites=True,
        scope=Scope.SEND,
        urgency=Urgency.CHAT,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self) -> None:
        """[The protocol](protocol.md) describes scheduling, retries and limits.

        For a bot's token without the scope `read`, `interim` defaults to true, and so does a
        notice's `startDone`. A `receiver` that cannot be a customer fails with `not_found`.
        """
        body = self.parse_body(NewMessage)
        identity = self.sender_identity(body.sender)
        try:
            self.respond(await self._send(body, identity))
        except Refused as refused:
            if refused.code in _LIMIT_LABELS:
                self.services.limiter.rejection_counts[_LIMIT_LABELS[refused.code]] += 1
            raise

    async def _send(self, body: NewMessage, identity: Identity) -> Receipt:
        check_read_scope(
            identity,
            {
                "replyTo": body.reply_to is not None,
                "replyRoute": body.reply_route is not None,
                "seq": body.seq is not None,
            },
        )
        event = body.to_event(identity)
        return await self.services.chat.scheduled.send(
            validate_send(event, self.services.limiter.limits.message_bytes),
            identity,
            self._due_at(body),
            is_held=body.hold_ms is not None,
            hold_if_answered=body.hold_if_answered,
        )

    def _due_at(self, body: NewMessage) -> int | None:
        """Return a message's delivery time, or the expiry of its hold; None means deliver now."""
        times = (body.deliver_at, body.delay_ms, body.hold_ms)
        is_timed = times != (None, None, None)
        condition = "with `deliverAt`, `delayMs` or `holdMs`"
        require_for(is_timed, condition, holdIfAnswered=body.hold_if_answered)
        if not is_timed:
            return None
        if times.count(None) < 2:
            raise Refused(ErrorCode.BAD_EVENT, "expected one of `deliverAt`, `delayMs`, `holdMs`")
        if body.route is not None:
            raise Refused(ErrorCode.BAD_EVENT, "a scheduled message cannot have a `route`")
        if body.seq is not None:
            raise Refused(ErrorCode.BAD_EVENT, "a scheduled message cannot have `seq`")
        if body.wants_person:
            raise Refused(ErrorCode.BAD_EVENT, "a scheduled message cannot have `wantsPerson`")
        now_ms = self.services.clock.now_ms()
        due_at = body.deliver_at or now_ms + (body.delay_ms or body.hold_ms or 0)
        if due_at > now_ms + MAX_DELAY_MS:
            raise Refused(ErrorCode.BAD_EVENT, "expected a time within a year")
        return due_at if due_at > now_ms or body.hold_ms is not None else None


class ScheduledMessagesHandler(SenderHandler):
    """Scheduled messages."""

    @override
    @operation(
        "/api/messages/scheduled",
        Right.SIGNED_IN,
        "List the caller's scheduled messages",
        query={"after": str, "sender": str},
        response=list[ScheduledMessage],
        extra={"hasMore": bool},
        for_sites=True,
        scope=Scope.READ,
    )
    async def get(self) -> None:
        """The list is sorted by `clientId`, and starts after the id in `after`."""
        identity = self.sender_identity(self.get_query_argument("sender", None))
        after = self.get_query_argument("after", "")
        candidates = await self.services.store.read(
            scheduled_lists.list_by_author, identity.user, after, PAGE_ROWS + 1
        )
        rows, has_more = first_page(candidates, PAGE_ROWS)
        await self.respond_large(rows, hasMore=has_more)


class ScheduledMessageActsHandler(SenderHandler):
    """Actions on a scheduled message."""

    @override
    @operation(
        "/api/messages/scheduled/{clientId}",
        Right.SIGNED_IN,
        "Deliver a scheduled message now, or cancel it",
        request=ScheduledMessageAct,
        response=Receipt,
        for_sites=True,
        scope=Scope.SEND,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self, client_id: str) -> None:
        """`act` is `deliver` or `cancel`.

        After an agent's `cancel` with `final: true`, a late request cannot schedule the message
        again: for at least a day, that fails with `client_id_reused`.
        """
        body = self.parse_body(ScheduledMessageAct)
        identity, messages = self.sender_identity(body.sender), self.services.chat.scheduled
        client_id = check_name(client_id, "clientId")
        can_be_final = body.act is SenderAct.CANCEL and identity.is_agent
        require_for(can_be_final, "with an agent's `cancel`", final=body.final)
        if body.act is SenderAct.DELIVER:
            self.respond(await messages.release(identity, client_id))
        else:
            self.respond(await messages.cancel(identity, client_id, final=body.final))
