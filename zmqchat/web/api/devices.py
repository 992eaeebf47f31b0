"""REST API for a team member's own devices and alert preferences."""

import asyncio
from typing import Any, override
from urllib.parse import quote

import msgspec
from msgspec import UNSET, UnsetType

from zmqchat.config.formats import LANGUAGE, ORIGIN
from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.protocol.client_events import Number
from zmqchat.store.accounts import accounts, devices, profiles
from zmqchat.store.accounts.devices import Device, DeviceUpdate
from zmqchat.store.notifications import alert_preferences
from zmqchat.store.notifications.alert_preferences import AlertPreferences, QuietHours
from zmqchat.web.api.auth.sign_in import AuthHandler
from zmqchat.web.auth.qr_code import make_qr_code
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import HEX_ID, operation

MAX_PAUSE_MS = 366 * 24 * 3600 * 1000
MAX_ORIGIN_CHARS = 300


class DeviceReport(msgspec.Struct):
    """The device's language, and whether the desk is installed on it as an app."""

    installed: bool = False
    language: str = ""


class OwnDevice(msgspec.Struct, rename="camel"):
    """A device on which the caller is signed in."""

    id: str
    label: str  # "" for an unknown browser
    current: bool
    installed: bool
    push: bool
    used_at: int  # milliseconds since 1970


class PhoneLink(msgspec.Struct, rename="camel"):
    """A link to the sign-in page, with the caller's name filled in."""

    url: str
    qr_code: str  # a data URL


class OwnAlerts(msgspec.Struct, rename="camel"):
    """The caller's alert preferences."""

    paused_until: int | None  # milliseconds since 1970
    quiet_hours: QuietHours | None
    email: bool
    single_session: bool  # whether opening the desk disconnects the other devices
    has_mail_server: bool  # whether the mail settings are complete


class OwnAlertsChange(msgspec.Struct, rename="camel"):
    """Changes to the alert preferences; omitted fields are left unchanged."""

    paused_until: Number | UnsetType | None = UNSET
    quiet_hours: QuietHours | UnsetType | None = UNSET
    email: bool | UnsetType = UNSET


def _to_own_device(device: Device, sign_in: str) -> OwnDevice:
    return OwnDevice(
        device.id,
        device.label,
        current=device.sign_in == sign_in,
        installed=device.is_installed,
        push=device.subscription is not None,
        used_at=device.used_at_ms,
    )


class CurrentDeviceHandler(AuthHandler):
    """The device that sends the request."""

    auditors_may_post = True

    @override
    @operation(
        "/api/me/device",
        Right.AGENT,
        "Describe this device",
        request=DeviceReport,
        response=OwnDevice,
        accounts_only=True,
    )
    async def post(self) -> None:
        """A device with the desk installed as an app stays signed in for 30 days after last use.

        `language` applies to this device's notifications and to your alert e-mails.
        """
        body, store, user = self.parse_body(DeviceReport), self.services.store, self.caller.user
        language = body.language.lower()
        if language and not LANGUAGE.is_valid(language):
            raise InvalidField("language", f"expected {LANGUAGE.expected}")
        update = DeviceUpdate(installed=body.installed, language=language)
        device = await self.record_device_use(self.caller, update)
        if language and language != (await store.read(alert_preferences.get, user)).language:
            await store.write(alert_preferences.update, user, language=language)
        self.respond(_to_own_device(device, self.caller.sign_in))


class DevicesHandler(AuthHandler):
    """The caller's devices."""

    @override
    @operation(
        "/api/me/devices",
        Right.AGENT,
        "List your devices, most recently used first",
        response=list[OwnDevice],
        accounts_only=True,
    )
    async def get(self) -> None:
        now_ms = self.services.clock.now_ms()
        own_devices = await self.services.store.read(
            devices.list_for_user, self.caller.user, now_ms
        )
        self.respond([_to_own_device(device, self.caller.sign_in) for device in own_devices])


