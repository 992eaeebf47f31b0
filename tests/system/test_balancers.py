"""The documented configurations of Caddy, nginx and HAProxy, in front of three nodes."""

import asyncio
import contextlib
import functools
import itertools
import json
import random
import re
import subprocess
from http.client import HTTPConnection, HTTPMessage, HTTPSConnection
from typing import NamedTuple

import pytest

from tests.support.accounts import PASSWORD
from tests.support.balancers import (
    BALANCERS,
    CADDY_GLOBALS,
    DEPLOY,
    BalancedCluster,
    require_program,
)
from tests.support.browser.staff import Staff
from tests.support.client import DESK, until
from tests.support.ports import free_ports
from tests.support.processes import PATIENCE_S, Process, wait_until
from zmqchat.client import Account, Client, Message, Visitor
from zmqchat.config import Limits
from zmqchat.features.email.mailboxes.posted_mail import MAX_POSTED_BYTES
from zmqchat.features.importing.runs.uploads import PIECE_BYTES
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, Role

pytestmark = pytest.mark.cluster

OPERATOR, CUSTOMER = "127.0.0.5", "127.0.0.6"
VIAS = random.Random(1).sample(range(10**9), 10)
MAILBOX = {"id": "support", "address": "support@shop.example", "provider": "forwarding"}


class Reply(NamedTuple):
    """A complete HTTP response."""

    status: int
    headers: HTTPMessage
    body: bytes

    @property
    def data(self):
        assert self.status == 200, self.body
        return json.loads(self.body)["data"]


@pytest.fixture(scope="module", params=BALANCERS)
def cluster(request, tmp_path_factory):
    folder, program = tmp_path_factory.mktemp(request.param), require_program(request.param)
    settings = {"operators": ["127.0.0.1", OPERATOR], "mailboxes": [MAILBOX]}
    with BalancedCluster(folder, program, shared=True, **settings) as running:
        yield running


def send(cluster, path, body=None, headers=None, source=CUSTOMER):
    """GET a path of the public address, or POST to it."""
    connection = HTTPSConnection(
        "localhost",
        cluster.port,
        context=cluster.tls,
        source_address=(source, 0),
        timeout=PATIENCE_S,
    )
    with contextlib.closing(connection):
        encoded = json.dumps(body) if isinstance(body, dict) else body
        connection.request("GET" if body is None else "POST", path, encoded, headers or {})
        response = connection.getresponse()
        return Reply(response.status, response.headers, response.read())


def new_visitor(cluster):
    granted = send(cluster, "/api/identity", {"displayName": "Ann"}).data
    return granted["user"], {"Authorization": f"Bearer {granted['token']}"}


def sign_in(cluster, display_name):
    name = Staff(cluster).hire(display_name, role=Role.ADMIN)
    body = {"name": name, "password": PASSWORD}
    return send(cluster, "/api/sign-in", body, {"Origin": cluster.url})


@pytest.fixture(scope="module")
def admin(cluster):
    """The headers of a signed-in admin."""
    reply = sign_in(cluster, "Eve")
    cookie = "; ".join(one.partition(";")[0] for one in reply.headers.get_all("Set-Cookie"))
    return {"Cookie": cookie, "X-XSRF-Token": reply.data["xsrf"]}


async def test_customer_and_agent_chat(cluster):
    account = Account(Staff(cluster).hire("Bob"), PASSWORD)
    options = {"tls": cluster.tls, "timeout": PATIENCE_S}
    async with (
        asyncio.timeout(PATIENCE_S),
        Client.connect(cluster.url, account, **options) as agent,
        Client.connect(cluster.url, Visitor("Ann"), **options) as customer,
    ):
        question = await customer.send("hello")
        await agent.send("hi", to=question.conversation)
        for client in (agent, customer):
            texts = (
                event.msg
                async for event in client
                if isinstance(event, Message) and event.conversation == question.conversation
            )
            assert [await anext(texts), await anext(texts)] == ["hello", "hi"]
    # aiohttp returns before the peer has answered its TLS alert; only then does the socket close.
    transports = asyncio.get_running_loop()._transports
    await until(
        "closed sockets",
        lambda: not any(one._sock for one in transports.values()),
        lambda: dict(transports),
    )


