"""REST API for the push subscriptions of a team member's devices."""

from typing import Annotated, override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.alerts.delivery import AlertDelivery
from zmqchat.outbound.outbound import SendResult
from zmqchat.protocol.web_push import check_subscription
from zmqchat.store.accounts import devices
from zmqchat.store.accounts.devices import DeviceUpdate, PushSubscription
from zmqchat.web.api.auth.sign_in import AuthHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import HEX_ID, operation


class PushKey(msgspec.Struct):
    """The cluster's public VAPID key, in base64url."""

    key: str


class SubscriptionKeys(msgspec.Struct):
    """A browser's encryption keys, in base64url."""

    p256dh: str
    auth: str


class NewSubscription(msgspec.Struct):
    """The result of `PushSubscription.toJSON()`, and the language for notifications."""

    endpoint: str
    keys: SubscriptionKeys
    language: Annotated[str, msgspec.Meta(max_length=32)] = ""


class PushKeyHandler(ApiHandler):
    """The key that browsers subscribe with."""

    @override
    @operation(
        "/api/push/key",
        Right.AGENT,
        "Get the public key for web push",
        response=PushKey,
        accounts_only=True,
    )
    async def get(self) -> None:
        self.respond(PushKey(await self.services.component(AlertDelivery).push_key()))


class PushSubscribeHandler(AuthHandler):
    """Stores the subscription of the caller's device."""

    @override
    @operation(
        "/api/push/subscribe",
        Right.AGENT,
        "Turn on push notifications for this device",
        request=NewSubscription,
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Replaces the subscription of the current sign-in; safe to repeat."""
        body = self.parse_body(NewSubscription)
        subscription = PushSubscription(body.endpoint, body.keys.p256dh, body.keys.auth)
        check_subscription(*subscription, allow_http=self.services.config.alerts.internal_push)
        update = DeviceUpdate(subscription=subscription, language=body.language)
        await self.record_device_use(self.caller, update)
        self.respond(None)


class PushUnsubscribeHandler(ApiHandler):
    """Removes the subscription of the caller's device."""

    @override
    @operation(
        "/api/push/unsubscribe",
        Right.AGENT,
        "Turn off push notifications for this device",
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        await self.services.store.write(devices.unsubscribe, self.caller.sign_in)
        self.respond(None)


class PushTestHandler(ApiHandler):
    """Tests one of the caller's devices."""

    @override
    @operation(
        "/api/me/devices/{id}/test",
        Right.AGENT,
        "Send a test notification to one of your devices",
        response=SendResult,
        accounts_only=True,
        params={"id": HEX_ID},
    )
    async def post(self, device_id: str) -> None:
        """Returns the push service's response, or the `reason` why it was not contacted.

        After status 404 or 410, the subscription is removed.
        """
        services = self.services
        device = await services.store.read(devices.find, device_id, services.clock.now_ms())
        if device is None or device.user != self.caller.user:
            raise Refused(ErrorCode.NOT_FOUND, "unknown device")
        self.respond(await services.component(AlertDelivery).send_test_push(device))
