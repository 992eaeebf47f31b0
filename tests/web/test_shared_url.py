"""Nodes that share one public URL. The tests pick the node, as a load balancer would."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from http.client import HTTPConnection
from pathlib import Path

import pytest
from msgspec.structs import replace

from tests.support.accounts import Person, address_for, ask, connected_at, visitor
from tests.support.client import V1Client, until
from tests.support.jobs import running
from tests.support.processes import PATIENCE_S
from tests.support.template_database import copy_template
from tests.web.one_node import config_of
from tests.web.world import close_code
from zmqchat import running_node
from zmqchat.cli.diagnosis.checks import Verdict, check_public_url
from zmqchat.config import Auth, Node, Tls
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import Key
from zmqchat.running_node import RunningNode
from zmqchat.web.monitoring.cluster_status import collect_status
from zmqchat.web.server import open_sockets

URL = "https://chat.example"


@pytest.fixture(autouse=True)
def _prepare(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    copy_template(tmp_path / "chat.db")
    monkeypatch.setattr(running_node, "BALANCER_NOTICE_S", 0)


@contextlib.asynccontextmanager
async def start(folder: Path, name: str, url: str | None = None) -> AsyncIterator[RunningNode]:
    entry = Node(name=name, http="127.0.0.1:0", url=url)
    config = config_of(
        folder, nodes=[entry], url=URL, trusted_proxies=["127.0.0.1"], auth=Auth(mode="accounts")
    )
    async with running(config, entry, None) as node:
        await node.join()
        yield node


def direct(node: RunningNode) -> str:
    return f"http://{node.record.http}"


async def socket_path(node: RunningNode, person: Person) -> str:
    peers = node.services.cluster.peers
    await until("both nodes are up", lambda: len(peers.live_urls()) == 2, peers.live_urls)
    return (await address_for(direct(node), person)).removeprefix("wss://chat.example")


async def connect(node: RunningNode, path: str, person: Person) -> V1Client:
    return await connected_at(f"ws://{node.record.http}{path}", person)


async def test_ticket_works_on_any_node_but_only_once(tmp_path: Path) -> None:
    async with start(tmp_path, "n1") as n1, start(tmp_path, "n2") as n2:
        ann = await visitor(direct(n1))
        for target in (n1, n2, n2, n1):
            path = await socket_path(n1, ann)
            await (await connect(target, path, ann)).close()
            for node in (n1, n2):
                code = await close_code(ann.user, f"ws://{node.record.http}{path}")
                assert code == CloseCode.SIGN_IN_AGAIN


async def test_own_url_overrides_the_shared_one(tmp_path: Path) -> None:
    async with start(tmp_path, "n1"), start(tmp_path, "n2", "https://n2.example") as n2:
        assert n2.record.url == "https://n2.example"
        assert not n2.services.cluster.peers.is_shared(URL)


async def test_stopping_node_serves_pages_until_its_clients_have_left(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(open_sockets, "MIN_DRAIN_S", PATIENCE_S)
    monkeypatch.setattr(open_sockets, "MAX_DRAIN_S", PATIENCE_S)
    async with start(tmp_path, "n1") as n1, contextlib.AsyncExitStack() as stack:
        n2 = await stack.enter_async_context(start(tmp_path, "n2"))
        ann = await visitor(direct(n1))
        client = await connect(n2, await socket_path(n2, ann), ann)
        assert client.of(Key.WELCOME)[0]["data"]["nodes"] == [URL, URL]
        stopping = asyncio.create_task(stack.aclose())
        await client.wait_for(Key.DRAIN)
        assert client.of(Key.DRAIN)[0]["data"]["url"] == URL
        for page, status in {"/readyz": 503, "/": 200, "/widget.js": 200}.items():
            assert (await ask(direct(n2) + page)).code == status
        path = await socket_path(n2, ann)
        await client.close()
        await stopping
        await (await connect(n1, path, ann)).close()  # the ticket outlives its issuer


async def test_doctor_checks_the_public_url(tmp_path: Path) -> None:
    async with start(tmp_path, "n1") as n1:
        url = direct(n1)
        assert (await asyncio.to_thread(check_public_url, url, Tls())).verdict is Verdict.OK
    assert (await asyncio.to_thread(check_public_url, url, Tls())).verdict is Verdict.WARNING


async def test_status_reports_a_node_without_an_internal_url(tmp_path: Path) -> None:
    async with start(tmp_path, "n1") as n1:
        new = replace(n1.record, url=direct(n1))
        old = replace(new, name="old", internal_url="")
        token = n1.services.tokens.command_header(n1.services.clock.now_ms())
        status = await collect_status(n1.services.config, [new, old], token, timeout_s=PATIENCE_S)
    assert [one.subject for one in status.problems if "shares its URL" in one.text] == ["old"]


def post_large_body(node: RunningNode, path: str) -> int:
    """Send more than the socket buffers hold, and only then read the response's status."""
    with contextlib.closing(HTTPConnection(node.record.http, timeout=PATIENCE_S)) as connection:
        connection.request("POST", path, bytes(2**24))
        with connection.getresponse() as response:
            return response.status


async def test_proxy_receives_an_early_rejection(tmp_path: Path) -> None:
    async with start(tmp_path, "n1") as n1:
        for path, status in {"/api/files/ann": 401, "/api/identity": 413}.items():
            assert await asyncio.to_thread(post_large_body, n1, path) == status
