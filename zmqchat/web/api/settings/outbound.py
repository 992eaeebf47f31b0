"""REST handlers that test e-mail and webhooks."""

from typing import override

import msgspec

from zmqchat.errors import InvalidField
from zmqchat.outbound.outbound import SendResult
from zmqchat.protocol.customer_profile import clean_email, smtp_address
from zmqchat.protocol.scopes import Scope
from zmqchat.store.outbound.deliveries import WebhookDelivery
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class MailTest(msgspec.Struct):
    """The recipient of a test e-mail."""

    to: str
    language: str = "en"


class MailTestHandler(ApiHandler):
    """Tests the mail settings."""

    @override
    @operation(
        "/api/mail/test",
        Right.ADMIN,
        "Send a test e-mail",
        request=MailTest,
        response=SendResult,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        """Returns the reply of the mail server, or the `reason` why it was not contacted.

        `causeCode` is `no_starttls` if the server does not offer STARTTLS.
        """
        body = self.parse_body(MailTest)
        try:
            to = clean_email(body.to)
        except ValueError:
            to = ""
        if not to:
            raise InvalidField("to", "expected an e-mail address", reason="invalid_email")
        await self.services.settings.reload()  # another node may just have saved it
        self.respond(await self.services.outbound.send_test_mail(smtp_address(to), body.language))


class WebhookTestHandler(ApiHandler):
    """Tests a webhook."""

    @override
    @operation(
        "/api/webhooks/{item}/test",
        Right.ADMIN,
        "Send a test event to a webhook",
        response=SendResult,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, card_id: str) -> None:
        """Returns the start of the response, or the `reason` why the webhook was not contacted."""
        await self.services.settings.reload()  # another node may just have saved it
        self.respond(await self.services.outbound.send_test_webhook(card_id))


class WebhookDeliveriesHandler(ApiHandler):
    """The webhook delivery log."""

    @override
    @operation(
        "/api/webhooks/{item}/deliveries",
        Right.ADMIN,
        "List the latest deliveries to a webhook",
        response=list[WebhookDelivery],
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self, card_id: str) -> None:
        """At most 50 attempts, newest first. `status` is null if there was no response."""
        self.respond(await self.services.outbound.webhook_deliveries(card_id))
