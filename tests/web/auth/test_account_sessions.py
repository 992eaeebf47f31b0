"""Signing in and out, and the sessions of accounts."""

import asyncio
import json
import re
from pathlib import Path

import pytest
from tornado.httpclient import AsyncHTTPClient, HTTPResponse

from tests.support.accounts import (
    PASSWORD,
    Person,
    address_for,
    ask,
    bearer,
    connected,
    cookie_of,
    data_of,
    error_of,
    sign_in,
)
from tests.support.client import DESK, V1, V1Client
from tests.support.jobs import keep_running
from tests.web.limits.fake_requests import request
from tests.web.world import close_code, noted, world
from zmqchat.config import SessionRules
from zmqchat.errors import CloseCode
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database
from zmqchat.web.auth import sign_in as signing_in
from zmqchat.web.limits.proxies import FORWARDED_FOR


async def test_sign_in_and_out(tmp_path: Path) -> None:
    """The cookie is HttpOnly, and changes also need the XSRF token."""
    async with world(tmp_path) as here:
        body = {"name": "anna", "password": PASSWORD}
        response = await ask(f"{here.url}/api/sign-in", body=body)
        cookie = response.headers["Set-Cookie"]
        for part in ("HttpOnly", "SameSite=Lax", "Path=/"):
            assert part in cookie
        assert "Secure" not in cookie
        anna = here["anna"]
        me = data_of(await ask(f"{here.url}/api/me", anna))
        assert me == {
            "picture": None,
            "user": "anna",
            "role": "agent",
            "displayName": "anna",
            "hasPassword": True,
            "sso": False,
            "auditor": False,
            "teams": [],
            "leads": [],
            "xsrf": anna.xsrf,
        }
        out = f"{here.url}/api/sign-out"
        assert error_of(await ask(out, anna, {})) == (403, "forbidden")
        wrong = await ask(out, anna, {}, **{"X-XSRF-Token": here["root"].xsrf})
        assert error_of(wrong) == (403, "forbidden")
        assert json.loads(wrong.body)["reason"] == "invalid_xsrf"
        gone = await ask(out, anna, {}, **{"X-XSRF-Token": anna.xsrf})
        assert re.match(r'zmqchat=(""|);.*expires=.*20[0-9]{2}', gone.headers["Set-Cookie"])
        assert "HttpOnly" in gone.headers["Set-Cookie"]
        assert {"sign_in", "sign_out"} <= set(await noted(here))


