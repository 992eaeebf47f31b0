"""The URL at which one specific node is reached."""

import pytest

from zmqchat.cluster.internal_url import find_internal_url
from zmqchat.config import Config, Forwarder, Mesh, Node, Tls

URL = "https://chat.example"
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
