"""An erased site user can chat again, and nothing of her past returns with her."""

import asyncio
import contextlib
import sqlite3
import time

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.support.accounts import address_for, ask, bearer, connected, data_of, error_of
from tests.support.client import DESK, V1, V1Client, until
from tests.web.api.posting import post
from tests.web.world import signed, vouched, world
from zmqchat.config import SessionRules
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.db.transactions import open_database

ZOE = "shop:42"
ERASED = (410, "erased")
DETAILS = f"/api/customers/{ZOE}"
HISTORY = f"/chatMsg/getHistoryChat/{ZOE}"


def site_token(age_s=0, **claims):
    now_s = int(time.time())
    return vouched(**{"iat": now_s - age_s, "exp": now_s + 120} | claims)


async def identify(here, **claims):
    granted = data_of(await ask(f"{here.url}/api/identity", body=site_token(**claims)))
    return bearer(ZOE, granted["token"])


def earlier_identity(here, purpose=Purpose.IDENTITY):
    return signed(here.tokens, purpose, sub=ZOE, iat=int(time.time()) - 30)


async def say(here, person, text, **more):
    return await post(f"{here.url}/api/messages", person, {"msg": text, **more})


async def erase(here, name=ZOE, age_s=10):
    """The erasure is dated back, since the times in tokens are whole seconds."""

    def run():
        with open_database(here.database) as transactions:
            at_ms = transactions.now_ms() - age_s * 1000
            privacy.erase(transactions, DATA, name, desk=DESK, at_ms=at_ms)

    await asyncio.to_thread(run)


def is_stored(folder):
    with contextlib.closing(sqlite3.connect(folder / "chat.db")) as database:
        return any(ZOE in line for line in database.iterdump())


async def texts(here, person):
    return [one["msg"] for one in data_of(await ask(here.url + HISTORY, person))]


async def recheck(here):
    await here.node.services.chat.revocation.recheck.run_once()


@contextlib.asynccontextmanager
async def erased_user(folder, settings=None):
    async with world(folder, settings) as here:
        data_of(await say(here, await identify(here), "old"))
        await erase(here)
        yield here


async def test_only_her_own_message_stores_her_again(tmp_path):
    async with erased_user(tmp_path, {"sessions": SessionRules(customer="one")}) as here:
        await recheck(here)
        granted = data_of(await ask(f"{here.url}/api/identity", body=site_token()))
        assert (granted["returning"], granted["displayName"]) == (True, "Zoé")
        zoe = bearer(ZOE, granted["token"])
        page = await connected(here.url, zoe)
        assert await texts(here, zoe) == []
        data_of(await ask(f"{here.url}/api/conversations/{ZOE}/poll", zoe, {}))
        details = site_token(email="zoe@home.example")
        result = data_of(await ask(here.url + DETAILS, zoe, details))
        assert result == {"email": "zoe@home.example", "deferred": True}
        for caller in (here["anna"], here["faq"]):
            assert error_of(await say(here, caller, "Shipped", receiver=ZOE)) == ERASED
            assert error_of(await post(here.url + DETAILS, caller, details)) == ERASED
        await page.close()
        assert not is_stored(tmp_path)

        assert data_of(await say(here, zoe, "new"))["message"]["seq"] == 1
        data_of(await say(here, here["anna"], "Welcome", receiver=ZOE))
        assert await texts(here, zoe) == await texts(here, here["anna"]) == ["new", "Welcome"]
        assert data_of(await ask(here.url + DETAILS, zoe, details)) == {"email": "zoe@home.example"}
        assert "returning" not in data_of(await ask(f"{here.url}/api/identity", body=site_token()))
        assert data_of(await ask(f"{here.url}/api/me", zoe))["displayName"] == "Zoé"


