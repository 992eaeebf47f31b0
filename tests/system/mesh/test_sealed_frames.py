"""Real nodes without mesh keys: what another local program sees, and a rotation of the secret."""

import asyncio

import pytest
import zmq
import zmq.asyncio

from tests.support.client import DESK, V1Client, until
from tests.support.cluster_processes import ClusterProcesses, with_constants
from tests.support.processes import PATIENCE_S
from zmqchat.cluster import admission
from zmqchat.config.environment import PREVIOUS_SECRET_VARIABLE, SECRET_VARIABLE
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.cluster, pytest.mark.long]

OLD, NEW = "o" * 32, "n" * 32


@pytest.mark.parametrize("insecure", [False, True])
async def test_a_local_program_reads_messages_only_in_an_insecure_mesh(tmp_path, insecure):
    """The secret is in the database, and the forwarder has none."""
    mesh = {"topology": "forwarder", "insecure": insecure}
    with (
        ClusterProcesses(tmp_path, forwarders=1, mesh=mesh) as cluster,
        zmq.asyncio.Context() as context,
        context.socket(zmq.SUB) as listener,
    ):
        listener.linger = 0
        listener.subscribe(b"")
        listener.connect(cluster.endpoints("f1")[1])
        desk = await V1Client(DESK).start(cluster.urls[1])
        ann = await V1Client("ann").start(cluster.urls[0])
        async with asyncio.timeout(PATIENCE_S):
            heard = [await listener.recv()]  # the subscription has arrived
            while not any(one.startswith(b"m/") and len(one) > 2000 for one in heard):
                await ann.say("My door is 9035. " * 120)
                while await listener.poll(100):
                    heard.append(await listener.recv())
        await desk.wait_for(Key.MESSAGE)
        assert any(b"My door" in one for one in heard) == insecure
        await ann.close()
        await desk.close()


def test_the_secret_is_rotated_node_by_node(tmp_path):
    secrets = dict.fromkeys(("n1", "n2"), (OLD, ""))

    def own_argv(name, argv):
        current, previous = secrets[name]
        return (
            "env",
            f"{SECRET_VARIABLE}={current}",
            f"{PREVIOUS_SECRET_VARIABLE}={previous}",
            *argv,
        )

    with ClusterProcesses(tmp_path, own_argv=own_argv) as cluster:
        for step in ((OLD, NEW), (NEW, OLD), (NEW, "")):
            for name in cluster.nodes:
                secrets[name] = step
                cluster.stop(name)
                cluster.start(name)
                cluster.await_all_joined()


async def test_a_node_that_does_not_seal_is_named(tmp_path):
    def own_config(name, config):
        config["mesh"]["insecure"] = name == "n2"
        return config

    cluster = ClusterProcesses(
        tmp_path,
        topology="forwarder",
        forwarders=1,
        own_config=own_config,
        own_argv=with_constants(admission, REPORT_AFTER_S=1.0),
        is_connected=False,
    )
    with cluster:
        await until("a warning", lambda: "cannot be decrypted" in cluster.log("n1"), str)
        assert "ignoring frames from n2" in cluster.log("n1")
        assert cluster.peers_of("n1") == 0
