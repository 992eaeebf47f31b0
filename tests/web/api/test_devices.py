"""An agent with several devices: sign-in lifetimes, alert preferences, and looking."""

import time

import pytest

from tests.support.accounts import (
    PASSWORD,
    Person,
    address_for,
    ask,
    bearer,
    connected,
    connected_at,
    cookie_of,
    data_of,
    error_of,
)
from tests.web.admin_requests import post
from tests.web.world import error_to, signed, world
from zmqchat.features.privacy.purge import DAY_MS
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import accounts, devices
from zmqchat.store.notifications import alert_preferences
from zmqchat.web.auth.device_label import device_label
from zmqchat.web.auth.token_authentication import cookie_name

ALERTS, DEVICE, DEVICES = "/api/me/alerts", "/api/me/device", "/api/me/devices"
BAD = (400, "bad_argument")
ANDROID = "Mozilla/5.0 (Linux; Android 10; K) Chrome/131.0.0.0 Mobile Safari/537.36"


@pytest.mark.parametrize(
    ("user_agent", "label"),
    [
        (ANDROID, "Android · Chrome"),
        ("Mozilla/5.0 (Windows NT 10.0) Chrome/131.0 Safari/537.36 Edg/131.0", "Windows · Edge"),
        ("Mozilla/5.0 (iPhone; CPU iPhone OS 17_4 like Mac OS X) Mobile/15E148", "iPhone"),
        ("curl/8.5.0", ""),
    ],
)
def test_labels(user_agent, label):
    assert device_label(user_agent) == label


async def install(here):
    """Sign Anna in on a phone with the installed desk."""
    body = {"name": "anna", "password": PASSWORD}
    response = await ask(f"{here.url}/api/sign-in", body=body, **{"User-Agent": ANDROID})
    phone = Person("anna", {"Cookie": cookie_of(response)}, data_of(response)["xsrf"])
    response = await post(here, phone, DEVICE, {"installed": True, "language": "zh-CN"})
    assert "Max-Age=2592000" in response.headers["Set-Cookie"]
    return phone._replace(headers={"Cookie": cookie_of(response)}), data_of(response)


async def test_installed_device_stays_signed_in(tmp_path, monkeypatch):
    async with world(tmp_path) as here:
        phone, _ = await install(here)
        services = here.node.services
        assert (await services.store.read(alert_preferences.get, "anna")).language == "zh-cn"
        assert error_of(await post(here, phone, DEVICE, {"language": "?"})) == BAD
        assert (await post(here, here["faq"], DEVICE, {})).code == 403

        now_ms = services.clock.now_ms() + 29 * DAY_MS
        monkeypatch.setattr(services.access.authenticator, "_now_ms", lambda: now_ms)
        assert (await ask(here.url + DEVICES, here["anna"])).code == 401
        renewed = Person("anna", {"Cookie": cookie_of(await post(here, phone, DEVICE, {}))})
        now_ms += 2 * DAY_MS
        assert (await ask(here.url + DEVICES, phone)).code == 401
        assert (await ask(here.url + DEVICES, renewed)).code == 200


async def sign_in_earlier(here, days_ago, hours_left):
    """Return Anna with the cookie of an earlier sign-in, and whether she is asked for a new one."""
    name = cookie_name(Purpose.COOKIE, secure=False)
    account = await here.node.services.store.read(accounts.find, "anna")
    now_s = int(time.time())
    claims = {"sub": "anna", "role": "agent", "pv": account.password_version, "jti": str(days_ago)}
    claims |= {"iat": now_s - int(days_ago * 86_400), "exp": now_s + hours_left * 3600}
    cookie = {"Cookie": f"{name}={signed(here.tokens, Purpose.COOKIE, **claims)}"}
    me = data_of(await ask(f"{here.url}/api/me", Person("anna", cookie)))
    return Person("anna", cookie, me["xsrf"]), me.get("endsSoon", False)


async def get_renewal(here, person):
    client = await connected(here.url, person)
    await client.close()
    return bearer("anna", client.of(0)[0]["data"]["renewal"])


