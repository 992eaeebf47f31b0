"""A proxy that removes the Authorization header, or uses it for a password of its own."""

import asyncio
import json
import logging

import aiohttp
import pytest

from tests.support.accounts import (
    PASSWORD,
    Person,
    ask,
    bearer,
    connected,
    cookie_of,
    data_of,
    error_of,
    visitor,
)
from tests.support.nginx import ASK_PASSWORD, PROXY_CREDENTIALS, REMOVE_AUTHORIZATION, nginx
from tests.web.world import noted, world
from zmqchat.cli.diagnosis import doctor

pytestmark = pytest.mark.cluster

UNAUTHENTICATED = 401, "unauthenticated"
FORBIDDEN = 403, "forbidden"
STRANGER = Person("nobody", {"Authorization": PROXY_CREDENTIALS})
REPLACE_TOKEN = 'proxy_set_header Authorization "Bearer of-the-proxy";'


def token_end_of(response):
    assert response.code == 401
    return json.loads(response.body)["tokenEnd"]


async def sign_in_with_basic(url, name):
    response = await ask(f"{url}/api/sign-in", STRANGER, {"name": name, "password": PASSWORD})
    headers = {**STRANGER.headers, "Cookie": cookie_of(response)}
    return Person(name, headers, data_of(response)["xsrf"])


async def test_a_401_names_the_token_that_arrived(tmp_path, caplog):
    caplog.set_level(logging.DEBUG)
    async with world(tmp_path) as here:
        wrong = bearer("nobody", "no-token-~Zq~")
        assert token_end_of(await ask(f"{here.url}/api/me", wrong)) == "~Zq~"
        assert token_end_of(await ask(f"{here.url}/api/me", STRANGER)) == ""
        body = {"name": "anna", "password": "not her password"}
        assert token_end_of(await ask(f"{here.url}/api/sign-in", body=body)) == ""
        assert b"tokenEnd" not in (await ask(f"{here.url}/metrics", here["ann"])).body
        assert "~Zq~" not in repr(await noted(here)) + caplog.text

        for rule, expected in ((REMOVE_AUTHORIZATION, ""), (REPLACE_TOKEN, "roxy")):
            with nginx(tmp_path, here.url, {"/": rule}) as url:
                response = await ask(f"{url}/api/me", here["ann"])
            assert error_of(response) == UNAUTHENTICATED
            assert token_end_of(response) == expected


async def test_people_work_behind_a_proxys_password(tmp_path):
    async with world(tmp_path) as here:
        with nginx(tmp_path, here.url, {"/": ASK_PASSWORD}) as url:
            assert (await ask(f"{url}/livez")).code == 401
            anna = await sign_in_with_basic(url, "anna")
            assert data_of(await ask(f"{url}/api/me", anna))["xsrf"] == anna.xsrf
            socket = await connected(url, anna)
            await socket.close()
            data_of(await ask(f"{url}/api/identity", STRANGER, {"displayName": "Eva"}))

            xsrf = {"X-XSRF-Token": anna.xsrf}
            data_of(await ask(f"{url}/api/sign-out", anna, {}, **xsrf))
            assert error_of(await ask(f"{url}/api/me", anna)) == UNAUTHENTICATED
            data_of(await ask(f"{url}/api/sign-out", STRANGER, {}))  # the cookie is gone


async def test_a_proxys_password_grants_nothing(tmp_path):
    async with world(tmp_path, {"allowed_origins": []}) as here:
        with nginx(tmp_path, here.url, {"/": ASK_PASSWORD}) as url:
            anna = await sign_in_with_basic(url, "anna")
            for headers in (
                {},
                {"X-XSRF-Token": here["root"].xsrf},
                {"X-XSRF-Token": anna.xsrf, "Origin": "https://other.example"},
            ):
                assert error_of(await ask(f"{url}/api/sign-out", anna, {}, **headers)) == FORBIDDEN
            from_shop = await ask(f"{url}/api/me", anna, Origin="https://shop.example")
            assert error_of(from_shop) == UNAUTHENTICATED
            assert data_of(await ask(f"{url}/api/me", anna))["user"] == "anna"

            address = f"{url}/chatMsg/getWebSocketAddress/anna"
            assert error_of(await ask(address, STRANGER)) == UNAUTHENTICATED
            assert error_of(await ask(f"{url}/metrics", STRANGER)) == UNAUTHENTICATED
            assert error_of(await ask(f"{url}/metrics", anna)) == FORBIDDEN
            assert (await ask(f"{url}/metrics", await sign_in_with_basic(url, "root"))).code == 200


async def test_a_token_never_falls_back_on_the_cookie(tmp_path):
    async with world(tmp_path) as here:
        root, me = here["root"], f"{here.url}/api/me"
        late = here["late"].headers["Authorization"]
        for wrong in (late, "Bearer", "bearer x", "Command x", "Token x", late.split()[1]):
            for url in (me, f"{here.url}/metrics"):
                assert error_of(await ask(url, root, Authorization=wrong)) == UNAUTHENTICATED
        twice = [*root.headers.items(), *STRANGER.headers.items(), ("Authorization", late)]
        async with aiohttp.request("GET", me, headers=twice) as response:
            assert response.status == 401

        eva = await visitor(here.url)
        assert data_of(await ask(me, root, **eva.headers))["user"] == eva.user
        assert data_of(await ask(me, root, Authorization="Negotiate YII="))["user"] == "root"


async def test_doctor_names_a_header_that_does_not_arrive(tmp_path):
    async def diagnose(locations):
        with nginx(tmp_path, here.url, locations) as url:
            findings = doctor._check_url(url, here.node.services.config)
            texts = [finding.text for finding in await asyncio.to_thread(list, findings)]
        return [text for text in texts if "Authorization" in text]

    async with world(tmp_path) as here:
        assert await diagnose({"/desk": ASK_PASSWORD}) == []
        for rule, expected in (
            (REMOVE_AUTHORIZATION, "removes the Authorization header"),
            (ASK_PASSWORD, "demands its own credentials"),
        ):
            (text,) = await diagnose({"/api/": rule})
            assert expected in text
        assert "token" not in repr((await noted(here)).get("refused"))
        (text,) = await diagnose({"/": REPLACE_TOKEN})
        assert "replaces the token" in text
