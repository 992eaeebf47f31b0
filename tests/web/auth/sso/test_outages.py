"""Sessions, alerts and the health record while the provider fails."""

import pytest
from msgspec.structs import replace

from tests.support.accounts import connected, data_of
from tests.web.auth.sso.company import Browser, audited, check_after, company, failure, token_error
from zmqchat.features.alerts.job import list_contacts
from zmqchat.store.accounts import devices, sso_sessions
from zmqchat.store.accounts.devices import DeviceUpdate, PushSubscription
from zmqchat.store.db import health
from zmqchat.store.db.health import ServiceId, ServiceKind, Stage
from zmqchat.web.auth.sso import probe, service

pytestmark = pytest.mark.long

PUSH = PushSubscription("https://push.invalid/1", "key", "secret")
WEEK_MINUTES = 7 * 24 * 60
MALFORMED = {"error": "invalid_request", "error_description": "a parameter is missing"}


async def sign_in_with_push(admin):
    browser = Browser(admin.url)
    data_of(await browser.sign_in())
    session = (await admin.store.read(sso_sessions.read))[0]
    update = DeviceUpdate(subscription=PUSH)
    await admin.store.write(devices.record_use, "mia", session.sign_in, 1, update)
    await browser.me()
    return browser


async def alert_routes(admin):
    """Return the number of Mia's push devices, and whether she gets e-mails."""
    config = admin.settings.config
    config = replace(config, mail=replace(config.mail, server="mail.invalid"))
    (mia,) = await admin.store.read(list_contacts, config, await admin.store.time_ms())
    return len(mia.devices), mia.has_email


async def failing(admin):
    """Return the cause for each stage that is failing."""
    await admin.store.health.flush()
    return {
        stage: record.cause
        for (service_id, stage), record in (await admin.store.read(health.read)).items()
        if service_id == ServiceId(ServiceKind.SSO) and record.failing_since
    }


async def test_alerts_outlast_an_outage_but_not_a_refusal(tmp_path, provider, server):
    async with company(tmp_path, provider, database=server.fresh()) as admin:
        browser = await sign_in_with_push(admin)
        socket = await connected(admin.url, browser.person)
        provider.set(down=True)
        for _ in range(2):
            await check_after(60, admin)
            assert await alert_routes(admin) == (1, True)
        await socket.ended()
        (reason,) = await audited(admin, "sso_sign_out")
        assert reason.startswith("not confirmed in time")

        provider.set(down=False)
        await check_after(WEEK_MINUTES, admin)
        assert (await alert_routes(admin), await browser.me()) == ((1, True), None)
        provider.set(users={})
        await check_after(16, admin)
        assert await alert_routes(admin) == (0, False)


async def test_the_next_sign_in_replaces_the_device(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        await sign_in_with_push(admin)
        provider.set(down=True)
        await check_after(60, admin)
        provider.set(down=False)
        browser = await sign_in_with_push(admin)
        await check_after(16, admin)
        assert await browser.me()
        assert len(await admin.store.read(devices.list_for_user, "mia", 0)) == 1
        assert len(await admin.store.read(sso_sessions.read)) == 1


async def test_alerts_end_after_a_week_without_confirmation(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        provider.set(refresh=False)
        await sign_in_with_push(admin)
        for minutes, routes in ((WEEK_MINUTES - 60, (1, True)), (60, (0, False))):
            await check_after(minutes, admin)
            assert await alert_routes(admin) == routes


async def test_the_provider_is_asked_after_the_cluster_was_down(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        browser = await sign_in_with_push(admin)
        await check_after(600, admin)
        assert await browser.me()


async def test_sessions_beyond_the_batch_lapse_in_time(tmp_path, provider, monkeypatch):
    monkeypatch.setattr(service, "CHECK_BATCH", 1)
    async with company(tmp_path, provider) as admin:
        monkeypatch.setattr(admin.node.services.sso.check_task, "run_soon", lambda: None)
        browsers = [Browser(admin.url) for _ in range(2)]
        for browser in browsers:
            data_of(await browser.sign_in())
        provider.set(down=True)
        await check_after(56, admin)
        assert [await browser.me() for browser in browsers] == [None, None]


async def test_only_a_refusal_of_the_user_ends_a_session(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        for replies, is_refusal in (
            (token_error("interaction_required"), True),
            (token_error("consent_required"), True),
            (token_error("access_denied"), True),
            (token_error("invalid_request"), True),
            ({"/token": {"status": 400, "body": MALFORMED}}, False),
            (token_error("access_denied", 401), False),
            (token_error("invalid_client", 401), False),
            (token_error("invalid_grant", 503), False),
            (token_error("temporarily_unavailable"), False),
            ({"/me": {"status": 403, "body": {"error": "access_denied"}}}, False),
        ):
            provider.set(replies={})
            browser = Browser(admin.url)
            data_of(await browser.sign_in())
            provider.set(replies=replies)
            await check_after(16, admin)
            assert (await browser.me() is None) == is_refusal, replies
            assert bool(await failing(admin)) != is_refusal, replies


async def test_a_wrong_secret_is_recorded_until_a_real_success(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        browser = Browser(admin.url)
        assert "invalid_grant" in failure(
            await browser.complete(await browser.authorize() | {"code": "made up"})
        )
        assert await failing(admin) == {}
        provider.set(replies=token_error("invalid_client", 401))
        assert "check the client ID and secret" in failure(await browser.sign_in())
        provider.set(replies={})
        await admin.node.services.sso.test()  # at some providers, a probe passes with any secret
        assert "invalid_client" in (await failing(admin))[Stage.DELIVERY]
        data_of(await browser.sign_in())
        assert await failing(admin) == {}


async def test_a_secret_with_symbols_where_basic_credentials_are_not_decoded(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        client_id, secret = provider.register(admin.url, admin.url, secret="k7+Qw/9z=")
        await admin.change("sso/-", {"client_id": client_id})
        provider.set(decodesBasic=False)
        await admin.secret("sso/-", value=f"{secret}!")
        assert "check the client ID and secret" in await probe.probe(admin.settings.merged)
        await admin.secret("sso/-", value=secret)
        assert await probe.probe(admin.settings.merged) is None
        data_of(await Browser(admin.url).sign_in())


async def test_probe(tmp_path, provider, monkeypatch):
    async with company(tmp_path, provider) as admin:
        assert await probe.probe(admin.settings.merged) is None
        for replies, cause in (
            ({"/jwks": {"status": 200, "body": "<html>"}}, "invalid response from"),
            ({"/jwks": {"status": 200, "body": {"keys": []}}}, "publishes no signing key"),
            ({"/token": {"status": 502, "body": "<html>"}}, "returned status 502"),
            (token_error("Realm does not exist", 404), "Realm does not exist"),
            (token_error("slow_down", 429), "status 429"),
        ):
            provider.set(replies=replies)
            assert cause in await probe.probe(admin.settings.merged)
        provider.set(replies={})
        await admin.secret("sso/-", value="wrong")
        assert "check the client ID and secret" in await probe.probe(admin.settings.merged)
        provider.set(replies={"/token": {"hang": True}})
        monkeypatch.setattr(probe, "TIMEOUT_S", 0.1)
        assert "timeout" in await probe.probe(admin.settings.merged)
