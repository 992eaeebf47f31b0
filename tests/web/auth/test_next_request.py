"""No node remembers a permission: the first request after its loss is refused everywhere.

The nodes get no mesh frames and have no timers, so only the database can tell them.
"""

import contextlib

import pytest

from tests.settings.admin import admin_node
from tests.support.accounts import sign_in
from tests.support.scoped_tokens import scoped
from tests.support.team_shop import add_agent, create_mail_token, receive_mail, team_settings
from zmqchat.config import Node
from zmqchat.features.installed import ROUTES
from zmqchat.protocol.mesh_codec import Codec

pytestmark = pytest.mark.long

CASE = "/api/conversations/{user}"
PARTS = ("delivery", "entries", "mails", "mails/{mail}", "mails/{mail}/html", "person")
PARTS += ("references", "scheduled", "set-aside", "suggestions", "topics")
READS = (
    CASE,
    *(f"{CASE}/{part}" for part in PARTS),
    "/api/customers/{user}",
    "/api/customers/{user}/contact",
    "/api/letter-defaults?conversation={user}",
    "/chatMsg/getHistoryChat/{user}",
)
CLOSED_TO_TOKENS = {one.path for one in ROUTES.operations if one.method == "GET" and not one.scopes}
ACCOUNT = "/api/team/accounts/anna"


async def sign_in_anna(shop):
    shop.people["anna"] = await sign_in(shop.url, "anna")


async def set_member(shop, is_member):
    await shop.call("/api/teams/sales/members", {"user": "anna", "member": is_member})


# Each of these gives Anna access, and takes it away after the block.


@contextlib.asynccontextmanager
async def disabled_account(shop, _user):
    await shop.call(ACCOUNT, {"disabled": False})
    await sign_in_anna(shop)
    yield
    await shop.call(ACCOUNT, {"disabled": True})


@contextlib.asynccontextmanager
async def sign_out(shop, _user):
    await sign_in_anna(shop)
    yield
    await shop.call("/api/sign-out", {}, "anna")


@contextlib.asynccontextmanager
async def revoked_token(shop, _user):
    shop.people["anna"] = await scoped(shop.node, "laptop", "read", user="anna")
    (token,) = (one for one in await shop.call("/api/tokens") if one["user"] == "anna")
    yield
    await shop.call(f"/api/tokens/{token['id']}/revoke", {})


@contextlib.asynccontextmanager
async def transfer(shop, user):
    path = f"/api/conversations/{user}/case"
    await shop.call(path, {"act": "give", "team": "sales"})
    yield
    await shop.call(path, {"act": "give", "team": "repairs"})


@contextlib.asynccontextmanager
async def removal_from_team(shop, _user):
    await set_member(shop, True)
    yield
    await set_member(shop, False)


@contextlib.asynccontextmanager
async def former_admin(shop, _user):
    await set_member(shop, False)
    await shop.call(ACCOUNT, {"role": "admin"})
    await sign_in_anna(shop)
    yield
    await shop.call(ACCOUNT, {"role": "agent"})


@contextlib.asynccontextmanager
async def former_auditor(shop, _user):
    await set_member(shop, False)
    await shop.call(ACCOUNT, {"auditor": True})
    yield
    await shop.call(ACCOUNT, {"auditor": False})


REFUSALS = {
    disabled_account: 403,
    sign_out: 401,
    revoked_token: 401,
    transfer: 404,
    removal_from_team: 404,
    former_admin: 404,
    former_auditor: 404,
}


@pytest.mark.parametrize("loss", REFUSALS)
async def test_the_next_request_is_refused_on_every_node(
    tmp_path, monkeypatch, repeated_jobs, loss
):
    async with (
        team_settings() as settings,
        admin_node(tmp_path, **settings) as first,
        admin_node(tmp_path, nodes=[Node("n2", "127.0.0.1:0")], **settings) as second,
    ):
        for name, team in (("anna", "sales"), ("lea", "sales"), ("ben", "repairs")):
            await add_agent(first, name, team)
        await first.call("/api/team/accounts/lea", {"role": "admin"})  # the last one must stay
        second.people = first.people
        await sign_in_anna(first)
        user = await receive_mail(first, await create_mail_token(first), "ann@home.example")
        (mail,) = await first.call(f"/api/conversations/{user}/mails")
        await second.settings.reload(is_staff_stale=True)  # it must know the memberships
        repeated_jobs.clear()
        monkeypatch.setattr(Codec, "decode", lambda *_: None)

        async def ask_both(route, body):
            path = route.format(user=user, mail=mail["id"])
            return [(await node.ask(path, body, "anna")).code for node in (second, first)]

        requests = [(route, None) for route in READS]
        if loss is revoked_token:
            requests = [one for one in requests if one[0] not in CLOSED_TO_TOKENS]
        elif loss is not former_auditor:  # who only reads
            requests.append((f"{CASE}/entries", {"msg": "A note"}))
        # A loss per route, since one request may bring a node up to date for the others.
        for request in requests:
            async with loss(first, user):
                assert await ask_both(*request) == [200, 200], request
            assert await ask_both(*request) == [REFUSALS[loss]] * 2, request
