"""Devices, alert preferences, and the agents who are looking."""

import datetime

import pytest

from tests.features.privacy.persons import exported
from tests.store.accounts.staff import ended, hire
from tests.store.stores import opened
from zmqchat.errors import Refused
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.accounts import absence, accounts, devices, profiles
from zmqchat.store.accounts.devices import LONG_TTL_MS, SHORT_TTL_MS, DeviceUpdate, PushSubscription
from zmqchat.store.notifications import alert_preferences, looking
from zmqchat.store.notifications.alert_preferences import AlertPreferences, QuietHours

START_MS = 1_800_000_000_000
PUSH = PushSubscription("https://push.example/1", "key", "secret")


async def use(store, sign_in, user="ann", **update):
    return await store.write(devices.record_use, user, sign_in, 0, DeviceUpdate(**update))


async def listed(store, now_ms):
    return {device.sign_in for device in await store.read(devices.list_for_user, "ann", now_ms)}


async def test_installed_and_subscribed_devices_last_30_days_from_their_last_use(db):
    now_ms = START_MS
    async with opened(db, clock=lambda: now_ms) as store:
        await hire(store)
        await use(store, "tab")
        await use(store, "app", installed=True)
        await use(store, "push", subscription=PUSH)
        assert await listed(store, now_ms + SHORT_TTL_MS - 1) == {"tab", "app", "push"}
        assert await listed(store, now_ms + SHORT_TTL_MS) == {"app", "push"}
        now_ms += 1
        assert (await use(store, "app")).used_at_ms == START_MS  # too soon for another write
        now_ms += SHORT_TTL_MS
        assert (await use(store, "app")).used_at_ms == now_ms
        now_ms = START_MS + LONG_TTL_MS
        await store.write(devices.clean_up)
        assert await listed(store, START_MS) == {"app"}


async def test_subscription_belongs_to_the_latest_sign_in(db):
    async with opened(db, clock=lambda: START_MS) as store:
        for name in ("ann", "bob"):
            await hire(store, name)
            device = await use(store, name, name, subscription=PUSH)
        assert await store.read(devices.list_subscribed, START_MS) == [device]
        await store.write(devices.remove_endpoint, PUSH.endpoint)
        assert (await store.read(devices.find, device.id, START_MS)).subscription is None


async def test_a_device_above_the_limit_signs_out_the_oldest_without_push(db, monkeypatch):
    monkeypatch.setattr(devices, "MAX_DEVICES", 3)
    now_ms = START_MS
    async with opened(db, clock=lambda: now_ms) as store:
        for name in ("ann", "bob"):
            await hire(store, name)
        await use(store, "other", "bob")
        await use(store, "phone", subscription=PUSH)
        for sign_in in ("first", "second", "first", "third"):
            now_ms += devices.USE_UPDATE_INTERVAL_MS
            await use(store, sign_in)
        assert await listed(store, now_ms) == {"phone", "first", "third"}
        with pytest.raises(Refused, match="signed out"):
            await use(store, "second")
        assert await listed(store, now_ms) == {"phone", "first", "third"}
        assert len(await store.read(devices.list_for_user, "bob", now_ms)) == 1


@pytest.mark.parametrize("how", ["sign out", "disable", "password"])
async def test_revocation_removes_the_device_and_outlasts_its_cookie(db, how):
    now_ms = START_MS
    async with opened(db, clock=lambda: now_ms) as store:
        account = await hire(store)
        await use(store, "app", subscription=PUSH)
        await store.write(devices.unsubscribe, "app")  # the cookie keeps its lifetime
        await use(store, "app", language="zh")
        actions = {
            "sign out": (devices.sign_out, "app"),
            "disable": (accounts.disable_user, "ann"),
            "password": (profiles.replace_password, account, "hash"),
        }
        await store.write(*actions[how])
        with pytest.raises(Refused, match="signed out"):
            await use(store, "app")
        assert not db.run("SELECT * FROM device")
        now_ms += LONG_TTL_MS
        await store.write(devices.sign_out, "other")  # deletes old revocations
        assert await ended(store, "app") == ["app"]