@pytest.mark.parametrize("has_written", [False, True])
async def test_earlier_credentials_stay_refused(tmp_path, has_written):
    async with erased_user(tmp_path) as here:
        if has_written:
            data_of(await say(here, await identify(here), "new"))
        old = bearer(ZOE, earlier_identity(here))
        assert error_of(await say(here, old, "unsent")) == ERASED
        assert error_of(await ask(here.url + HISTORY, old)) == ERASED
        page = await open_socket(here, old)
        await page.wait_for(Key.ERASED, 1)
        assert not page.of(Key.WELCOME)
        link = {"mail": earlier_identity(here, Purpose.MAIL)}
        for body in (site_token(age_s=30), site_token(iat=None), site_token(iat="now"), link):
            assert error_of(await ask(f"{here.url}/api/identity", body=body)) == ERASED
        assert is_stored(tmp_path) == has_written


async def open_socket(here, person):
    client = V1Client(person.user)
    await client.open(await address_for(here.url, person), V1)
    return client


async def test_token_without_iat_counts_as_five_minutes_older_than_its_expiry(tmp_path):
    async with erased_user(tmp_path) as here:
        zoe = await identify(here, iat=None, exp=int(time.time()) + 300)
        data_of(await say(here, zoe, "new"))


async def test_link_in_an_e_mail_gives_no_returning_identity(tmp_path):
    async with erased_user(tmp_path) as here:
        link = signed(here.tokens, Purpose.MAIL, sub=ZOE, iat=int(time.time()))
        assert error_of(await ask(f"{here.url}/api/identity", body={"mail": link})) == ERASED


async def test_visitors_and_colleagues_stay_refused(tmp_path):
    async with world(tmp_path) as here:
        for person in (here["ann"], here["anna"]):
            await erase(here, person.user)
            token = signed(here.tokens, sub=person.user, iat=int(time.time()))
            assert error_of(await say(here, bearer(person.user, token), "new")) == ERASED


async def test_first_message_may_be_a_file_or_scheduled(tmp_path):
    async with erased_user(tmp_path) as here:
        later = int(time.time() * 1000) + 60_000
        data_of(await say(here, await identify(here), "later", deliverAt=later))
        await erase(here, age_s=5)
        assert not is_stored(tmp_path)
        zoe = await identify(here)
        url = f"{here.url}/api/files/{ZOE}?name=a.txt"
        upload = await AsyncHTTPClient().fetch(url, method="POST", body="text", headers=zoe.headers)
        data_of(await say(here, zoe, "a file", file=data_of(upload)["id"]))


async def test_open_pages_follow_a_return_and_a_second_erasure(tmp_path):
    async with world(tmp_path) as here:
        desk = await connected(here.url, here["anna"])

        async def shows(*expected):
            await desk.wait_for(Key.MESSAGE, len(expected))
            assert [one["data"]["msg"] for one in desk.of(Key.MESSAGE)] == list(expected)

        data_of(await say(here, await identify(here), "old"))
        await shows("old")
        await erase(here, age_s=0)
        await recheck(here)
        await desk.wait_for(Key.ERASED, 1)
        erased_s = int(time.time())
        await until("the next second", lambda: int(time.time()) > erased_s, str)
        zoe = await identify(here)
        page = await connected(here.url, zoe)
        await recheck(here)
        await page.say("new")
        await shows("old", "new")
        await recheck(here)
        data_of(await say(here, here["anna"], "Welcome", receiver=ZOE))
        await page.wait_for(Key.MESSAGE, 2)
        await shows("old", "new", "Welcome")
        assert len(desk.of(Key.ERASED)) == 1

        await erase(here, age_s=0)
        await recheck(here)
        await page.wait_for(Key.ERASED, 1)
        await desk.wait_for(Key.ERASED, 2)
        assert error_of(await say(here, zoe, "again")) == ERASED
        assert not is_stored(tmp_path)


async def test_desk_drops_the_old_conversation_if_she_returns_before_the_next_check(tmp_path):
    async with world(tmp_path) as here:
        desk = await connected(here.url, here["anna"])
        for text in ("old", "older"):
            data_of(await say(here, await identify(here), text))
        await erase(here, age_s=2)
        zoe = await identify(here)
        data_of(await say(here, zoe, "new"))
        await recheck(here)
        await desk.wait_for(Key.ERASED, 2)
        assert [one["data"]["conversation"] for one in desk.of(Key.ERASED)] == [ZOE, None]
        data_of(await say(here, zoe, "newer"))
        await until("the message", lambda: "newer" in str(desk.of(Key.MESSAGE)), str)
