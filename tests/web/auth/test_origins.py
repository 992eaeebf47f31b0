"""A listed website's pages call the API, but only as that site's customers."""

import json
import time

import aiohttp
import msgspec
import pytest

from tests.support.accounts import ANONYMOUS, address_for, ask, bearer, data_of, error_of
from tests.web.admin_requests import post
from tests.web.example_requests import sample_path
from tests.web.one_node import GENEROUS, one_node
from tests.web.world import signed, vouched, world
from zmqchat.config import Auth, Site
from zmqchat.config.sections.teams import Routing, TeamConfig
from zmqchat.features.installed import ROUTES
from zmqchat.protocol.tokens import Purpose
from zmqchat.web.server.http import MAX_BODY_BYTES, MAX_RATE_LIMITED_RESPONSES

SHOP = "https://shop.example"
CLUB = "https://club.example"
BOTH = "https://both.example"
TRUSTED = "https://trusted.example"
UNKNOWN = "https://unknown.example"
APP = "capacitor://localhost"
LONG_NAME = "s" * 46

FOR_SITES = {
    "GET /api/articles",
    "GET /api/articles/{slug}",
    "GET /api/conversations/{user}",
    "POST /api/conversations/{user}/messages/{seq}",
    "POST /api/conversations/{user}/poll",
    "POST /api/conversations/{user}/signed-in",
    "POST /api/customers/{user}",
    "GET /api/customers/{user}/articles",
    "POST /api/customers/{user}/articles/helped",
    "POST /api/customers/{user}/articles/offer",
    "GET /api/customers/{user}/contact",
    "POST /api/files/{user}",
    "GET /api/files/{user}/{id}",
    "GET /api/files/{user}/{id}/playback",
    "POST /api/identity",
    "GET /api/me",
    "POST /api/messages",
    "GET /api/messages/scheduled",
    "POST /api/messages/scheduled/{clientId}",
    "GET /api/offered-teams",
    "GET /api/pictures/{id}",
    "GET /api/public-profile",
    "GET /api/socket-check",
    "GET /chatMsg/getHistoryChat/{user}",
    "GET /chatMsg/getWebSocketAddress/{user}",
}


def with_sites(folder, **settings):
    sites = [
        Site("shop", str(folder / "shop.secret"), [SHOP, BOTH, TRUSTED], language="de"),
        Site("club", None, [CLUB, BOTH]),
        Site("bare"),
        Site(LONG_NAME, None, [BOTH]),
    ]
    return world(
        folder, {"allowed_origins": [TRUSTED], "limits": GENEROUS, **settings}, sites=sites
    )


async def ask_identity(here, origin, **body):
    return await ask(f"{here.url}/api/identity", body={"displayName": "G", **body}, Origin=origin)


async def guest_of(here, site, origin):
    granted = data_of(await ask_identity(here, origin, site=site))
    return bearer(granted["user"], granted["token"])


def assert_readable(response, origin=SHOP):
    assert response.headers["Access-Control-Allow-Origin"] in (origin, "*")
    assert "Retry-After" in response.headers["Access-Control-Expose-Headers"]
    assert "Access-Control-Allow-Credentials" not in response.headers
    assert "Set-Cookie" not in response.headers


def assert_forbidden(response, cause, origin=SHOP):
    assert error_of(response) == (403, "forbidden"), response.request.url
    assert cause in json.loads(response.body)["msg"]
    assert_readable(response, origin)


async def first_frame(here, person, origin):
    """Return the text of WELCOME, or the close code."""
    address = await address_for(here.url, person)
    async with (
        aiohttp.ClientSession() as http,
        http.ws_connect(address, origin=origin, protocols=["zmqchat.v1"]) as socket,
    ):
        return (await socket.receive()).data


def test_operations_for_sites_are_intended():
    assert {f"{one.method} {one.path}" for one in ROUTES.operations if one.for_sites} == FOR_SITES


