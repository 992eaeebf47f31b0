"""Second factors on every sign-in path."""

import base64
import functools
import json
import time

import pytest

from tests.store.accounts.staff import APP
from tests.support.accounts import (
    ANONYMOUS,
    PASSWORD,
    Person,
    ask,
    bearer,
    connected,
    cookie_of,
    data_of,
    error_of,
    sign_in,
)
from tests.support.jobs import finish_woken_jobs
from tests.support.passkeys import PRESENT, VERIFIED, SoftwarePasskey
from tests.support.scoped_tokens import scoped
from tests.web.one_node import GENEROUS, one_node
from tests.web.world import noted, signed, world
from zmqchat.client import Account, Client
from zmqchat.config import Auth
from zmqchat.errors import Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import accounts, api_tokens, devices, factors, profiles, sign_in_rules
from zmqchat.store.db.transactions import open_database
from zmqchat.web.auth.second_factor import totp

FACTORS, SECOND, ENROL = "me/factors", "sign-in/second-factor", "sign-in/enrol"
FAILED, INVALID, FORBIDDEN = (401, "sign_in_failed"), (401, "unauthenticated"), (403, "forbidden")
ORIGIN = "https://n1.chat.example"
SETTINGS = {"limits": GENEROUS, "allowed_origins": [ORIGIN]}


@pytest.fixture
def frozen_codes(monkeypatch):
    """Check all codes at time step 100."""
    find_step = totp.find_step
    monkeypatch.setattr(
        totp, "find_step", lambda secret, code, _: find_step(secret, code, 100 * totp.STEP_MS)
    )


def app_code(setup, step):
    return totp.generate(setup["setup"]["secret"].encode(), step).decode()


async def post(here, path, body, person=ANONYMOUS):
    headers = {"Origin": ORIGIN, "X-XSRF-Token": person.xsrf}
    return await ask(f"{here.url}/api/{path}", person, body, **headers)


async def answer(here, path, challenge, person=ANONYMOUS, **proof):
    return await post(here, path, {"challenge": challenge["challenge"], **proof}, person)


async def first_step(here, path="sign-in", **body):
    response = await post(here, path, body or {"name": "anna", "password": PASSWORD})
    assert (error_of(response), cookie_of(response)) == (FAILED, "")
    return json.loads(response.body)["data"]


async def add_app(here, user="anna"):
    setup = data_of(await post(here, f"{FACTORS}/setup", {}, here[user]))
    added = await answer(here, FACTORS, setup, here[user], code=app_code(setup, 99))
    return setup, data_of(added)["recoveryCodes"]


async def add_passkey(here, user="anna"):
    key, setup = (
        SoftwarePasskey(ORIGIN),
        data_of(await post(here, f"{FACTORS}/setup", {}, here[user])),
    )
    data_of(await answer(here, FACTORS, setup, here[user], passkey=key.create(setup["passkey"])))
    return key


def test_rfc_6238_code_is_valid_for_three_steps():
    secret = base64.b32encode(b"12345678901234567890")
    times_s = (1111111109 + drift for drift in (-60, -30, 0, 30, 60))
    steps = [totp.find_step(secret, "081804", time_s * 1000) for time_s in times_s]
    assert steps == [None, 0x23523EC, 0x23523EC, 0x23523EC, None]