@pytest.mark.long
async def test_failed_sign_ins_are_indistinguishable_and_delayed(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        sign = f"{here.url}/api/sign-in"
        wrong = await ask(sign, body={"name": "root", "password": "wrong password"})
        unknown = await ask(sign, body={"name": "nobody at all", "password": "wrong"})
        assert wrong.body == unknown.body
        assert error_of(wrong) == (401, "sign_in_failed")
        for _ in range(5):
            last = await ask(sign, body={"name": "eve", "password": "guess"})
        last = await ask(sign, body={"name": "eve", "password": "guess"})
        assert error_of(last) == (429, "rate_limited")
        assert int(last.headers["Retry-After"]) >= 1
        wrong_bodies: list[object] = [
            {"name": "x"},
            [],
            {"name": 1, "password": "x"},
            {"link": 1},
        ]
        for bad in wrong_bodies:
            assert error_of(await ask(sign, body=bad)) == (400, "bad_json")


async def test_parallel_password_attempts_cannot_bypass_the_delay(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        body = {"name": "root", "password": "a guess or two"}
        sign = f"{here.url}/api/sign-in"
        AsyncHTTPClient.configure(None, max_clients=20)
        try:
            answers = await asyncio.gather(*(ask(sign, body=body) for _ in range(15)))
        finally:
            AsyncHTTPClient.configure(None)
        codes = [answer.code for answer in answers]
        assert (codes.count(401), codes.count(429)) == (5, 10)


async def test_invalid_links_delay_only_their_address(tmp_path: Path) -> None:
    """An account named "link" is not affected."""
    async with world(tmp_path, {"trusted_proxies": ["127.0.0.1"]}) as here:
        with open_database(here.database) as transactions:
            link = accounts.create_link(transactions, DESK)
            accounts.add_user(transactions, "link", role=Role.AGENT, password=PASSWORD)
        sign, stranger = f"{here.url}/api/sign-in", Person("x", {FORWARDED_FOR: "192.0.2.1"})
        for _ in range(6):
            last = await ask(sign, stranger, {"link": "made up"})
        assert error_of(last) == (429, "rate_limited")
        assert data_of(await ask(sign, body={"link": link}))["user"] == DESK
        assert (await sign_in(here.url, "link")).user == "link"
        for name in ("x" * 60_000, "\n"):
            bad = await ask(sign, body={"name": name, "password": PASSWORD})
            assert error_of(bad) == (401, "sign_in_failed")
        longest = max(
            map(
                len, here.node.services.limiter.sign_ins._failed_sign_ins._accounts._below_threshold
            )
        )
        assert longest <= 64


async def test_device_cookie_is_bound_to_enabled_account_and_password(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with world(tmp_path, {"trusted_proxies": ["127.0.0.1"]}) as here:
        everybody, limiter = here.everybody, here.node.services.limiter
        devices = {
            who: [c for c in person.headers.get("Cookie", "").split("; ") if "device" in c]
            for who, person in everybody.items()
        }

        async def signs_in(who: str, name: str, password: str = PASSWORD) -> int:
            """Try to sign in with a user's device cookie."""
            for _ in range(12):  # after that an account has to wait for a minute
                limiter.sign_ins.record_failure(name, request("192.0.2.1"))
            headers = {"Cookie": "".join(devices[who]), FORWARDED_FOR: "192.0.2.2"}
            body = {"name": name, "password": password}
            return (await ask(f"{here.url}/api/sign-in", Person(who, headers), body)).code

        def change() -> None:
            with open_database(here.database) as transactions:
                accounts.set_password(transactions, "anna", "another password")
                accounts.disable_user(transactions, "root")

        assert await signs_in("anna", "anna") == 200
        with monkeypatch.context() as crowded:  # simulate a full queue
            crowded.setattr(signing_in, "MAX_QUEUED", 0)
            assert await signs_in("root", "root") == 200
        for who, name in (("nobody", "anna"), ("root", "anna"), ("anna", "root")):
            assert await signs_in(who, name) == 429
        await asyncio.to_thread(change)
        assert await signs_in("anna", "anna", "another password") == 429
        assert await signs_in("root", "root") == 429


@pytest.mark.parametrize("tls", [False, True], ids=["plain", "tls"])
async def test_tls_requires_the_host_cookie_prefix(tmp_path: Path, tls: bool) -> None:
    """Another host or port could have planted a cookie without it."""
    async with world(tmp_path, {"trusted_proxies": ["127.0.0.1"]}) as here:
        told = {"X-Forwarded-Proto": "https" if tls else "http", FORWARDED_FOR: "192.0.2.1"}
        token = here["anna"].headers["Cookie"].partition(";")[0].removeprefix("zmqchat=")
        codes = []
        for name in ("zmqchat", "__Host-zmqchat"):
            shown = Person("anna", {**told, "Cookie": f"{name}={token}"})
            codes.append((await ask(f"{here.url}/api/me", shown)).code)
        assert codes == ([401, 200] if tls else [200, 401])
        body = {"name": "anna", "password": PASSWORD}
        answer = await ask(f"{here.url}/api/sign-in", Person("x", told), body)
        given = answer.headers["Set-Cookie"]
        assert given.startswith("__Host-zmqchat=" if tls else "zmqchat=")
        assert ("Secure" in given) == tls


async def test_link_signs_in_once(tmp_path: Path) -> None:
    async with world(tmp_path) as here:

        def make() -> str:
            with open_database(here.database) as transactions:
                return accounts.create_link(transactions, DESK)

        link = {"link": await asyncio.to_thread(make)}
        first = await ask(f"{here.url}/api/sign-in", body=link)
        assert data_of(first)["role"] == "admin"
        second = await ask(f"{here.url}/api/sign-in", body=link)
        assert error_of(second) == (401, "sign_in_failed")


async def test_first_password_is_set_once_and_revokes_earlier_sign_ins(tmp_path: Path) -> None:
    async with world(tmp_path) as here:

        def make() -> str:
            with open_database(here.database) as transactions:
                return accounts.create_link(transactions, DESK)

        def entered(response: HTTPResponse) -> Person:
            me = data_of(response)
            return Person(me["user"], {"Cookie": cookie_of(response)}, me["xsrf"])

        me = f"{here.url}/api/me"
        link = {"link": await asyncio.to_thread(make)}
        signed_in = await ask(f"{here.url}/api/sign-in", body=link)
        assert data_of(signed_in)["hasPassword"] is False
        old = entered(signed_in)
        wanted = {"password": "short", "displayName": "Rosa"}
        headers = {"X-XSRF-Token": old.xsrf}
        assert error_of(await ask(me, old, wanted, **headers)) == (400, "bad_argument")
        wanted["password"] = "long enough"
        new = entered(await ask(me, old, wanted, **headers))
        known = data_of(await ask(me, new))
        assert (known["displayName"], known["hasPassword"]) == ("Rosa", True)
        assert error_of(await ask(me, old)) == (401, "unauthenticated")
        again = await ask(me, new, wanted, **{"X-XSRF-Token": new.xsrf})
        assert error_of(again) == (403, "forbidden")
        assert (await sign_in(here.url, DESK, "long enough")).user == DESK
        for who in ("ann", "carl"):
            person = here[who]
            token = {"X-XSRF-Token": person.xsrf} if person.xsrf else {}
            assert error_of(await ask(me, person, wanted, **token)) == (403, "forbidden")


async def test_new_password_revokes_cookies_tokens_and_tickets(tmp_path: Path) -> None:
    """So does disabling the account."""
    async with world(tmp_path) as here:
        anna = await connected(here.url, here["anna"])
        renewal = bearer("anna", anna.of(0)[0]["data"]["renewal"])
        await anna.close()

        def change() -> None:
            with open_database(here.database) as transactions:
                accounts.set_password(transactions, "anna", "another password")
                accounts.disable_user(transactions, "root")

        await asyncio.to_thread(change)
        me = f"{here.url}/api/me"
        assert error_of(await ask(me, here["anna"])) == (401, "unauthenticated")
        assert error_of(await ask(me, renewal)) == (401, "unauthenticated")
        assert error_of(await ask(me, here["root"])) == (403, "disabled")
        body = {"name": "root", "password": PASSWORD}
        assert error_of(await ask(f"{here.url}/api/sign-in", body=body)) == (403, "disabled")
        assert (await sign_in(here.url, "anna", "another password")).user == "anna"


@pytest.mark.parametrize(
    ("change", "code", "told"),
    [
        ("disable", CloseCode.BANNED, []),
        ("erase", CloseCode.BANNED, [Key.ERASED]),
        ("set_password", CloseCode.UNKNOWN, []),
    ],
)
@pytest.mark.long
async def test_customer_account_is_checked_on_connect(
    tmp_path: Path, change: str, code: CloseCode, told: list[Key]
) -> None:
    """Even if the conversation is already followed, or the ticket predates the change."""
    async with world(tmp_path) as here:
        anna = await connected(here.url, here["anna"])
        ann, ben = here["ann"], here["ben"]
        client = await connected(here.url, ann)
        await client.say("hello")
        await client.wait_for(3)
        await client.close()
        before = await address_for(here.url, ann)

        def make_change() -> None:
            with open_database(here.database) as transactions:
                if change == "disable":
                    accounts.disable_user(transactions, ann.user)
                elif change == "erase":
                    privacy.erase(transactions, DATA, ann.user, desk=DESK)
                else:
                    accounts.set_password(transactions, ann.user, "a password")

        await asyncio.to_thread(make_change)
        for address in (before, await address_for(here.url, ann)):
            client = V1Client(ann.user)
            await client.open(address, V1)
            await client.ended()
            assert client.close_code == code
            assert [event["key"] for event in client.events] == told
        await (await connected(here.url, ben)).close()
        (refused,) = (await noted(here))["refused"]
        assert (refused.actor == ann.user) is (change != "erase")
        assert ann.user not in str(refused.detail)
        await anna.close()


async def test_replaced_identity_cannot_displace_a_session(tmp_path: Path) -> None:
    async with world(tmp_path, {"sessions": SessionRules(customer="one")}) as here:
        ann = here["ann"]

        def change() -> None:
            with open_database(here.database) as transactions:
                accounts.set_password(transactions, ann.user, PASSWORD)

        await asyncio.to_thread(change)
        owner = await connected(here.url, await sign_in(here.url, ann.user))
        thief = V1Client(ann.user)
        await thief.open(await address_for(here.url, ann), V1)
        await thief.ended()
        assert thief.close_code == CloseCode.UNKNOWN
        await owner.send({"key": 13})
        await owner.wait_for(13)
        await owner.close()


async def test_sign_out_revokes_copied_cookies_and_renewal_tokens(tmp_path: Path) -> None:
    """A leftover ticket gives no lasting session; a sign-in in another browser stays valid."""
    keep_running("check for revoked sessions")
    async with world(tmp_path) as here:
        me, anna = f"{here.url}/api/me", here["anna"]
        other = await sign_in(here.url, "anna")
        thief = await connected(here.url, anna)
        renewal = bearer("anna", thief.of(0)[0]["data"]["renewal"])
        moved = await connected(here.url, renewal)
        again = bearer("anna", moved.of(0)[0]["data"]["renewal"])
        ticket = await address_for(here.url, again)
        for one in (anna, renewal, again):
            assert data_of(await ask(me, one))["user"] == "anna"
        out = await ask(f"{here.url}/api/sign-out", anna, {}, **{"X-XSRF-Token": anna.xsrf})
        assert data_of(out) is None
        for one in (anna, renewal, again):
            assert error_of(await ask(me, one)) == (401, "unauthenticated")
        late = V1Client("anna")
        await late.open(ticket, V1)  # a periodic check may close it before WELCOME
        for client in (thief, moved):  # an agent has one session
            await client.ended()
        here.node.services.chat.revocation.recheck.run_soon()
        await late.ended()
        assert late.close_code == 4500
        assert data_of(await ask(me, other))["user"] == "anna"


async def test_disabled_customer_cannot_connect_with_an_earlier_ticket(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        address = await address_for(here.url, here["carl"])
        await here.node.services.store.write(accounts.disable_user, "carl")
        assert await close_code("carl", address) == CloseCode.BANNED
