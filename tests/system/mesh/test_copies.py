"""A live cluster and a copy of its files exchange nothing, though they share the mesh."""

import asyncio
import contextlib
import json
import re
import sqlite3
import subprocess

import pytest

from tests.support.client import DESK, V1Client, eventually, fetch, until
from tests.support.cluster_processes import ClusterProcesses, with_constants
from tests.support.processes import ZMQCHAT
from zmqchat.cluster import admission
from zmqchat.protocol.client_events import Key

pytestmark = pytest.mark.cluster

STRANGERS = 'zmqchat_mesh_dropped_total{reason="stranger"}'
RECOVERED = "zmqchat_recovered_messages_total"
REPORTS_SOON = with_constants(admission, REPORT_AFTER_S=2.0)


async def read_metric(url, name):
    text = (await fetch(f"{url}/metrics")).body.decode()
    return float(re.search(rf"^{re.escape(name)} (\S+)$", text, re.MULTILINE)[1])


def copy_of(live, folder, topology, nodes):
    """The same rows, cluster name and forwarder; only the HTTP ports differ."""
    folder.mkdir()
    with (
        contextlib.closing(sqlite3.connect(live.database)) as source,
        contextlib.closing(sqlite3.connect(folder / "zmqchat.db")) as target,
    ):
        source.backup(target)
    ends = [(name, *live.endpoints(name)) for name in live.forwarders]
    forwarders = [dict(zip(("name", "xsub", "xpub"), one, strict=True)) for one in ends]
    return ClusterProcesses(
        folder,
        nodes=nodes,
        topology=topology,
        own_config=lambda _, config: config | {"forwarders": forwarders},
        own_argv=REPORTS_SOON,
    )


def texts(client):
    return [event["data"]["msg"] for event in client.of(Key.MESSAGE)]


async def run_json(command, config_file):
    argv = (*ZMQCHAT, command, "--json", "--config", str(config_file))
    return json.loads((await asyncio.to_thread(subprocess.run, argv, capture_output=True)).stdout)


@pytest.mark.parametrize(
    ("topology", "copied_nodes"), [("forwarder", 1), ("forwarder", 2), ("direct", 1)]
)
async def test_nothing_crosses_between_a_cluster_and_its_copy(tmp_path, topology, copied_nodes):
    """With one copied node, the other's row names a node that really runs."""
    forwarders = int(topology == "forwarder")
    live = ClusterProcesses(
        tmp_path, topology=topology, forwarders=forwarders, own_argv=REPORTS_SOON
    )
    with live:
        desk, ann = (
            await V1Client(DESK).start(live.urls[0]),
            await V1Client("ann").start(live.urls[1]),
        )
        await ann.say("Can I get a refund?")
        await desk.wait_for(Key.MESSAGE)
        with copy_of(live, tmp_path / "copy", topology, copied_nodes) as copy:
            test_desk = await V1Client(DESK).start(copy.urls[0])
            tester = await V1Client("tester").start(copy.urls[-1])
            recovered = await read_metric(live.urls[1], RECOVERED)

            # Each message has the seq of one in the other database.
            for count in range(1, 6):
                await test_desk.say(f"TEST {count}", to="ann", client_id=f"c{count}")
                await test_desk.wait_for(Key.ACK, count)
                await desk.say(f"real {count}", to="ann")
                await until(
                    "the answer", lambda n=count: f"real {n}" in texts(ann), ann.events.copy
                )
            await ann.say("Thank you.")
            await tester.say("TEST question")
            await until("her reply", lambda: "Thank you." in texts(desk), desk.events.copy)
            await until(
                "the test", lambda: "TEST question" in texts(test_desk), test_desk.events.copy
            )

            # In a direct mesh, the live nodes do not know the copy's address.
            for cluster in (copy, live)[: 1 + forwarders]:
                for name, url in zip(cluster.nodes, cluster.urls, strict=True):
                    await until(
                        "a warning", lambda c=cluster, n=name: "ignoring frames" in c.log(n), str
                    )
                    await eventually(lambda url=url: read_metric(url, STRANGERS))
            assert not any(
                word in json.dumps([desk.events, ann.events]) for word in ("TEST", "tester")
            )
            assert not any(word in json.dumps(test_desk.events) for word in ("real ", "Thank you"))
            online = [
                await read_metric(url, "zmqchat_mesh_peers") for url in (*live.urls, *copy.urls)
            ]
            assert online == [1, 1, *[copied_nodes - 1] * copied_nodes]
            # The answers came over the mesh. On a busy machine, a poll can overtake a frame.
            assert await read_metric(live.urls[1], RECOVERED) - recovered < 3

            if copied_nodes == 2:
                problems = (await run_json("status", live.config_file))["troubles"]
                named = {
                    one["subject"]: one["text"] for one in problems if one["kind"] == "stranger"
                }
                assert named.keys() == {"n1", "n2"}
                assert all(one in named["n1"] for one in ("as n1", "as n2", "staging copy"))
                assert "its own forwarder" in str(await run_json("doctor", live.config_file))
            for client in (desk, ann, test_desk, tester):
                await client.close()
