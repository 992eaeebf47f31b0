"""A valid setting without effect gets a warning, and changes no exit code."""

import sys
from pathlib import Path

import pytest
import yaml

from tests.cli.runner import NODES
from zmqchat import config
from zmqchat.cli import processes
from zmqchat.cli.common import SUCCESS

ROOT = Path(__file__).parents[2]
FORWARDERS = "forwarders: [{name: f1, xsub: 'tcp://127.0.0.1:1', xpub: 'tcp://127.0.0.1:2'}]\n"
STORE, PROXY = "s3:https://s3.example/files", "http://proxy.example:3128"
SITES = [{"name": "shop", "secret_file": "shop.secret"}]


def list_warnings(file, variables=None):
    warnings = []
    config.load(file, variables or {}, warnings=warnings, read_keys=False)
    return warnings


@pytest.mark.parametrize(
    ("path", "keys", "switch"),
    [
        ("join", {"forget_after_s": 90}, {"enabled": True}),
        ("acme", {"email": "ann@shop.example"}, {"enabled": True}),
        ("files.store_region", {"store_region": "eu-west-1"}, {"store": STORE}),
        ("files.store_internal", {"store_internal": True}, {"store": STORE}),
        ("files.move_after_days", {"move_after_days": 0}, {"store": STORE}),
        ("outgoing_proxy.backups", {"backups": True}, {"url": PROXY}),
        ("outgoing_proxy.send_host_names", {"send_host_names": True}, {"url": PROXY}),
        (
            "auth.identity",
            {"mode": "open", "identity": "required", "sites": SITES},
            {"mode": "accounts"},
        ),
        (
            "auth.require_second_factor",
            {"mode": "open", "require_second_factor": ["admin"]},
            {"mode": "accounts"},
        ),
        (
            "auth.passkey_domain",
            {"mode": "open", "passkey_domain": "shop.example"},
            {"mode": "accounts"},
        ),
    ],
)
def test_a_key_needs_its_switch(tmp_path, path, keys, switch):
    file, section = tmp_path / "nodes.yaml", path.partition(".")[0]
    base = f"{NODES}url: https://chat.shop.example\n"
    file.write_text(base + yaml.safe_dump({section: keys}))
    (warning,) = list_warnings(file)
    assert warning.startswith(f"{path}: has no effect without {section}.{next(iter(switch))}")
    file.write_text(base + yaml.safe_dump({section: keys | switch}))
    assert list_warnings(file) == []


@pytest.mark.parametrize("name", ["nodes.yaml", "docs/deploy/server.yaml"])
def test_shipped_files_get_no_warning(name):
    assert list_warnings(ROOT / name) == []


@pytest.mark.parametrize("text", [config.starter_yaml, config.default_yaml])
def test_printed_files_get_no_warning(tmp_path, text):
    (file := tmp_path / "nodes.yaml").write_text(text())
    assert list_warnings(file) == []


@pytest.mark.long
def test_commands_name_the_missing_topology(run, monkeypatch):
    Path("nodes.yaml").write_text(NODES + FORWARDERS)
    warning = "forwarders: has no effect without mesh.topology: forwarder"
    checked = run("config", "check")
    assert (checked.code, checked.err) == (SUCCESS, [f"warning: {warning}"])
    assert warning in run("doctor").out
    monkeypatch.setattr(processes, "_run_forwarder", lambda *_, **__: None)
    monkeypatch.setattr(processes, "install_sighup_handler", lambda: None)
    started = run("forwarder")
    assert started.code == SUCCESS
    assert warning in started.err[0]


def test_config_check_warns_of_a_missing_database_driver(run, monkeypatch):
    Path("nodes.yaml").write_text(f"{NODES}database: mysql://chat@127.0.0.1/chat\n")
    monkeypatch.setitem(sys.modules, "zmqchat.store.db.dialects.mysql", None)
    checked = run("config", "check")
    assert checked.code == SUCCESS
    assert "needs zmqchat[mysql]" in checked.err[0]
    assert run("config", "check", "--skip-secrets").err == []
