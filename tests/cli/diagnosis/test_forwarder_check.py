"""`zmqchat doctor`, with a forwarder whose ports are open."""

import contextlib
import json
import threading
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from tests.support.processes import ZMQCHAT, Process
from zmqchat import config
from zmqchat.cli.diagnosis.checks import check_forwarders
from zmqchat.mesh.forwarder import ForwarderProxy
from zmqchat.mesh.keys import Keys

KEY = "ab12" * 16
OTHER_KEY = "cd34" * 16


@contextlib.contextmanager
def forwarder(file, own_keys, node_keys, *, is_swapped):
    proxy = ForwarderProxy("tcp://127.0.0.1:0", "tcp://127.0.0.1:0", Keys(own_keys))
    proxy.bind()
    entry = {"name": "f1", "xsub": proxy.xsub, "xpub": proxy.xpub}
    if is_swapped:
        entry |= {"xsub": proxy.xpub, "xpub": proxy.xsub}
    file.write_text(
        f"{NODES}mesh: {{topology: forwarder, keys: {node_keys}}}\nforwarders: [{entry}]"
    )
    thread = threading.Thread(target=proxy.run)
    thread.start()
    try:
        yield
    finally:
        proxy.stop()
        thread.join()


@pytest.mark.parametrize(
    ("own_keys", "node_keys", "is_swapped", "text"),
    [
        ([], [], False, "is reachable"),
        ([KEY, OTHER_KEY], [OTHER_KEY, KEY], False, "is reachable"),
        ([], [], True, "has xsub and xpub swapped"),
        ([KEY], [KEY], True, "has xsub and xpub swapped"),
        ([KEY], [OTHER_KEY], False, "rejects the handshake"),
        ([], [KEY], False, "rejects the handshake"),
    ],
)
def test_the_cause_is_named(tmp_path, own_keys, node_keys, is_swapped, text):
    file = tmp_path / "nodes.yaml"
    with forwarder(file, own_keys, node_keys, is_swapped=is_swapped):
        (finding,) = check_forwarders(config.load(file, {}))
    assert text in finding.text


@pytest.mark.long
def test_a_running_node_does_not_hide_the_cause(run, tmp_path):
    with (
        forwarder(Path("nodes.yaml"), [], [], is_swapped=True),
        Process(tmp_path / "node.log", (*ZMQCHAT, "node"), cwd=tmp_path) as node,
    ):
        node.expect(r"n1 ready: \S+ mesh through f1 \(not connected\)")
        text = run("doctor").out
        findings = json.loads(run("doctor", "--json").out)
    cause, effect = (one["advice"] for one in findings if "f1 " in one["text"])
    assert cause.startswith("swap its --xsub and --xpub")
    assert effect == "fix the forwarder, see above"
    (error,) = (line for line in text.splitlines() if line.startswith("error"))
    assert "f1 has xsub and xpub swapped" in error


def test_a_file_with_only_forwarders_needs_no_database(run):
    file = Path("nodes.yaml")
    with forwarder(file, [], [], is_swapped=False):
        file.write_text(file.read_text().splitlines()[-1])
        findings = json.loads(run("doctor", "--json").out)
    assert {one["verdict"] for one in findings} == {"fine"}
    assert "f1 is reachable" in findings[-1]["text"]
    assert "error    forwarder: f1 " in run("doctor").out
