"""What the provider says of a user reaches sockets and other nodes without a periodic check."""

import contextlib
import time
from urllib.parse import parse_qsl, urlsplit

import jwt
import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from jwt.algorithms import OKPAlgorithm

from tests.settings.admin import admin_node
from tests.support.accounts import connected, data_of
from tests.support.client import eventually, until
from tests.support.jobs import finish_woken_jobs, running
from tests.web.auth.sso.company import LOCAL, Browser, check_after
from tests.web.one_node import one_node
from zmqchat.config import Auth, Node
from zmqchat.store.accounts import sso_sessions
from zmqchat.web.auth.sso import service
from zmqchat.web.auth.sso.tokens import LOGOUT_EVENT

CLIENT_ID = "chat"


class Issuer:
    """The least that a provider must do. It starts at once, unlike that of the long tests.

    A code is ``USER NONCE``, and a refresh token is the user's name.
    """

    def __init__(self):
        self.url = ""
        self.groups = {"mia": ["desk"], "tom": ["desk"]}
        self.has_refresh_tokens = True
        self._key = Ed25519PrivateKey.generate()

    def sign(self, **claims):
        now = time.time()
        claims |= {"iss": self.url, "aud": CLIENT_ID, "iat": now, "exp": now + 3600}
        return jwt.encode(claims, jwt.Key.load(self._key, "EdDSA"))

    async def describe(self, _request):
        """Respond with the discovery document, which also serves as the key set."""
        urls = ("issuer", "authorization_endpoint", "token_endpoint", "jwks_uri")
        keys = [OKPAlgorithm.to_jwk(self._key.public_key(), as_dict=True)]
        signing = {"keys": keys, "id_token_signing_alg_values_supported": ["EdDSA"]}
        return web.json_response(dict.fromkeys(urls, self.url) | signing)

    async def grant(self, request):
        form = await request.post()
        user, _, nonce = (form.get("code") or form["refresh_token"]).partition(" ")
        if user not in self.groups:
            return web.json_response({"error": "invalid_grant"}, status=400)
        token = self.sign(sub=user, preferred_username=user, groups=self.groups[user], nonce=nonce)
        refresh = user if self.has_refresh_tokens else None
        return web.json_response({"access_token": "-", "id_token": token, "refresh_token": refresh})


@contextlib.asynccontextmanager
async def company(folder, **file):
    issuer, app = Issuer(), web.Application()
    app.add_routes([web.get("/{path:.*}", issuer.describe), web.post("/", issuer.grant)])
    async with TestServer(app) as server, admin_node(folder, sso=LOCAL, **file) as admin:
        issuer.url = f"http://127.0.0.1:{server.port}"
        connection = {"enabled": True, "issuer": issuer.url, "client_id": CLIENT_ID}
        rules = {"create_accounts": True, "agent_groups": ["desk"], "auditor_groups": ["auditors"]}
        await admin.change("sso/-", connection | rules)
        yield admin, issuer


async def sign_in(admin, user):
    browser = Browser(admin.url)
    query = dict(parse_qsl(urlsplit(data_of(await browser.ask("/api/sso/start", {}))["url"]).query))
    data_of(await browser.complete({"code": f"{user} {query['nonce']}", "state": query["state"]}))
    await browser.me()
    return browser


async def open_desk(admin, user):
    """Return a socket that no pending check can close."""
    socket = await connected(admin.url, (await sign_in(admin, user)).person)
    await finish_woken_jobs(admin.node.jobs)
    return socket


async def test_logout_at_the_provider_closes_only_that_users_socket(tmp_path):
    async with company(tmp_path) as (admin, issuer):
        other = await sign_in(admin, "tom")
        socket = await open_desk(admin, "mia")
        token = issuer.sign(sub="mia", jti="1", events={LOGOUT_EVENT: {}})
        await admin.node.services.sso.log_out(token)
        await socket.ended()
        assert await other.me()


async def test_role_from_a_sign_in_or_a_confirmation_reaches_another_node(tmp_path):
    nodes = [Node(name, "127.0.0.1:0") for name in ("n1", "n2")]
    async with (
        company(tmp_path, nodes=nodes) as (admin, issuer),
        running(admin.settings.file_config, nodes[1]) as peer,
    ):
        await peer.join()
        cluster, teams = peer.services.cluster, peer.services.settings.teams
        await until(
            "the first node", lambda: cluster.active_peer_count, cluster.peers.health_by_name
        )
        await sign_in(admin, "mia")
        await until("the new agent", lambda: "mia" in teams.staff, lambda: teams.staff)
        assert not teams.auditors
        issuer.groups["mia"] = ["auditors"]
        await check_after(16, admin)
        await until("the new role", lambda: "mia" in teams.auditors, lambda: teams.staff)


@pytest.mark.parametrize(("minutes", "remaining"), [(56, 1), (7 * 24 * 60, 0)])
async def test_unconfirmed_session_closes_the_socket(tmp_path, minutes, remaining):
    async with company(tmp_path) as (admin, issuer):
        issuer.has_refresh_tokens = False
        socket = await open_desk(admin, "mia")
        await check_after(minutes, admin)
        await socket.ended()
        assert len(await admin.store.read(sso_sessions.read)) == remaining


async def test_full_batch_is_followed_by_the_next_one(tmp_path, monkeypatch):
    monkeypatch.setattr(service, "CHECK_BATCH", 1)
    async with company(tmp_path) as (admin, issuer):
        task = admin.node.services.sso.check_task
        await sign_in(admin, "mia")
        await check_after(16, admin)
        await finish_woken_jobs(admin.node.jobs)
        assert task.last_success_began < 0, "one batch was enough"
        await sign_in(admin, "tom")
        issuer.groups.clear()
        await check_after(16, admin)
        await eventually(lambda: admin.store.read(sso_sessions.read), [])


async def test_sessions_are_checked_at_the_start(tmp_path, monkeypatch):
    async with company(tmp_path) as (admin, issuer):
        issuer.has_refresh_tokens = False
        await sign_in(admin, "mia")
    monkeypatch.setattr(sso_sessions, "END_AFTER_MS", -60_000)
    database = f"sqlite:///{tmp_path}/chat.db"
    async with one_node(tmp_path, database=database, auth=Auth(), sso=LOCAL) as node:
        await eventually(lambda: node.services.store.read(sso_sessions.read), [])
