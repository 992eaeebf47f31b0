"""REST API for the delivery states of answers."""

from typing import Annotated, override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.outbound.outbound import Outbound
from zmqchat.protocol.channels import MAX_COPIES, ChannelOutlook, ReplyWindow, SentAnswers
from zmqchat.protocol.client_events import Number, Seq
from zmqchat.protocol.delivery import DeliveryReport, MailOutlook
from zmqchat.protocol.names import get_customer_channel
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import allowance
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import reading_once
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import delivery_states
from zmqchat.store.outbound.channel_answers import MAX_LETTER_MESSAGES
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.conversation import ConversationHandler
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.inapplicable import require_for
from zmqchat.web.rest.operations import operation
from zmqchat.web.rest.services import Services


class DeliveryOverview(msgspec.Struct):
    """How unread answers reach a customer, and what became of the earlier ones."""

    mail: MailOutlook
    states: list[DeliveryReport]
    channel: ChannelOutlook | None
    sent: list[SentAnswers]


class SendNow(msgspec.Struct):
    """Whether answers that failed, or were not confirmed, are included."""

    again: bool = False
    seqs: Annotated[list[Seq], msgspec.Meta(max_length=MAX_LETTER_MESSAGES)] | None = None
    arrived: Annotated[list[Seq], msgspec.Meta(max_length=MAX_LETTER_MESSAGES)] | None = None


class ChannelChange(msgspec.Struct, rename="camel"):
    """Changes to where the next answers go; fields that are None are left unchanged."""

    active: bool | None = None
    copies: Annotated[list[str], msgspec.Meta(max_length=MAX_COPIES)] | None = None
    reply_route: Number | None = None


async def _read_overview(services: Services, name: str) -> DeliveryOverview:
    return await services.store.read(_collect_overview, services.outbound, name)


@reading_once()
def _collect_overview(database: Database, outbound: Outbound, name: str) -> DeliveryOverview:
    # In this order, an answer that is sent in between is in both parts, not in neither.
    mail = outbound.mailer.read_outlook(database, name)
    states = delivery_states.list_reports(database, name)
    channel = outbound.channels.read_outlook(database, name, [state.seq for state in states])
    return DeliveryOverview(mail, states, channel, outbound.channels.read_sent(database, name))


class DeliveryHandler(ConversationHandler[DeliveryOverview]):
    """The delivery of a conversation's answers outside the chat."""

    @override
    def read_data(self, database: Database, name: str, _viewer: Viewer) -> DeliveryOverview:
        return _collect_overview(database, self.services.outbound, name)

    @override
    @operation(
        "/api/conversations/{user}/delivery",
        Right.AGENT,
        "Get the delivery states of a conversation's answers",
        response=DeliveryOverview,
        scope=Scope.READ,
    )
    async def get(self, user: str) -> None:
        """`states` has the newest 500 [states](outgoing-mail.md#delivery-states), oldest first.

        `mail.status` is `ready` if unread answers are e-mailed, and otherwise `no_address`,
        `bad_address`, `unsubscribed`, `off` or `failing`. `mail.earlierAddress` has the seqs of the
        unread answers whose last attempt went to another address than `mail.address`.

        `channel` says [where the next answer goes](outgoing-mail.md#channels), and is null if
        there is only the chat. `sent` has the recipients of the newest 200 e-mails from mailboxes.
        """
        self.respond(await self.read_conversation(user))

    @override
    @operation(
        "/api/conversations/{user}/delivery",
        Right.AGENT,
        "E-mail a conversation's unread answers now",
        request=SendNow,
        response=DeliveryOverview,
    )
    async def post(self, user: str) -> None:
        """The queued answers become due. Those that the customer has read are not sent.

        With `again`, unread answers that are `failed` or `unknown` get a new attempt, at most the
        newest 20 and the rest of their letters, or only those in `seqs`. Answers that went to a
        channel go to the same recipients again. For the others, it is `forbidden` if `mail.status`
        is `no_address`, `unsubscribed` or `off`.

        With `arrived`, a list of at most 250 seqs, nothing is sent. Those of these answers that are
        `unknown` become `sent`, which ends a wait that only they have caused.
        """
        name, outbound = await self.checked_conversation(user), self.services.outbound
        body = self.parse_body(SendNow)
        if body.arrived is not None:
            if body.again or body.seqs is not None:
                raise Refused(ErrorCode.BAD_ARGUMENT, "arrived: not allowed with again or seqs")
            recorded = await self.services.store.write(
                delivery_states.confirm_arrival, name, self.viewer, body.arrived
            )
            outbound.mailer.on_recorded(name, recorded)
            self.respond(await _read_overview(self.services, name))
            return
        require_for(body.again, "with `again`", seqs=body.seqs)
        is_retried = body.again and await outbound.channels.send_again(name, self.viewer, body.seqs)
        try:
            await outbound.mailer.send_now(name, again=body.again, seqs=body.seqs)
        except Refused:
            if not (is_retried or get_customer_channel(name)):
                raise
        self.respond(await _read_overview(self.services, name))


class ConversationChannelHandler(ApiHandler):
    """Where a conversation's next answers go."""

    @override
    @operation(
        "/api/conversations/{user}/channel",
        Right.AGENT,
        "Choose the channel or the copies of a conversation's next answers",
        request=ChannelChange,
        response=DeliveryOverview,
    )
    async def post(self, user: str) -> None:
        """With `active: false`, answers stay in the chat; this needs `channel.canUseChat`.

        `copies` replaces the addresses that get a copy, at most 10, for the current mail or for
        that of `replyRoute`. Agents get a CUSTOMER event.
        """
        name, services = await self.checked_conversation(user), self.services
        body = self.parse_body(ChannelChange)
        services.limiter.events.check(self.caller.user, len(self.request.body), agent=True)
        await services.outbound.channels.change_route(
            name, self.viewer, active=body.active, copies=body.copies, reply_route=body.reply_route
        )
        account = await services.store.read(accounts.find, name)
        services.chat.hints.publish_customer(name, account.display_name if account else name)
        self.respond(await _read_overview(services, name))


class ReplyWindowsHandler(ApiHandler):
    """The waiting customers whom a messenger will soon stop accepting answers for."""

    @override
    @operation(
        "/api/reply-windows",
        Right.AGENT,
        "List the reply windows that end soon",
        response=list[ReplyWindow],
    )
    async def get(self) -> None:
        """These are the windows of waiting customers that end within two hours, or have ended.

        At most 500 are listed, the last end first.
        """
        store, now_ms = self.services.store, self.services.clock.now_ms()
        self.respond(
            await store.read(allowance.list_ending_windows, store.messengers, self.viewer, now_ms)
        )
