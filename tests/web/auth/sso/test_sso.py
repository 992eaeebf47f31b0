"""Single sign-on against a real provider."""

import re
from unittest import mock

import pytest
from msgspec.structs import replace

from tests.settings.admin import Admin, admin_node
from tests.support.accounts import PASSWORD, connected, data_of, error_of
from tests.support.oidc import MIA
from tests.web.auth.sso.company import LOCAL, Browser, audited, check_after, company, failure
from zmqchat.config import Node
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.features.alerts.job import list_contacts
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, sign_in_rules, sso_sessions
from zmqchat.store.jobs import restore_hold
from zmqchat.web.auth.sso.provider import AuthorizationRequest, IdentityProvider
from zmqchat.web.auth.sso.tokens import GOOGLE_ISSUER, ProviderToken, SsoError

pytestmark = pytest.mark.long


async def test_sign_in_work_on_another_node_and_back_channel_logout(tmp_path, provider):
    async with (
        company(tmp_path, provider) as first,
        admin_node(tmp_path, sso=LOCAL, nodes=[Node("n2", "127.0.0.1:0")]) as second,
    ):
        laptop, phone = Browser(first.url), Browser(first.url)
        await laptop.sign_in()
        data_of(await phone.ask(f"{second.url}/api/sso/complete", await phone.authorize()))
        me = await laptop.me()
        assert (me["user"], me["role"], me["teams"], me["sso"]) == ("mia", "agent", ["sales"], True)
        sockets = [await connected(node.url, laptop.person) for node in (first, second)]

        sso = first.node.services.sso
        page = await laptop.ask(f"{provider.issuer}/session/end")
        xsrf = re.search(r'name="xsrf" value="(.+?)"', page.body.decode())[1]
        with mock.patch.object(sso, "log_out", wraps=sso.log_out) as spy:
            await laptop.submit(f"{provider.issuer}/session/end/confirm", xsrf=xsrf, logout="yes")
        for socket in sockets:
            await socket.ended()
        assert (await laptop.ask(f"{second.url}/api/me")).code == 401
        assert await phone.me()  # it has its own session at the provider
        for token, reason in ((spy.call_args.args[0], "replay"), ("é", "not a signed JWT")):
            response = await phone.submit(f"{second.url}/api/sso/logout", logout_token=token)
            assert reason in failure(response)

        await first.store.write(
            sso_sessions.log_out, subject="u1", sid="", token_id=xsrf, expires_at_ms=0
        )
        assert await phone.me() is None
        assert await audited(first, "sso_sign_out") == ["back-channel logout"] * 2


async def test_invalid_tokens_are_refused(tmp_path, provider, caplog):
    async with company(tmp_path, provider) as admin:
        browser = Browser(admin.url)
        for token, reason in (
            ({"aud": "crm"}, "audience is 'crm'"),
            ({"aud": [admin.settings.config.sso.client_id, "crm"]}, "no azp"),
            ({"azp": "crm"}, "audience is 'crm'"),
            ({"iss": "https://other.invalid"}, "issuer is 'https://other.invalid'"),
            ({"alg": "HS256"}, "algorithm is 'HS256'"),
            ({"alg": "none"}, "algorithm is 'none'"),
            ({"alg": "RS512"}, "algorithm is 'RS512'"),
            ({"signer": "second"}, "does not match the token's signature"),
            ({"nonce": "x"}, "nonce belongs to another sign-in"),
            ({"sub": "u2"}, "UserInfo response is for another user"),
            ({"exp": None}, "sub and exp"),
            ({"skew": 7200}, "not valid for another"),
            ({"skew": -7200}, "the token expired"),
        ):
            provider.set(token=token)
            assert reason in failure(await browser.sign_in())
        assert await browser.me() is None
        assert "audience is 'crm'" in caplog.text
        assert "audience is 'crm'" in (await audited(admin, "sso_failed"))[-1]


