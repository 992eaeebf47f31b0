"""The section ``join``."""

import socket
from unittest.mock import Mock

import pytest

from tests.config.loading import load_errors, load_text
from zmqchat.config import Node, default_config, joining, shared_hashes
from zmqchat.config.joining import describe_host, find_join_warnings, has_moved
from zmqchat.errors import ConfigError, StartError


def test_node_is_derived_from_its_host(tmp_path, monkeypatch):
    monkeypatch.setattr(socket, "gethostname", lambda: "Ann's box.lan")
    config = load_text(tmp_path, "join: {enabled: true}")
    assert config.nodes == []
    assert describe_host(config) == Node(
        "Ann-s-box.lan", "*:8001", "tcp://127.0.0.1:5561", "http://127.0.0.1:8001"
    )


@pytest.mark.parametrize(
    ("keys", "forgets"),
    [
        ("", False),
        ("forget_after_s: 60", False),
        ("forget_after_s: 9, forget_machines: true", True),
    ],
)
def test_a_timeout_does_not_make_nodes_forget_machines(tmp_path, keys, forgets):
    assert load_text(tmp_path, f"join: {{enabled: true, {keys}}}").join.forget_machines is forgets


def test_only_the_key_replaces_the_default_node():
    joining = default_config("127.0.0.1:1", {"ZMQCHAT_JOIN_ENABLED": "true"})
    listed = default_config("127.0.0.1:1", {"ZMQCHAT_JOIN_ENABLED": "false"})
    assert (len(joining.nodes), len(listed.nodes)) == (0, 1)
    assert shared_hashes(joining) == shared_hashes(listed)
    with pytest.raises(ConfigError, match="ZMQCHAT_JOIN_ENABLED: expected true or false"):
        default_config("127.0.0.1:1", {"ZMQCHAT_JOIN_ENABLED": "maybe"})


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("join: {enabled: false}", "nodes: missing"),
        ("join: {enabled: true, network: 192.0.2.0/24}", "mesh.keys: missing"),
        ("join: {enabled: true}\ndatabase: mysql://u@db.invalid/chat", "mesh.keys: missing"),
        ("join: {enabled: true}\nacme: {enabled: true}", "url: missing"),
        ("join: {enabled: true, mesh: 'tcp://*:40000'}", "join.mesh: expected a port below"),
    ],
)
def test_errors(tmp_path, text, error):
    (line,) = load_errors(tmp_path, text)
    assert line.startswith(error)


def test_host_outside_the_network_is_refused(tmp_path):
    config = load_text(tmp_path, "join: {enabled: true, network: 127.9.0.0/24}")
    with pytest.raises(StartError, match="this host has no address in 127"):
        joining.wait_for_host(config)


@pytest.mark.parametrize("has_new_address", [True, False])
def test_node_has_moved_only_once_its_host_has_a_new_address(tmp_path, has_new_address):
    network = "127.0.0.0/24" if has_new_address else "127.9.0.0/24"
    config = load_text(tmp_path, f"join: {{enabled: true, network: {network}}}")
    assert not has_moved(config, Node("a", "*:1", "tcp://127.0.0.1:1"))
    assert has_moved(config, Node("a", "*:1", "tcp://203.0.113.77:1")) is has_new_address


def test_local_database_server_gives_a_warning(tmp_path):
    config = load_text(tmp_path, "join: {enabled: true}\ndatabase: mysql://u@127.0.0.1/chat")
    (warning,) = find_join_warnings(config, describe_host(config))
    assert warning.endswith("set join.network")


def test_node_waits_until_the_name_of_its_database_resolves(tmp_path, monkeypatch, caplog):
    text = "join: {enabled: true}\nmesh: {insecure: true}\ndatabase: mysql://u@db.invalid/chat"
    config = load_text(tmp_path, text)
    lookup = Mock(side_effect=[socket.gaierror, socket.gaierror, "127.0.0.2"])
    monkeypatch.setattr(joining, "source_address", lookup)
    monkeypatch.setattr(joining, "RETRY_S", 0)
    assert joining.wait_for_host(config).mesh == "tcp://127.0.0.2:5561"
    assert caplog.text.count("the database host db.invalid is unknown") == 1


def test_an_unknown_forwarder_is_named_as_such(tmp_path, monkeypatch):
    config = load_text(
        tmp_path,
        "join: {enabled: true}\nmesh: {insecure: true, topology: forwarder}\n"
        "forwarders: [{name: f1, xsub: 'tcp://f.invalid:5559', xpub: 'tcp://f.invalid:5560'}]",
    )
    monkeypatch.setattr(joining, "source_address", Mock(side_effect=socket.gaierror))
    with pytest.raises(StartError, match=r"the forwarder host f\.invalid is unknown"):
        describe_host(config)
