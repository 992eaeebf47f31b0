"""The default of ``operators`` depends on whether a proxy ends TLS."""

import json

import pytest
import yaml

from tests.config.loading import load_text
from zmqchat.config import as_json, as_yaml

LOOPBACK = ["127.0.0.1", "::1"]
NODES = "nodes: [{name: n1, http: '127.0.0.1:8001'}]\n"
PUBLIC = f"{NODES}url: https://chat.example\n"
OWN_TLS = f"{PUBLIC}tls: {{cert: chat.pem, key: chat.key}}\n"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (NODES, LOOPBACK),
        (OWN_TLS, LOOPBACK),
        (PUBLIC, []),
        (f"{PUBLIC}operators: null", []),
        (f"{OWN_TLS}trusted_proxies: [127.0.0.1]", []),
        ("nodes: [{name: n1, http: '127.0.0.1:8001', url: 'https://chat.example'}]", []),
        (f"{PUBLIC}operators: [127.0.0.1, '::1']", LOOPBACK),
        (f"{NODES}operators: []", []),
    ],
)
def test_only_the_default_leaves_out_loopback(tmp_path, text, expected):
    config = load_text(tmp_path, text)
    assert config.operator_networks == expected
    assert json.loads(as_json(config))["operators"] == expected
    assert yaml.safe_load(as_yaml(config))["operators"] == expected
