"""REST API for the delivery states of answers."""

from __future__ import annotations

import msgspec

from zmqchat.protocol.delivery import DeliveryReport, MailOutlook
from zmqchat.store.messages import delivery_states
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class DeliveryOverview(msgspec.Struct):
    """How answers reach a customer who has left, and what became of the earlier ones."""

    mail: MailOutlook
    states: list[DeliveryReport]


class SendNow(msgspec.Struct):
    """Whether answers that failed, or were not confirmed, are included."""

    again: bool = False


class DeliveryHandler(ApiHandler):
    """The delivery of a conversation's answers outside the chat."""

    @operation(
        "/api/conversations/{user}/delivery",
        Right.AGENT,
        "Get the delivery states of a conversation's answers",
        response=DeliveryOverview,
    )
    async def get(self, user: str) -> None:
        """`states` has the newest 500 [delivery states](protocol.md#delivery-states), oldest first.

        `mail.status` is `ready` if unread answers are e-mailed, and otherwise `no_address`,
        `bad_address`, `unsubscribed`, `off` or `failing`.
        """
        await self._respond_with_overview(await self.checked_conversation(user))

    @operation(
        "/api/conversations/{user}/delivery",
        Right.AGENT,
        "E-mail a conversation's unread answers now",
        request=SendNow,
        response=DeliveryOverview,
    )
    async def post(self, user: str) -> None:
        """The queued answers become due. They are still held back while the customer is online.

        With `again`, unread answers that are `failed` or `unknown` get a new attempt, at most the
        newest 20. It is `forbidden` if `mail.status` is `no_address`, `unsubscribed` or `off`.
        """
        name = await self.checked_conversation(user)
        await self.services.outbound.mailer.send_now(name, again=self.parse_body(SendNow).again)
        await self._respond_with_overview(name)

    async def _respond_with_overview(self, name: str) -> None:
        services = self.services
        # In this order, an answer that is sent in between is in both parts, not in neither.
        mail = await services.outbound.mailer.read_outlook(name)
        states = await services.store.read(delivery_states.list_reports, name)
        self.respond(DeliveryOverview(mail, states))
