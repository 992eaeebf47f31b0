"""Team members' devices: one per sign-in, each with an optional push subscription.

A *sign-in* is a login session in one browser, and ``sign_in`` is its id. Every read checks that the
sign-in is still valid, and `clean_up` deletes the other devices periodically.
"""

import secrets
from collections.abc import Iterator
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.store.accounts import access_checks
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import (
    AUDITOR_DISABLED_AT,
    DeviceTable,
    SignOutTable,
    UserTable,
    fetch_rows,
)

# How long a sign-in lasts after its last use.
SHORT_TTL_MS = 12 * 3600 * 1000
LONG_TTL_MS = 30 * 24 * 3600 * 1000  # for installed apps and devices with push notifications
USE_UPDATE_INTERVAL_MS = 5 * 60_000  # the time of last use is written at most this often
MAX_DEVICES = 50  # per team member
PUSH_ONLY_PREFIX = "push-"  # marks a sign-in id that no cookie or token contains
_NO_SUBSCRIPTION = {"endpoint": None, "p256dh": None, "auth": None}


class PushSubscription(NamedTuple):
    """A browser's push URL and its base64url-encoded keys."""

    endpoint: str
    p256dh: str
    auth: str


class Device(NamedTuple):
    """A browser or installed app in which a team member is signed in."""

    id: str
    user: str
    sign_in: str
    label: str
    is_installed: bool
    used_at_ms: int
    expires_at_ms: int
    language: str  # "" if unknown
    subscription: PushSubscription | None

    @property
    def is_long_lived(self) -> bool:
        return self.expires_at_ms > self.used_at_ms + SHORT_TTL_MS


class DeviceUpdate(NamedTuple):
    """Device properties taken from a request. The defaults leave the stored values unchanged."""

    label: str = ""
    # False never clears the stored flag, because browser tabs can share the installed app's cookie.
    installed: bool = False
    language: str = ""
    subscription: PushSubscription | None = None
    end_s: int | None = None  # the device's lifetime is not extended beyond this time

    def apply(self, device: Device) -> Device:
        return device._replace(
            label=device.label or self.label,
            is_installed=self.installed or device.is_installed,
            language=self.language or device.language,
            subscription=self.subscription or device.subscription,
        )


def find(database: Database, device_id: str, now_ms: int) -> Device | None:
    return next(iter(_read(database, _is_valid(now_ms), DeviceTable.key == device_id)), None)


def list_for_user(database: Database, user: str, now_ms: int) -> list[Device]:
    """List a user's devices, most recently used first."""
    return _read(database, _is_valid(now_ms), UserTable.name == user)


def list_subscribed(database: Database, now_ms: int) -> list[Device]:
    return list(map(_to_device, _select_subscribed(database, now_ms)))


def select_subscribed(now_ms: int) -> Any:
    return _select(_is_valid(now_ms), DeviceTable.endpoint.is_null(False))


_select_subscribed = PreparedQuery(select_subscribed)


def record_use(
    transactions: Transactions, user: str, sign_in: str, password_version: int, update: DeviceUpdate
) -> Device:
    """Create or update the device of a sign-in, and extend its lifetime.

    A new device beyond `MAX_DEVICES` replaces an old one. Raises `Refused` if the sign-in has been
    revoked.
    """
    database, matches_sign_in = transactions.database, DeviceTable.sign_in == sign_in
    cutoff_ms = transactions.now_ms() - USE_UPDATE_INTERVAL_MS
    for device in map(_to_device, _select_signed_in(transactions.reader, sign_in)):
        if device.used_at_ms > cutoff_ms and update.apply(device) == device:
            return device  # the usual case, without a write transaction
    with transactions.serialized() as now_ms:
        if not _read(database, matches_sign_in):
            _create(database, now_ms, user, sign_in, password_version)
        signed_in_devices = _read(database, matches_sign_in, _is_signed_in())
        if not signed_in_devices:
            raise Refused(ErrorCode.UNAUTHENTICATED, "this session was signed out")
        if update.subscription is not None:
            # The subscription may still be stored with this browser's previous sign-in.
            _unsubscribe(database, DeviceTable.endpoint == update.subscription.endpoint)
        values = _to_columns(update.apply(signed_in_devices[0]), now_ms, update.end_s)
        DeviceTable.update(values).where(matches_sign_in).execute(database)
        return _read(database, matches_sign_in)[0]


def _create(database: Database, now_ms: int, user: str, sign_in: str, version: int) -> None:
    owner = UserTable.select(UserTable.id).where(UserTable.name == user).scalar(database)
    if owner is None:
        raise Refused(ErrorCode.UNAUTHENTICATED, "no such account")
    _make_room(database, now_ms, user)
    times = {"created_at": now_ms, "used_at": now_ms, "expires_at": now_ms}
    DeviceTable.insert(
        key=secrets.token_hex(16), owner=owner, sign_in=sign_in, password_version=version, **times
    ).execute(database)


def _make_room(database: Database, now_ms: int, user: str) -> None:
    """Sign out the least recently used devices above the limit; those with push go last."""
    existing = list_for_user(database, user, now_ms)
    existing.sort(key=lambda device: device.subscription is None)
    for device in existing[MAX_DEVICES - 1 :]:
        revoke(database, now_ms, device.sign_in)