@pytest.mark.usefixtures("frozen_codes")
async def test_password_and_link_need_the_factor(tmp_path):
    async with world(tmp_path, SETTINGS) as here:
        store, other_device = here.node.services.store, await sign_in(here.url, "anna")
        socket = await connected(here.url, other_device)
        setup, codes = await add_app(here)
        await socket.ended()
        assert error_of(await post(here, "me", None, other_device)) == INVALID
        with pytest.raises(Refused, match=r"second factor.*zmqchat token create"):
            async with Client.connect([here.url], Account("anna", PASSWORD)):
                pass

        challenge = await first_step(here)
        assert error_of(await answer(here, SECOND, challenge, code=app_code(setup, 99))) == FAILED
        keyboards = zip("0٠۰０٠٠", app_code(setup, 100), strict=True)
        typed = " ".join(chr(ord(zero) + int(digit)) for zero, digit in keyboards)
        done = await answer(here, SECOND, challenge, code=typed)
        data_of(await post(here, "me", None, Person("anna", {"Cookie": cookie_of(done)})))
        assert error_of(await answer(here, SECOND, challenge, code=codes[0])) == INVALID

        challenge = await first_step(here, link=await store.write(accounts.create_link, "anna"))
        assert error_of(await answer(here, ENROL, challenge, code="123456")) == INVALID
        data_of(await answer(here, SECOND, challenge, code=codes[0].upper()))

        challenge = await first_step(here)
        assert error_of(await answer(here, SECOND, challenge, code=codes[0])) == FAILED

        (app,) = await store.read(factors.list_for_user, "anna")
        for _ in range(factors.MAX_ATTEMPTS):
            await store.write(factors.count_attempt, app.key, int(time.time() + 3600) * 1000)
        assert (await answer(here, SECOND, challenge, code=app_code(setup, 101))).code == 429
        data_of(await answer(here, SECOND, challenge, code=codes[1]))
        actions = {"factor_added", "factor_failed", "sign_in_by_totp", "sign_in_by_recovery_code"}
        assert actions <= (await noted(here)).keys()


@pytest.mark.usefixtures("frozen_codes")
async def test_password_reset_changes_nothing_without_the_factor(tmp_path):
    async with world(tmp_path, SETTINGS) as here:
        path, store = "password-reset/complete", here.node.services.store
        bodies, proofs = {}, {}
        for user in ("anna", "root"):
            _, codes = await add_app(here, user)
            state = str((await store.read(accounts.get, user)).changed_at_ms)
            token = signed(here.tokens, Purpose.PASSWORD_RESET, sub=user, pv=1, jti=state)
            bodies[user] = {"token": token, "password": "a new password"}
            challenge = await first_step(here, path, **bodies[user])
            proofs[user] = {"challenge": challenge["challenge"], "code": codes[0]}
        valid = bodies["anna"] | {"factor": proofs["anna"]}
        for change, error in (
            ({"factor": proofs["root"]}, INVALID),
            ({"factor": proofs["anna"] | {"code": "wrong"}}, FAILED),
            ({"password": "short"}, (400, "bad_argument")),
        ):
            assert error_of(await post(here, path, valid | change)) == error
        assert error_of(await post(here, SECOND, proofs["anna"])) == INVALID
        data_of(await post(here, "me", None, here["anna"]))
        stale = await first_step(here)
        await finish_woken_jobs(here.node.jobs)
        socket = await connected(here.url, here["anna"])

        assert data_of(await post(here, path, valid))["user"] == "anna"
        await socket.ended()
        assert error_of(await answer(here, SECOND, stale, code="any")) == INVALID
        assert await first_step(here, name="anna", password=valid["password"])


@pytest.mark.usefixtures("frozen_codes")
async def test_sessions_without_a_required_factor_expire(tmp_path, monkeypatch):
    async with world(tmp_path, SETTINGS) as here:
        services = here.node.services
        token = signed(here.tokens, Purpose.BEARER, sub="anna", role="agent", pv=1, jti="old")
        without_device = bearer("anna", token)
        socket = await connected(here.url, without_device)
        await add_app(here, "root")
        change = {"changes": {"require_second_factor": ["agent", "admin"]}}
        data_of(await post(here, "settings/auth/-", change, here["root"]))
        assert error_of(await post(here, "me", None, without_device)) == INVALID

        for grace_ms, status in ((devices.SHORT_TTL_MS, 200), (-60_000, 401)):
            monkeypatch.setattr(sign_in_rules, "GRACE_MS", grace_ms)
            await services.chat.revocation.expire_sign_ins(services.config)
            assert (await post(here, "me", None, here["anna"])).code == status
        await socket.ended()
        for user in ("root", "faq", "carl"):
            data_of(await post(here, "me", None, here[user]))


@pytest.mark.usefixtures("frozen_codes")
async def test_scoped_tokens_work_while_all_staff_need_a_factor(tmp_path, monkeypatch):
    async with world(tmp_path, SETTINGS) as here:
        services = here.node.services
        await add_app(here, "root")
        change = {"changes": {"require_second_factor": ["agent", "admin"]}}
        data_of(await post(here, "settings/auth/-", change, here["root"]))
        bot = await scoped(here.node, "staff", "admin")
        personal = await scoped(here.node, "laptop", "read", user="root")
        monkeypatch.setattr(sign_in_rules, "GRACE_MS", -60_000)
        await services.chat.revocation.expire_sign_ins(services.config)
        assert (await post(here, "me", None, here["anna"])).code == 401
        data_of(await post(here, "team/accounts", None, bot))
        data_of(await post(here, "conversations", None, personal))