@pytest.mark.long
async def test_every_operation_from_a_listed_origin(tmp_path):
    async with with_sites(tmp_path, operators=["127.0.0.1"]) as here:
        guest = await guest_of(here, "shop", SHOP)
        admin = signed(here.tokens, Purpose.BEARER, sub="root", role="admin", pv=1)
        strangers = [
            (await guest_of(here, "club", CLUB), "belongs to 'club'"),
            (here["ann"], "belongs to no site"),
            (here["faq"], "staff and bots"),
            (bearer("root", admin), "staff and bots"),
        ]
        for operation in ROUTES.operations:
            url = here.url + sample_path(operation, guest.user)
            body = [0] if operation.method == "POST" else None
            response = await ask(url, guest, body, Origin=SHOP)
            if not operation.for_sites:
                assert_forbidden(response, "this operation needs an origin in allowed_origins")
                continue
            assert response.code in (200, 400, 404, 415), operation.id
            assert_readable(response)
            anonymous = await ask(url, ANONYMOUS, body, Origin=SHOP)
            xsrf = {"X-XSRF-Token": here["root"].xsrf}
            with_cookie = await ask(url, here["root"], body, Origin=SHOP, **xsrf)
            assert with_cookie.body == anonymous.body
            assert_readable(with_cookie)
            if operation.right.name != "ANYBODY":
                for person, cause in strangers:
                    assert_forbidden(await ask(url, person, body, Origin=SHOP), cause)


async def test_identities_are_only_for_the_origins_sites(tmp_path):
    async with with_sites(tmp_path) as here:
        assert_forbidden(await ask_identity(here, SHOP), "`site` is missing")
        for site in ("club", "bare", "none"):
            assert_forbidden(await ask_identity(here, SHOP, site=site), f"`site` is '{site}'")
        for site in ("shop", "club"):
            assert (await guest_of(here, site, BOTH)).user.endswith(f"@{site}")
        assert_forbidden(await ask_identity(here, BOTH, site=LONG_NAME), "at most 45", BOTH)
        now_s = int(time.time())
        link = signed(here.tokens, Purpose.MAIL, sub="shop:42", iat=now_s)
        for body in (vouched(exp=now_s + 200), {"mail": link}):
            assert data_of(await ask_identity(here, SHOP, **body))["user"] == "shop:42"
            assert_forbidden(await ask_identity(here, CLUB, **body), "belongs to 'shop'", CLUB)


async def test_sockets_and_unrestricted_origins(tmp_path):
    async with with_sites(tmp_path) as here:
        guest = await guest_of(here, "shop", SHOP)
        assert guest.user in await first_frame(here, guest, SHOP)
        for person in (guest, here["ann"], here["anna"], here["faq"]):
            assert await first_frame(here, person, CLUB) == 4500
        for origin in (TRUSTED, here.url):
            assert "anna" in await first_frame(here, here["anna"], origin)
            assert (await ask(f"{here.url}/api/online", here["anna"], Origin=origin)).code == 200
        with pytest.raises(aiohttp.WSServerHandshakeError, match="403"):
            await first_frame(here, guest, UNKNOWN)


async def test_unknown_origins_are_logged_once_and_can_be_listed_live(tmp_path, caplog):
    async with with_sites(tmp_path) as here:
        for origin in (UNKNOWN, "null", "https://www.shop.example", "http://shop.example"):
            refused = await ask_identity(here, origin, site="shop")
            assert refused.code == 403
            assert "Access-Control-Allow-Origin" not in refused.headers
        (line,) = [line for line in caplog.messages if "is not allowed" in line]
        assert f"'{UNKNOWN}' is not allowed; add it to a site's origins" in line
        for origins, status in (([UNKNOWN, here.url], 200), ([], 403)):
            body = {"changes": {"origins": origins}}
            saved = await post(here, here["root"], "/api/settings/site/new", body)
            assert saved.code == 200
            for origin in (UNKNOWN, "https://www.unknown.example"):
                assert (await ask_identity(here, origin, site="new")).code == status
            assert (await ask(f"{here.url}/api/online", here["anna"], Origin=here.url)).code == 200


async def save_origins(here, *origins):
    body = {"changes": {"origins": origins}}
    return await post(here, here["root"], "/api/settings/site/new", body)


async def test_a_packaged_app_acts_only_for_its_sites_customers(tmp_path):
    async with with_sites(tmp_path) as here:
        data_of(await save_origins(here, APP))
        guest = await guest_of(here, "new", APP)
        assert guest.user in await first_frame(here, guest, APP)
        body = {"msg": "Hello", "route": {"site": "new", "page": f"{APP}/help"}}
        sent = await ask(f"{here.url}/api/messages", guest, body, Origin=APP)
        assert sent.code == 200
        assert_readable(sent, APP)
        assert_forbidden(await ask_identity(here, APP, site="shop"), "`site` is 'shop'", APP)
        assert (await ask_identity(here, "ionic://localhost", site="new")).code == 403