async def test_replays_and_mix_ups_are_refused(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        browser, other = Browser(admin.url), Browser(admin.url)
        used = await browser.authorize()
        assert "another browser" in failure(await other.complete(used))
        other.cookies = dict(browser.cookies)
        data_of(await browser.complete(used))
        assert "replay" in failure(await other.complete(used))
        for changes, reason in (
            ({"code": used["code"]}, "invalid_grant"),
            ({"state": used["state"]}, "state belongs to another sign-in"),
            ({"iss": "https://other.invalid"}, "mix-up"),
            ({"iss": None}, "mix-up"),
            ({"code": "", "error": "access_denied"}, "access_denied"),
        ):
            assert reason in failure(await other.complete(await other.authorize() | changes))
        pending = await other.authorize()
        card = await admin.change("sso/-", {"issuer": f"{provider.issuer}/"})
        assert card["secret"] == "none"
        assert "mix-up" in failure(await other.complete(pending))
        assert "check sso.issuer" in failure(await other.ask("/api/sso/start", {}))
        await check_after(0, admin)
        assert await browser.me() is None


async def test_clock_skew_and_key_rotation(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        browser = Browser(admin.url)
        for skew in (120, -120):
            provider.set(token={"skew": skew})
            data_of(await browser.sign_in())
        provider.set(keys=[{"kid": "second"}], token={"kid": "second"})
        data_of(await browser.sign_in())
        provider.set(token=None)
        assert "'first' is not published" in failure(await browser.sign_in())
        provider.set(keys=[{"kid": "first", "exp": 1}])
        assert "'first' has expired" in failure(await browser.sign_in())


def test_a_short_lived_id_token_tolerates_skew_and_is_no_logout_token():
    token = ProviderToken("issuer", "chat", iat=1000, exp=1010, sub="u1", jti="1")
    for now_s in (880, 1120):
        token.check("issuer", "chat", now_s)
    with pytest.raises(SsoError, match="expected a logout token"):
        token.check_logout_token(1000)


@pytest.mark.parametrize(
    ("issuer", "expected"),
    [
        (GOOGLE_ISSUER, {"access_type=offline", "prompt=consent"}),
        ("https://login.microsoftonline.com/tenant/v2.0", {"offline_access"}),
        ("https://login.partner.microsoftonline.cn/tenant/v2.0", {"offline_access"}),
        ("https://login.microsoftonline.example/", {"offline_access", "prompt=consent"}),
    ],
)
async def test_vendor_parameters_for_a_refresh_token(issuer, expected):
    vendor = IdentityProvider(SsoConfig(issuer=issuer), None, None, lambda: 0)
    vendor.discover = mock.AsyncMock(return_value=mock.Mock(authorization_endpoint="/authorize"))
    url = await vendor.authorization_url(AuthorizationRequest("", "", "", ""))
    assert set(re.findall("access_type=offline|prompt=consent|offline_access", url)) == expected


def test_only_google_may_omit_the_scheme():
    ProviderToken("accounts.google.com", "chat", iat=0).check(GOOGLE_ISSUER, "chat", 0)
    with pytest.raises(SsoError, match="issuer is"):
        ProviderToken("id.invalid", "chat", iat=0).check("https://id.invalid", "chat", 0)


async def test_alert_mails_outlast_a_sign_out_but_not_a_removal(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        browser, config = Browser(admin.url), admin.settings.config
        config = replace(config, mail=replace(config.mail, server="mail.invalid"))
        for _ in range(2):
            await browser.sign_in()
            await browser.me()
            data_of(await browser.ask("/api/sign-out", {}))
        for users in ({"u1": MIA}, {}):
            provider.set(users=users)
            await check_after(16, admin)
            assert len(await admin.store.read(sso_sessions.read)) == len(users)
            (mia,) = await admin.store.read(list_contacts, config, 0)
            assert mia.has_email == bool(users)


async def test_sessions_that_bypass_the_provider_expire(tmp_path, provider, server, monkeypatch):
    monkeypatch.setattr(sign_in_rules, "GRACE_MS", -60_000)
    async with company(tmp_path, provider, database=server.fresh()) as admin:
        await admin.store.write(accounts.add_user, "ben", role=Role.AGENT, password=None)
        mia, emergency, ben = browsers = [Browser(admin.url) for _ in range(3)]
        await mia.sign_in()
        for browser, name in ((emergency, "mia"), (ben, "ben")):
            link = await admin.store.write(accounts.create_link, name)
            data_of(await browser.ask("/api/sign-in", {"link": link}))
        await emergency.me()
        provider.set(users={"u1": MIA, "u2": MIA})
        assert error_of(await emergency.sign_in("u2", "/api/sso/link")) == (403, "sso_denied")

        config = admin.settings.config
        for passwords in (True, False):
            config = replace(config, sso=replace(config.sso, passwords=passwords))
            await admin.node.services.chat.revocation.expire_sign_ins(config)
            assert [bool(await one.me()) for one in browsers] == [True, False, passwords]


async def test_sessions_follow_the_provider(tmp_path, provider, server):
    async with company(tmp_path, provider, database=server.fresh()) as admin:
        await admin.change("sso/-", {"auditor_groups": ["legal"], "agent_groups": ["sales"]})
        browser = Browser(admin.url)
        await browser.sign_in()
        for group, expected in (
            ("legal", (True, set(), set())),
            ("sales", (False, {"sales"}, set())),
        ):
            provider.set(users={"u1": MIA | {"groups": [group]}})
            await check_after(40, admin)
            auditor = (await browser.me())["auditor"]
            mia = admin.settings.teams.staff["mia"]
            assert (auditor, mia.teams, mia.led_teams) == expected
        (session,) = await admin.store.read(sso_sessions.read)
        assert [await admin.store.write(sso_sessions.claim, session) for _ in "ab"] == [True, False]

        for users in ({"u1": MIA | {"groups": []}}, {}):
            provider.set(users=users)
            await check_after(16, admin)
            assert await browser.me() is None
            provider.set(users={"u1": MIA})
            data_of(await browser.sign_in())

        provider.set(refresh=False)
        without_refresh = Browser(admin.url)
        await without_refresh.sign_in()
        provider.set(down=True)
        for minutes, is_signed_in in ((40, True), (16, False)):
            await check_after(minutes, admin)
            assert [bool(await one.me()) for one in (browser, without_refresh)] == [
                is_signed_in
            ] * 2


async def test_linking_and_switching_passwords_off(tmp_path, provider):
    async with company(tmp_path, provider) as admin:
        for name, role in (("mia", Role.ADMIN), ("ben", Role.AGENT)):
            await admin.store.write(
                accounts.add_user, name, role=role, password=PASSWORD, email=f"{name}@shop.example"
            )
        mia, ben = Browser(admin.url), Browser(admin.url)
        assert error_of(await mia.sign_in()) == (409, "name_in_use")
        await admin.change("sso/-", {"create_accounts": False})
        assert error_of(await mia.sign_in()) == (403, "sso_denied")
        off = {"passwords": False}
        assert await admin.problems("sso/-", changes=off) == {"passwords": "sso_untested"}

        for browser, name, status in ((mia, "mia", 200), (ben, "ben", 403)):
            await browser.ask("/api/sign-in", {"name": name, "password": PASSWORD})
            await browser.me()
            assert (await browser.sign_in(path="/api/sso/link")).code == status
        with mock.patch("zmqchat.web.api.auth.sso.LINK_MINUTES", -1):
            assert error_of(await ben.ask("/api/sso/link", {})) == (403, "forbidden")
        assert not (await mia.me())["hasPassword"]
        people = [await admin.store.read(accounts.get, name) for name in ("mia", "ben")]
        assert [one.confirmed_email for one in people] == [MIA["email"], ""]
        new_password = {"password": PASSWORD, "displayName": "Mia"}
        assert error_of(await mia.ask("/api/me", new_password)) == (403, "sso_required")

        linked = Admin(admin.node, mia.person)
        await linked.change("sso/-", off | {"admin_groups": ["sales"]})
        for changes in ({"enabled": False}, {"admin_groups": ["it"]}, {"groups_claim": "roles"}):
            assert await linked.problems("sso/-", changes=changes) == {"passwords": "sso_lockout"}
        response = await ben.ask("/api/sign-in", {"name": "ben", "password": PASSWORD})
        assert error_of(response) == (403, "sso_required")

        await admin.store.write(restore_hold.begin)
        assert "restore" in failure(await mia.ask("/api/sso/start", {}))
        link = await admin.store.write(accounts.create_link, "mia")
        assert data_of(await mia.ask("/api/sign-in", {"link": link}))["sso"]
        await admin.store.write(accounts.set_password, "mia", PASSWORD)
        assert not (await admin.store.read(accounts.get, "mia")).sso_issuer
        assert await audited(admin, "sso_linked") == [provider.issuer]


async def test_settings_and_connections_are_checked(tmp_path, provider):
    internal = provider.issuer.replace("http:", "https:")
    async with admin_node(tmp_path) as admin:
        for changes, reason in (
            ({"enabled": True}, "sso_incomplete"),
            ({"issuer": internal}, "internal_address"),
            ({"issuer": "http://id.invalid"}, "https_required"),
        ):
            assert [*(await admin.problems("sso/-", changes=changes)).values()] == [reason]
    http = CheckedHttpClient(internal=False)
    with pytest.raises(SsoError, match="is not public"):
        await IdentityProvider(SsoConfig(issuer=internal), None, http, lambda: 0).discover()
    await http.close()