@pytest.mark.usefixtures("frozen_codes")
async def test_required_factor_and_reset(tmp_path):
    async with world(tmp_path, SETTINGS) as here:
        root, change = here["root"], {"changes": {"require_second_factor": ["agent"]}}
        socket = await connected(here.url, here["anna"])
        data_of(await post(here, "settings/auth/-", change, root))
        await sign_in(here.url, "root")
        setup, rival = await first_step(here), await first_step(here)
        assert error_of(await answer(here, ENROL, setup, code="wrong")) == FAILED
        await finish_woken_jobs(here.node.jobs)
        code, *_ = data_of(await answer(here, ENROL, setup, code=app_code(setup, 100)))[
            "recoveryCodes"
        ]
        await socket.ended()
        assert error_of(await answer(here, ENROL, rival, code=app_code(rival, 100))) == INVALID

        done = await answer(here, SECOND, await first_step(here), code=code)
        anna = Person("anna", {"Cookie": cookie_of(done)}, data_of(done)["xsrf"])
        (app,) = data_of(await post(here, FACTORS, None, anna))["factors"]
        remove = f"{FACTORS}/{app['id']}/remove"
        assert error_of(await post(here, remove, {}, anna)) == (409, "last_factor")
        assert error_of(await post(here, remove, {}, root)) == (404, "not_found")

        assert error_of(await post(here, "team/accounts/root/reset-factors", {}, root)) == FORBIDDEN
        data_of(await post(here, "team/accounts/anna/reset-factors", {}, root))
        assert error_of(await post(here, "me", None, anna)) == INVALID
        assert (await first_step(here))["setup"]


@pytest.mark.usefixtures("frozen_codes")
async def test_changes_need_the_owner(tmp_path):
    async with world(tmp_path, SETTINGS) as here:
        _, codes = await add_app(here)
        cookie = signed(here.tokens, Purpose.COOKIE, sub="anna", pv=1, jti="old")
        anna = Person("anna", {"Cookie": f"zmqchat={cookie}"}, here.tokens.xsrf("old"))
        (app,) = data_of(await post(here, FACTORS, None, anna))["factors"]
        challenge = await first_step(here)
        for action in ("recovery-codes", "setup", f"{app['id']}/remove"):
            path = f"{FACTORS}/{action}"
            for person in (anna, here["faq"]):
                assert error_of(await post(here, path, {}, person)) == FORBIDDEN
            assert error_of(await post(here, path, {"currentPassword": "x"}, anna)) == FAILED
            data_of(await post(here, path, {"currentPassword": PASSWORD}, anna))
            assert error_of(await answer(here, SECOND, challenge, code=codes[0])) == FAILED
        assert data_of(await post(here, FACTORS, None, anna))["recoveryCodesLeft"] == 0
        await sign_in(here.url, "anna")


async def test_passkeys(tmp_path):
    async with world(tmp_path, SETTINGS, passkey_domain="chat.example") as here:
        key, other_key = await add_passkey(here), await add_passkey(here, "root")
        challenge = await first_step(here)
        options = challenge["passkey"]
        assert options["rpId"] == "chat.example"
        malformed = key.get(options) | {"response": 1}
        for bad in (
            other_key.get(options),
            key.get(options, origin="https://x.example"),
            malformed,
        ):
            assert error_of(await answer(here, SECOND, challenge, passkey=bad)) == FAILED
        data_of(await answer(here, SECOND, challenge, passkey=key.get(options, flags=PRESENT)))

        path = "sign-in/passkey"
        challenge = data_of(await post(here, f"{path}/challenge", {}))
        for bad in (key.get(options), key.get(challenge["passkey"], flags=PRESENT)):
            assert error_of(await answer(here, path, challenge, passkey=bad)) == FAILED
        valid = key.get(challenge["passkey"])
        assert data_of(await answer(here, path, challenge, passkey=valid))["user"] == "anna"
        assert error_of(await answer(here, path, challenge, passkey=valid)) == INVALID

        await here.node.services.store.write(accounts.disable_user, "anna")
        challenge = data_of(await post(here, f"{path}/challenge", {}))
        refused = await answer(here, path, challenge, passkey=key.get(challenge["passkey"]))
        assert error_of(refused) == (403, "disabled")


