"""Consecutive requests go to different nodes, whose public URL is unreachable from the inside."""

import asyncio
import contextlib
import itertools
import threading

import pytest
from msgspec.structs import force_setattr, replace
from tornado.httpclient import AsyncHTTPClient

from tests.features.importing.runs.inputs import write_tutorial
from tests.support.accounts import ask, data_of, error_of, sign_in
from tests.support.client import until
from tests.support.jobs import running
from tests.support.processes import PATIENCE_S
from tests.support.template_database import copy_template
from tests.web.one_node import GENEROUS, config_of
from tests.web.world import add_people
from zmqchat import running_node
from zmqchat.config import Auth, Node
from zmqchat.features.importing.runs import state
from zmqchat.features.privacy import customer_requests, privacy
from zmqchat.store.db import nodes
from zmqchat.store.jobs import pinned_work
from zmqchat.web.assets import static
from zmqchat.web.assets.other_versions import OtherVersions

NOWHERE = "http://127.0.0.1:1"
UPLOADS = "/api/import/uploads"


@pytest.fixture(autouse=True)
def _stop_at_once(monkeypatch):
    monkeypatch.setattr(running_node, "BALANCER_NOTICE_S", 0)


class RoundRobin:
    """Sends an admin's requests to the nodes in turn."""

    def __init__(self, members, admin):
        self.nodes = members
        self._admin = admin
        self._urls = itertools.cycle(node.record.internal_url for node in members)

    async def request(self, path, body=None):
        url, xsrf = next(self._urls) + path, {"X-XSRF-Token": self._admin.xsrf}
        if not isinstance(body, bytes):
            return await ask(url, self._admin, body, **xsrf)
        return await AsyncHTTPClient().fetch(
            url, method="POST", body=body, headers=self._admin.headers | xsrf, raise_error=False
        )

    async def call(self, path, body=None):
        return data_of(await self.request(path, body))

    async def register_crashed(self, internal_url):
        record, _ = await self.nodes[0].services.store.write(
            nodes.register, "n3", http="h:1", url=NOWHERE, mesh="", internal_url=internal_url
        )
        return record


@contextlib.asynccontextmanager
async def two_nodes(folder):
    copy_template(folder / "chat.db")
    one, two = Node("n1", "127.0.0.1:0"), Node("n2", "127.0.0.1:0")
    config = config_of(
        folder, nodes=[one, two], url=NOWHERE, auth=Auth(mode="accounts"), limits=GENEROUS
    )
    await asyncio.to_thread(add_people, config.database)
    async with running(config, one) as first, running(config, two) as second:
        await asyncio.gather(first.join(), second.join())
        health = first.services.cluster.peers.health_by_name
        await until("n2 is alive", lambda: health().get("n2") == "alive", health)
        yield RoundRobin([first, second], await sign_in(first.record.internal_url, "root"))


async def test_nodes_reach_each_other(tmp_path):
    async with two_nodes(tmp_path) as cluster:
        for _ in cluster.nodes:
            reports = (await cluster.call("/api/cluster"))["nodes"]
            assert [(one["url"], one["problem"]) for one in reports] == 2 * [(NOWHERE, "")]
        services, version = cluster.nodes[0].services, static.version()
        versions = OtherVersions(services.cluster, services.config.tls)
        assert b"<svg" in (await versions.file(version, f"/pages/{version}/icon.svg")).body


@pytest.mark.long
async def test_a_wrong_address_drains_no_other_node(tmp_path):
    async with two_nodes(tmp_path) as cluster:
        first, second = cluster.nodes
        await cluster.register_crashed(second.record.internal_url)
        for node in (first, second):  # either may get a request
            health = node.services.cluster.peers.health_by_name
            await until("n3 is known", lambda health=health: "n3" in health(), health)
        response = await cluster.request("/api/cluster/drain", {"node": "n3"})
        assert b"the address of node n3 leads to n2; set its internal_url" in response.body
        config = second.services.config
        force_setattr(config, "join", replace(config.join, enabled=True))  # n3 has then joined
        response = await cluster.request("/api/cluster/drain", {"node": "n3"})
        assert b"leads to n2; set join.network" in response.body
        assert not second.services.stopping.is_set()


@pytest.mark.long
async def test_an_import_is_uploaded_and_run(tmp_path):
    data = write_tutorial(tmp_path / "source.db").read_bytes()
    async with two_nodes(tmp_path) as cluster, asyncio.timeout(PATIENCE_S):
        file = (await cluster.call(UPLOADS, {"name": "old.db", "size": len(data)}))["id"]
        await cluster.call(f"{UPLOADS}/{file}?offset=0", data[:100])
        await cluster.call(f"{UPLOADS}/{file}?offset=100", data[100:])
        run = await cluster.call("/api/import", {"source": "tutorial", "uploads": [file]})
        while run["state"] in state.ACTIVE:
            await asyncio.sleep(0.1)
            run = (await cluster.call("/api/import"))["run"]
        assert (run["state"], run["report"]["added"]["messages"]) == ("done", 2)


@pytest.mark.long
async def test_one_node_takes_over_the_uploads_from_a_crashed_one(tmp_path):
    async with two_nodes(tmp_path) as cluster:
        crashed = await cluster.register_crashed(NOWHERE)
        await cluster.nodes[0].services.store.write(
            pinned_work.pin, "import_uploads", crashed, None
        )
        response = await cluster.request(f"{UPLOADS}/{32 * 'a'}", b"x")
        assert b"node n3 is not responding" in response.body
        response = await cluster.request("/api/import", {"source": "mbox", "uploads": [32 * "a"]})
        assert error_of(response) == (404, "not_found")
        assert (await cluster.call("/api/import"))["uploads"] == []

        new = {"name": "old.zip", "size": 1}
        file, _ = await asyncio.gather(cluster.call(UPLOADS, new), cluster.call(UPLOADS, new))
        for _ in cluster.nodes:
            assert len((await cluster.call("/api/import"))["uploads"]) == 2
        for _ in cluster.nodes:
            response = await cluster.request(f"{UPLOADS}/{file['id']}", b"too long")
            assert error_of(response) == (413, "file_too_large")
        for _ in cluster.nodes:  # three requests, so each node clears once
            await cluster.call(UPLOADS, new)
            await cluster.call("/api/import/clear", {})
            assert (await cluster.call("/api/import"))["uploads"] == []


@pytest.mark.long
async def test_a_slow_erasure_runs_once(tmp_path, monkeypatch):
    erase, may_erase, admins = privacy.erase, threading.Event(), []

    def erase_later(*args, **options):
        admins.append(options["by"])
        may_erase.wait(PATIENCE_S)
        return erase(*args, **options)

    monkeypatch.setattr(privacy, "erase", erase_later)
    monkeypatch.setattr(customer_requests, "ERASURE_WAIT_S", 0.1)
    request = ("/api/customers/carl/erasure", {"confirm": "erase"})
    async with two_nodes(tmp_path) as cluster, asyncio.timeout(PATIENCE_S):
        for _ in cluster.nodes:
            assert not (await cluster.call(*request))["done"]
        may_erase.set()
        while not (await cluster.call(*request))["done"]:
            pass
    assert admins == ["root"]