def test_largest_file_with_longest_text(cluster):
    user, headers = new_visitor(cluster)
    content, text = b"%PDF-1.7\n".ljust(Limits().file_bytes), "é" * (MAX_MESSAGE_BYTES // 2)
    upload_headers = {**headers, "Content-Type": "application/pdf"}
    file = send(cluster, f"/api/files/{user}?name=a.pdf", content, upload_headers).data
    message = {"msg": text, "sender": user, "receiver": DESK, "file": file["id"], "clientId": "c1"}
    assert send(cluster, "/api/messages", message, headers).data["message"]["msg"] == text
    assert send(cluster, f"/api/files/{user}/{file['id']}", None, headers).body == content


@pytest.mark.parametrize("size", [2**21, pytest.param(MAX_POSTED_BYTES, marks=pytest.mark.large)])
def test_large_mail_is_stored(cluster, admin, size):
    token = send(cluster, "/api/mailboxes/support/token", {}, admin).data["token"]
    mail = b"From: ann@home.example\r\nContent-Type: application/pdf\r\n\r\n%PDF-1.7\n".ljust(size)
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"}
    assert send(cluster, "/api/mailboxes/support/mail", mail, headers).data["result"] == "stored"


def test_pieces_of_an_import_may_reach_any_node(cluster, admin):
    size = len(cluster.nodes) * PIECE_BYTES
    upload = send(cluster, "/api/import/uploads", {"name": "a.zip", "size": size}, admin).data
    for offset in range(0, size, PIECE_BYTES):
        path = f"/api/import/uploads/{upload['id']}?offset={offset}"
        assert (
            send(cluster, path, bytes(PIECE_BYTES), admin).data["received"] == offset + PIECE_BYTES
        )


def test_nodes_see_the_real_client_address(cluster):
    assert send(cluster, "/api/node", source=OPERATOR).status == 200
    assert send(cluster, "/api/node").status == 401
    assert send(cluster, "/api/node", headers={"X-Forwarded-For": OPERATOR}).status == 401


def test_cookies_are_secure(cluster):
    assert "; Secure" in sign_in(cluster, "Cy").headers["Set-Cookie"]


@pytest.mark.parametrize("path", ["/metrics", "/metrics?a", "/metrics?via=1", "/readyz"])
def test_monitoring_is_denied_even_to_operators(cluster, path):
    assert send(cluster, path, source=OPERATOR).status == 403


def find_node(cluster, query):
    """A node's status names only its peers."""
    peers = send(cluster, f"/api/node?{query}", source=OPERATOR).data["hears"]
    (name,) = set(cluster.nodes) - set(peers)
    return name


def test_equal_values_of_via_reach_the_same_node(cluster):
    reached, values = set(), itertools.count(10**8, 1_234_567)

    def reaches_all():
        reached.add(find_node(cluster, f"via={next(values) % 10**9}"))
        return reached == set(cluster.nodes)

    wait_until(reaches_all, "each node", state=lambda: reached)
    for via in VIAS:
        assert find_node(cluster, f"via={via}") == find_node(cluster, f"a=b&via={via}&c=d")


def test_requests_avoid_a_dead_node(cluster):
    """No GET fails. Caddy 2.6 cannot retry a POST, which therefore needs the health check."""

    def statuses(path, body=None):
        return {send(cluster, path, body).status for _ in cluster.nodes}

    paths = [f"/livez?via={via}" for via in VIAS]
    assert {send(cluster, path).status for path in paths} == {200}
    cluster.kill("n1")
    assert statuses("/") == {200}
    assert {send(cluster, path).status for path in paths} == {200}
    post = functools.partial(statuses, "/api/identity", {"displayName": "Ann"})
    wait_until(lambda: post() == {200}, "the health check", state=post, every_s=0.2)
    cluster.start("n1")
    cluster.await_all_joined()


@pytest.mark.parametrize("name", ["Caddyfile", "Caddyfile.compose"])
def test_caddy_keeps_enough_idle_connections(name, tmp_path):
    """Before 2.11, any keepalive option discards Caddy's default of 32 per node."""
    argv = (require_program("caddy"), "adapt", "--adapter", "caddyfile", "--config", DEPLOY / name)
    env = {"HOME": str(tmp_path), "CHAT_DOMAIN": "chat.example.com"}
    adapted = subprocess.run(argv, env=env, capture_output=True, text=True, check=True).stdout
    counts = re.findall(r'"max_idle_conns_per_host":(\d+)', adapted)
    assert min(map(int, counts)) >= 32


@pytest.mark.parametrize("name", ["Caddyfile", "Caddyfile.compose"])
def test_caddy_retries_via_on_another_node_before_a_health_check(name, tmp_path):
    """A hash alone would choose the dead node again. Caddy itself plays the live one."""
    front, live, dead = (f"127.0.0.1:{port}" for port in free_ports(3))
    text = re.sub(r"\thealth_.*", "", (DEPLOY / name).read_text())
    text = re.sub(r"dynamic a [^}]+}", "to {$CHAT_NODES}", text)
    text = re.sub(r"{\$CHAT_DOMAIN.*", f"http://{front} {{\nbind 127.0.0.1", text)
    file = tmp_path / name
    file.write_text(f"{CADDY_GLOBALS}{text}http://{live} {{\nbind 127.0.0.1\nrespond 204\n}}\n")
    argv = (require_program("caddy"), "run", "--adapter", "caddyfile", "--config", str(file))
    env = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"), str(tmp_path))
    with Process(tmp_path / "log", argv, env=env | {"CHAT_NODES": f"{live} {dead}"}) as caddy:
        caddy.expect(".*serving initial configuration.*")
        for via in VIAS:
            with contextlib.closing(HTTPConnection(front, timeout=PATIENCE_S)) as connection:
                connection.request("GET", f"/?via={via}")
                assert connection.getresponse().status == 204