def _to_columns(device: Device, now_ms: int, end_s: int | None) -> dict[str, Any]:
    subscription = device.subscription
    ttl_ms = LONG_TTL_MS if device.is_installed or subscription else SHORT_TTL_MS
    expiry_ms = now_ms + ttl_ms if end_s is None else min(now_ms + ttl_ms, end_s * 1000)
    return {
        "label": device.label,
        "language": device.language,
        "is_installed": device.is_installed,
        "used_at": now_ms,
        "expires_at": max(device.expires_at_ms, expiry_ms),  # never shortens the lifetime
        **(subscription._asdict() if subscription else {}),
    }


def unsubscribe(transactions: Transactions, sign_in: str) -> None:
    with transactions.write():
        _unsubscribe(transactions.database, DeviceTable.sign_in == sign_in)


def remove_endpoint(transactions: Transactions, endpoint: str) -> None:
    """Remove a subscription that the push service reports as gone. The sign-in stays valid."""
    with transactions.write():
        _unsubscribe(transactions.database, DeviceTable.endpoint == endpoint)


def _unsubscribe(database: Database, where: Any) -> None:
    is_push_only = DeviceTable.sign_in.startswith(PUSH_ONLY_PREFIX)
    DeviceTable.delete().where(where, is_push_only).execute(database)
    DeviceTable.update(_NO_SUBSCRIPTION).where(where).execute(database)


def sign_out(transactions: Transactions, sign_in: str) -> None:
    """Revoke a sign-in, and remove its device if it has one."""
    with transactions.serialized() as now_ms:
        revoke(transactions.database, now_ms, sign_in)


def revoke(database: Database, now_ms: int, sign_in: str) -> None:
    """Like `sign_out`, but inside a transaction."""
    access_checks.revoke(database, now_ms, sign_in)
    _remove(database, now_ms, _read(database, DeviceTable.sign_in == sign_in))


def keep_for_push_only(database: Database, now_ms: int, sign_in: str) -> None:
    """Revoke a sign-in inside a transaction, but keep its device if that has a subscription.

    The device gets the id ``PUSH_ONLY_PREFIX + sign_in``, and is deleted with its subscription.
    """
    matches_sign_in = DeviceTable.sign_in == sign_in
    for device in _read(database, matches_sign_in, _is_valid(now_ms)):
        if device.subscription is not None:
            access_checks.revoke(database, now_ms, sign_in, until_ms=device.expires_at_ms)
            update = DeviceTable.update(sign_in=PUSH_ONLY_PREFIX + sign_in)
            update.where(matches_sign_in).execute(database)
    revoke(database, now_ms, sign_in)


def clean_up(transactions: Transactions) -> None:
    """Remove invalid devices, without a write transaction if there is nothing to do."""
    if _list_invalid(transactions.reader, transactions.now_ms()):
        with transactions.serialized() as now_ms:
            _remove(transactions.database, now_ms, _list_invalid(transactions.database, now_ms))


def _list_invalid(database: Database, now_ms: int) -> list[Device]:
    return _read(database, ~_is_valid(now_ms))


def remove_invalid(database: Database, now_ms: int, user: str) -> None:
    """Delete the devices of a user's expired and revoked sign-ins, inside a transaction."""
    _remove(database, now_ms, _read(database, UserTable.name == user, ~_is_valid(now_ms)))


def _remove(database: Database, now_ms: int, devices: list[Device]) -> None:
    for device in devices:
        if device.is_long_lived:
            access_checks.revoke(database, now_ms, device.sign_in, until_ms=device.expires_at_ms)
        DeviceTable.delete().where(DeviceTable.key == device.id).execute(database)


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    """Yield the person's devices, without their push credentials."""
    for device in _read(database, UserTable.name == name):
        yield {
            "label": device.label,
            "installed": device.is_installed,
            "push": device.subscription is not None,
            "language": device.language,
            "usedAt": iso_time(device.used_at_ms),
        }


def _is_valid(now_ms: int) -> Any:
    return _is_signed_in() & (DeviceTable.expires_at > now_ms)


def _is_signed_in() -> Any:
    revoked = SignOutTable.select().where(SignOutTable.sign_in == DeviceTable.sign_in)
    return (
        (UserTable.disabled_at.is_null() | (UserTable.disabled_at == AUDITOR_DISABLED_AT))
        & (UserTable.role != Role.CUSTOMER)
        & (UserTable.password_version == DeviceTable.password_version)
        & ~fn.EXISTS(revoked)
    )


def _read(database: Database, *conditions: Any) -> list[Device]:
    return [_to_device(row) for row in fetch_rows(database, _select(*conditions))]


@PreparedQuery
def _select_signed_in(sign_in: str) -> Any:
    return _select(DeviceTable.sign_in == sign_in, _is_signed_in())


def _select(*conditions: Any) -> Any:
    table = DeviceTable
    query = table.select(
        table.key,
        UserTable.name,
        table.sign_in,
        table.label,
        table.is_installed,
        table.used_at,
        table.expires_at,
        table.language,
        table.endpoint,
        table.p256dh,
        table.auth,
    ).join(UserTable)
    return query.where(*conditions).order_by(table.used_at.desc(), table.id.desc())


def _to_device(row: tuple[Any, ...]) -> Device:
    key, user, sign_in, label, is_installed, used_at, expires_at, language, *push = row
    subscription = PushSubscription(*push) if push[0] else None
    return Device(
        key, user, sign_in, label, bool(is_installed), used_at, expires_at, language, subscription
    )
