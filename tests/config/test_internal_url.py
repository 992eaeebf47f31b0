"""The URL at which one specific node is reached."""

import json

import pytest
import yaml

from tests.support.processes import ZMQCHAT, Process
from tests.support.template_database import copy_template
from zmqchat.config import Config, Forwarder, Mesh, Node, Tls
from zmqchat.config.internal_url import find_internal_url

URL = "https://chat.example"
NOWHERE = "https://localhost:1"
FORWARDED = {
    "mesh": Mesh("forwarder"),
    "forwarders": [Forwarder("f1", "tcp://localhost:1", "tcp://localhost:2")],
}


@pytest.mark.parametrize(
    ("node", "settings", "expected"),
    [
        (Node("n1", "10.0.0.1:0"), {"url": None}, ""),
        (Node("n1", "*:0", url="https://n1.example"), {}, ""),
        (Node("n1", "10.0.0.1:0"), {}, "http://10.0.0.1:8001"),
        (Node("n1", "[::1]:0", url=URL), {}, "http://[::1]:8001"),
        (Node("n1", "h:0", url="https://n2.example"), {"url": None}, "http://h:8001"),
        (Node("n1", "*:0"), {"tls": Tls("cert", "key")}, "https://127.0.0.1:8001"),
        (Node("n1", "0.0.0.0:0", "tcp://n1:5555"), {}, "http://n1:8001"),
        (Node("n1", "*:0", "tcp://unused:5555"), FORWARDED, "http://127.0.0.1:8001"),
        (Node("n1", "*:0", internal_url="http://n1:81"), {}, "http://n1:81"),
    ],
)
def test_internal_url(node, settings, expected):
    other = Node("n2", "*:0", url="https://n2.example")
    config = Config([node, other], **{"url": URL} | settings)
    assert find_internal_url(config, node, 8001) == expected


@pytest.mark.long
def test_status_and_doctor_need_neither_the_public_url_nor_a_certificate(tmp_path):
    settings = {
        "url": NOWHERE,
        "acme": {"enabled": True, "directory": f"{NOWHERE}/directory", "http": "127.0.0.1:0"},
        "database": f"sqlite:///{tmp_path}/chat.db",
        "nodes": [{"name": "n1", "http": "*:0"}],
    }
    file = tmp_path / "nodes.yaml"
    file.write_text(yaml.safe_dump(settings))
    copy_template(tmp_path / "chat.db")

    def start(name, *options):
        return Process(tmp_path / f"{name}.log", (*ZMQCHAT, name, *options, "--config", str(file)))

    with start("node", "--name", "n1") as node:
        node.expect("n1 ready: .*")
        with start("status", "--json") as status, start("doctor") as doctor:
            status.wait()
            doctor.wait()
    (report,) = json.loads(status.output)["nodes"]
    assert (report["url"], report["problem"], report["status"]["state"]) == (NOWHERE, "", "up")
    assert "n1 is accepting connections" in doctor.output