@pytest.mark.usefixtures("frozen_codes")
async def test_an_account_without_a_password_keeps_a_passkey_that_signs_in(tmp_path):
    async with world(tmp_path, SETTINGS) as here:
        store, key = here.node.services.store, SoftwarePasskey(ORIGIN)
        await store.write(accounts.add_user, "ben", role=Role.AGENT, password=None)
        done = await post(here, "sign-in", {"link": await store.write(accounts.create_link, "ben")})
        ben = Person("ben", {"Cookie": cookie_of(done)}, data_of(done)["xsrf"])
        for person, need in ((here["anna"], "preferred"), (ben, "required")):
            setup = data_of(await post(here, f"{FACTORS}/setup", {}, person))
            selection = setup["passkey"]["authenticatorSelection"]
            assert (selection["residentKey"], selection["userVerification"]) == (need, need)
        unverified = key.create(setup["passkey"])
        assert error_of(await answer(here, FACTORS, setup, ben, passkey=unverified)) == FAILED
        verified = key.create(setup["passkey"], flags=PRESENT | VERIFIED)
        data_of(await answer(here, FACTORS, setup, ben, passkey=verified))

        setup = data_of(await post(here, f"{FACTORS}/setup", {}, ben))
        data_of(await answer(here, FACTORS, setup, ben, code=app_code(setup, 99)))
        passkey, app = await store.read(factors.list_for_user, "ben")
        refused = await post(here, f"{FACTORS}/{passkey.key}/remove", {}, ben)
        assert error_of(refused) == (409, "last_factor")
        data_of(await post(here, f"{FACTORS}/{app.key}/remove", {}, ben))


@pytest.mark.usefixtures("frozen_codes")
async def test_app_survives_moving_the_cluster_secret_to_the_environment(tmp_path, monkeypatch):
    async with world(tmp_path, SETTINGS) as here:
        setup, _ = await add_app(here)
    monkeypatch.setenv("ZMQCHAT_SECRET", "5e" * 32)
    async with one_node(tmp_path, auth=Auth(), database=here.database, **SETTINGS) as node:
        challenge = await first_step(node.record)
        data_of(await answer(node.record, SECOND, challenge, code=app_code(setup, 100)))


@pytest.mark.parametrize("has_password", [True, False])
@pytest.mark.parametrize("remedy", ["passwd", "new link"])
async def test_recovery_ends_all_that_a_thief_could_keep(tmp_path, remedy, has_password):
    async with world(tmp_path, SETTINGS) as here:
        store, thief = here.node.services.store, here["anna"]
        key = await add_passkey(here)
        address = {"email": "thief@evil.example", "currentPassword": PASSWORD}
        data_of(await post(here, "profile", address, thief))
        if not has_password:
            with open_database(here.database) as transactions, transactions.write() as now_ms:
                accounts.change(transactions.database, now_ms, "anna", password_hash=None)
        version = (await store.read(accounts.get, "anna")).password_version

        if remedy == "passwd":
            await store.write(accounts.set_password, "anna", "a new password")
        else:
            data_of(await post(here, "team/accounts/anna/link", {}, here["root"]))

        challenge = data_of(await post(here, "sign-in/passkey/challenge", {}))
        signature = key.get(challenge["passkey"])
        assert (
            error_of(await answer(here, "sign-in/passkey", challenge, passkey=signature)) == FAILED
        )
        assert error_of(await post(here, "me", None, thief)) == INVALID
        assert await store.read(factors.count_recovery_codes, "anna") == 0
        assert await store.read(profiles.find_for_reset, address["email"]) == []

        # Requests that were authenticated just before must not bring anything back.
        token = api_tokens.NewApiToken("mine", [Scope.READ], user="anna")
        for write in (
            functools.partial(profiles.update, name="anna", by="anna", email=address["email"]),
            functools.partial(
                factors.add, factor=APP._replace(user="anna"), challenge="c", sign_in="s"
            ),
            functools.partial(api_tokens.create, new=token, by="anna"),
        ):
            with pytest.raises(Refused, match="sign in again"):
                await store.write(write, password_version=version)