async def test_open_mode_ignores_the_sites_origins(tmp_path, caplog):
    async with one_node(
        tmp_path, auth=Auth(mode="open", sites=[Site("club", None, [CLUB])])
    ) as node:
        refused = await ask(f"{node.record.url}/chatMsg/getHistoryChat/ann", Origin=CLUB)
        assert refused.code == 403
        assert "add it to allowed_origins" in caplog.text


async def test_early_refusals_and_their_preflights_are_readable(tmp_path):
    limits = msgspec.structs.replace(GENEROUS, identities_per_address_per_min=2)
    async with (
        with_sites(tmp_path, limits=limits) as here,
        aiohttp.ClientSession(here.url, headers={"Origin": SHOP}) as http,
    ):

        async def send(method, path, body=None):
            async with http.request(method, path, json=body) as response:
                await response.read()
            assert_readable(response)
            return response

        for path, status in (("/api/me", 401), ("/api/online", 403), ("/api/none", 404)):
            assert (await send("OPTIONS", path)).status == 204
            assert (await send("GET", path)).status == status
        assert (await send("POST", "/api/identity", "x" * MAX_BODY_BYTES)).status == 413
        body = {"displayName": "G", "site": "shop"}
        for method, status in (("OPTIONS", 204), ("POST", 429)):
            in_a_row = 0
            while in_a_row < MAX_RATE_LIMITED_RESPONSES:
                response = await send("POST", "/api/identity", body)
                in_a_row = in_a_row + 1 if response.status == 429 else 0
            response = await send(method, "/api/identity", body)
            assert response.status == status
        assert response.headers["Connection"] == "close"
        assert response.headers["Retry-After"] == "1"


async def test_only_playback_links_can_be_embedded_by_other_origins(tmp_path):
    async with with_sites(tmp_path) as here:
        guest = await guest_of(here, "shop", SHOP)
        files = f"{here.url}/api/files/{guest.user}"
        headers = {"Content-Type": "text/plain", "Origin": SHOP}
        file = data_of(await ask(f"{files}?name=a.txt", guest, "hello", **headers))["id"]
        data_of(await ask(f"{here.url}/api/messages", guest, {"msg": "", "file": file}))
        path = data_of(await ask(f"{files}/{file}/playback", guest, Origin=SHOP))["path"]
        policy = "Cross-Origin-Resource-Policy"
        assert (await ask(here.url + path)).headers[policy] == "cross-origin"
        assert (await ask(f"{files}/{file}", guest)).headers[policy] == "same-origin"


async def test_offered_teams(tmp_path):
    teams = [
        TeamConfig("sales", "Sales", {"de": "Verkauf", "fr": "Ventes"}),
        TeamConfig("returns", "Returns", sites=["shop"]),
        TeamConfig("legal", "Legal", offered=False),
    ]
    async with with_sites(tmp_path, teams=teams, routing=Routing(ask_customer=True)) as here:
        guest = await guest_of(here, "shop", SHOP)
        url = f"{here.url}/api/offered-teams"
        for query, label in (("site=shop&language=fr-CA", "Ventes"), ("language=ja", "Verkauf")):
            assert data_of(await ask(f"{url}?{query}", guest, Origin=SHOP)) == [
                {"id": "sales", "label": label},
                {"id": "returns", "label": "Returns"},
            ]
        assert data_of(await ask(f"{url}?site=club", guest)) == []  # one team is no choice
        assert_forbidden(await ask(f"{url}?site=club", guest, Origin=SHOP), "`site` is 'club'")
        assert error_of(await ask(f"{url}?language={'x' * 65}", guest)) == (400, "bad_argument")


async def test_a_sites_page_reads_only_as_that_sites_customer(tmp_path):
    async with with_sites(tmp_path) as here:
        guest, stranger = await guest_of(here, "shop", SHOP), await guest_of(here, "club", CLUB)

        async def read(customer, caller):
            return await ask(
                f"{here.url}/chatMsg/getHistoryChat/{customer.user}", caller, Origin=SHOP
            )

        assert (await read(guest, guest)).code == 200
        assert_forbidden(await read(stranger, stranger), "belongs to 'club'")
        assert_forbidden(await read(guest, here["faq"]), "staff and bots")
        assert (await read(guest, here["root"])).code == 401  # a cookie is ignored