@pytest.mark.parametrize(
    "sql",
    [
        "INSERT INTO sign_out (sign_in, at) VALUES ('app', 1)",
        "UPDATE user SET disabled_at = 1",
        "UPDATE user SET password_version = 1",
    ],
)
async def test_an_invalid_device_is_deleted_and_stays_revoked(db, sql):
    async with opened(db, clock=lambda: START_MS) as store:
        await hire(store)
        await use(store, "app", subscription=PUSH)
        db.run(sql)
        assert await store.read(devices.list_subscribed, START_MS) == []
        await store.write(devices.clean_up)
        assert not db.run("SELECT * FROM device")
        assert list(db.run("SELECT at FROM sign_out")) == [(START_MS + LONG_TTL_MS,)]


async def test_export_and_erasure(db):
    async with opened(db) as store:
        await hire(store)
        await use(store, "app", subscription=PUSH)
        await store.write(alert_preferences.update, "ann", email=False)
        await store.write(looking.replace, 1, ["ann"])
        records = exported(db, "ann")
        assert {"device", "alert preference", "open desk"} <= {one["kind"] for one in records}
        assert PUSH.auth not in str(records)
        await store.write(privacy.erase, DATA, "ann", desk="desk")
        await store.write(looking.replace, 1, ["ann"])  # her session is not closed yet
        for table in ("device", "alert_preference", "looking"):
            assert not db.run(f"SELECT * FROM {table}")


async def test_looking_excludes_dead_nodes_and_agents_who_cannot_answer(db):
    now_ms = START_MS
    async with opened(db, clock=lambda: now_ms) as store:
        await hire(store, "audrey", auditor=True)
        await hire(store, "bob")
        await store.write(absence.set_away, "bob", away=True)
        await store.write(looking.replace, 1, ["ann", "audrey", "bob"])
        now_ms += 1
        await store.write(looking.replace, 2, ["ann", "cleo"])
        await store.write(looking.replace, 2, ["cleo"])
        assert await store.read(looking.list_agents, now_ms) == {"ann", "cleo"}
        assert await store.read(looking.list_agents, START_MS + looking.TTL_MS) == {"cleo"}


async def test_looking_renews_only_the_own_rows_and_keeps_them(db):
    now_ms = START_MS
    async with opened(db, clock=lambda: now_ms) as store:
        await store.write(looking.replace, 1, ["ann", "bob"])
        await store.write(looking.replace, 2, ["cleo", "dan"])
        select_ann = "SELECT id FROM looking WHERE agent = 'ann'"
        before = db.run(select_ann)
        now_ms += 1
        await store.write(looking.replace, 1, ["ann", "dan"])
        assert db.run(select_ann) == before
        assert await store.read(looking.list_agents, now_ms) == {"ann", "cleo", "dan"}
        now_ms = START_MS + looking.TTL_MS
        assert await store.read(looking.list_agents, now_ms) == {"ann", "dan"}
        await store.write(looking.replace, 1, ["cleo"])
        assert list(db.run("SELECT node, agent FROM looking")) == [(1, "cleo")]


def march(text):
    return text and int(datetime.datetime.fromisoformat(f"2027-03-{text}").timestamp() * 1000)


@pytest.mark.parametrize(
    ("now", "paused_until", "end"),
    [
        ("01T21:59+01", None, None),
        ("01T22:00+01", None, "02T07:00+01"),
        ("02T06:59+01", None, "02T07:00+01"),
        ("02T07:00+01", "01T13:00+01", None),
        ("01T12:00+01", "01T13:00+01", "01T13:00+01"),
        ("01T12:00+01", "01T23:00+01", "02T07:00+01"),
        ("27T23:00+01", None, "28T07:00+02"),  # daylight saving time starts
    ],
)
def test_pause_and_quiet_hours(now, paused_until, end):
    nights = QuietHours("22:00", "07:00", "Europe/Berlin")
    assert AlertPreferences(march(paused_until), nights).pause_end(march(now)) == march(end)