async def test_nothing_is_renewed_beyond_90_days(tmp_path, monkeypatch):
    async with world(tmp_path) as here:
        services = here.node.services
        phone, _ = await sign_in_earlier(here, 89.75, 1)
        response = await post(here, phone, DEVICE, {"installed": True})
        renewed = Person("anna", {"Cookie": cookie_of(await ask(f"{here.url}/api/me", phone))})
        token = await get_renewal(here, await get_renewal(here, renewed))
        start_ms = services.clock.now_ms()
        for hours, status in ((5, 200), (7, 401)):
            at_ms = start_ms + hours * 3600_000
            monkeypatch.setattr(services.access.authenticator, "_now_ms", lambda at_ms=at_ms: at_ms)
            for person in renewed, token:
                assert (await ask(here.url + DEVICES, person)).code == status
            assert (await ask(here.url + DEVICES, here["anna"])).code == 200
            device = await services.store.read(devices.find, data_of(response)["id"], at_ms)
            assert (device is not None) is (status == 200)


async def test_the_last_week_is_reported_and_an_older_cookie_lasts_as_issued(tmp_path):
    async with world(tmp_path) as here:
        assert not (await sign_in_earlier(here, 82, 12))[1]
        assert (await sign_in_earlier(here, 84, 12))[1]
        old, ends_soon = await sign_in_earlier(here, 200, 48)
        assert ends_soon
        assert (await ask(here.url + DEVICES, await get_renewal(here, old))).code == 200


async def test_removing_a_device_signs_out_only_that_device(tmp_path):
    async with world(tmp_path) as here:
        anna, (phone, device) = here["anna"], await install(here)
        at_desk, on_phone = [await connected(here.url, person) for person in (anna, phone)]
        listed = data_of(await ask(here.url + DEVICES, anna))
        assert {(one["label"], one["current"], one["installed"]) for one in listed} == {
            ("Android · Chrome", False, True),
            ("", True, False),
        }
        remove = f"{DEVICES}/{device['id']}/remove"
        assert error_of(await post(here, here["root"], remove, {})) == (404, "not_found")
        data_of(await post(here, anna, remove, {}))
        await on_phone.ended()
        assert (await ask(f"{here.url}/api/me", phone)).code == 401
        assert len(data_of(await ask(here.url + DEVICES, anna))) == 1
        assert await error_to(at_desk, '{"key":22,"data":{"looking":true}}') == ""
        await at_desk.close()


async def test_pause_is_sent_to_the_agents_desk_and_staff_page(tmp_path):
    async with world(tmp_path) as here:
        anna, end = here["anna"], here.node.services.clock.now_ms() + DAY_MS
        pages = []
        for query in ("&batch=1", "&batch=1&standby=1"):
            pages.append(await connected_at(await address_for(here.url, anna) + query, anna))
            await pages[-1].wait_for(Key.PAUSE)
        await post(here, anna, ALERTS, {"pausedUntil": end})
        for page in pages:
            events = await page.wait_for(Key.PAUSE, 2)
            assert [event["data"]["pausedUntil"] for event in events] == [None, end]
            await page.close()


async def test_alert_preferences(tmp_path):
    async with world(tmp_path) as here:
        anna, now_ms = here["anna"], here.node.services.clock.now_ms()
        nights = {"start": "22:00", "end": "07:00", "timeZone": "Asia/Shanghai"}
        defaults = {"pausedUntil": None, "quietHours": None, "email": True, "singleSession": False}
        defaults["hasMailServer"] = False
        expected = dict(defaults)
        for change in (
            {"pausedUntil": now_ms + DAY_MS},
            {"quietHours": nights},
            {"email": False},
            {"pausedUntil": None, "quietHours": None},
        ):
            expected |= change
            assert data_of(await post(here, anna, ALERTS, change)) == expected
        for change in (
            {"pausedUntil": now_ms // 1000},
            {"pausedUntil": now_ms * 1000},
            {"quietHours": nights | {"end": "25:00"}},
            {"quietHours": nights | {"end": "22:00"}},
            {"quietHours": nights | {"timeZone": "Mars"}},
        ):
            assert error_of(await post(here, anna, ALERTS, change)) == BAD
        assert data_of(await ask(here.url + ALERTS, anna)) == expected
        assert data_of(await ask(here.url + ALERTS, here["root"])) == defaults