class PhoneLinkHandler(AuthHandler):
    """The QR code for adding a phone."""

    @override
    @operation(
        "/api/me/phone-link",
        Right.AGENT,
        "Get a QR code that opens the sign-in page on your phone",
        query={"origin": str},
        response=PhoneLink,
        accounts_only=True,
    )
    async def get(self) -> None:
        """`origin` is the chat's address, such as `https://chat.example.com`.

        The link contains no secret: the phone signs in like any other device.
        """
        origin = self.get_query_argument("origin", "")
        if len(origin) > MAX_ORIGIN_CHARS or not ORIGIN.is_valid(origin):
            text = f"expected {ORIGIN.expected}, of at most {MAX_ORIGIN_CHARS} characters"
            raise InvalidField("origin", text)
        account = await self.services.store.read(accounts.get, self.caller.user)
        name = profiles.sign_in_name(account, self.services.config.support.account)
        url = f"{origin}/sign-in#name={quote(name, safe='@')}"
        self.respond(PhoneLink(url, await asyncio.to_thread(make_qr_code, url)))


class RemoveDeviceHandler(AuthHandler):
    """Signs out one of the caller's devices."""

    auditors_may_post = True

    @override
    @operation(
        "/api/me/devices/{id}/remove",
        Right.AGENT,
        "Sign out one of your devices",
        response=None,
        accounts_only=True,
        params={"id": HEX_ID},
    )
    async def post(self, device_id: str) -> None:
        """The device's sessions are closed on all nodes, and it receives no more notifications."""
        services = self.services
        device = await services.store.read(devices.find, device_id, services.clock.now_ms())
        if device is None or device.user != self.caller.user:
            raise Refused(ErrorCode.NOT_FOUND, "you have no such device")
        await self.sign_ins.sign_out(self.caller._replace(sign_in=device.sign_in), self.request)
        services.chat.notify_account_changed()
        if device.sign_in == self.caller.sign_in:
            self.delete_cookie()
        self.respond(None)


class OwnAlertsHandler(AuthHandler):
    """The caller's alert preferences."""

    @override
    @operation(
        "/api/me/alerts",
        Right.AGENT,
        "Get your alert preferences",
        response=OwnAlerts,
        accounts_only=True,
    )
    async def get(self) -> None:
        self._respond_with(await self.services.store.read(alert_preferences.get, self.caller.user))

    @override
    @operation(
        "/api/me/alerts",
        Right.AGENT,
        "Change your alert preferences",
        request=OwnAlertsChange,
        response=OwnAlerts,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Send only the fields to change; `null` removes `pausedUntil` or `quietHours`."""
        changes, store = self._read_changes(), self.services.store
        preferences = await store.write(alert_preferences.update, self.caller.user, **changes)
        if "paused_until" in changes:
            self.services.chat.pauses.on_change()
        self._respond_with(preferences)

    def _read_changes(self) -> dict[str, Any]:
        body, now_ms = self.parse_body(OwnAlertsChange), self.services.clock.now_ms()
        if isinstance(body.quiet_hours, QuietHours):
            body.quiet_hours.check()
        until_ms = body.paused_until
        if isinstance(until_ms, int) and not now_ms < until_ms <= now_ms + MAX_PAUSE_MS:
            text = "expected a time within the next year, in milliseconds since 1970"
            raise InvalidField("pausedUntil", text, reason="time_out_of_range")
        fields = msgspec.structs.asdict(body)
        return {name: value for name, value in fields.items() if value is not UNSET}

    def _respond_with(self, preferences: AlertPreferences) -> None:
        is_paused = (preferences.paused_until or 0) > self.services.clock.now_ms()
        self.respond(
            OwnAlerts(
                preferences.paused_until if is_paused else None,
                preferences.quiet_hours,
                preferences.email,
                self.services.config.has_single_session(self.caller.role),
                self.services.outbound.can_send_mail,
            )
        )
