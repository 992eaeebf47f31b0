"""The image's node without a configuration, as a process; see also tests/system/containers."""

import asyncio
import json
import os
import re
import signal
import sqlite3
import subprocess
import sys
from contextlib import closing, contextmanager

import pytest
import requests
from msgspec.structs import replace

from tests.support.accounts import ask, visitor
from tests.support.linux import require_linux
from tests.support.ports import free_ports
from tests.support.processes import PATCHED_ZMQCHAT, PATIENCE_S, ROOT, Process
from zmqchat.cli import config_file, container
from zmqchat.cli.common import load_config, open_database
from zmqchat.cli.diagnosis.image_checks import check_image_defaults
from zmqchat.client import Client, Visitor
from zmqchat.config import Node, image
from zmqchat.errors import ConfigError, StartError
from zmqchat.store.accounts import accounts
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry
from zmqchat.web.auth.requested_origin import origin_from_host


@pytest.fixture
def in_image(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(image.IMAGE_VARIABLE, "1")
    monkeypatch.setattr(config_file, "SERVICE_FILE", tmp_path / "mounted.yaml")


@pytest.mark.parametrize(
    ("variables", "addresses", "lacks_url"),
    [
        ({}, ["*:8000"], True),
        ({"ZMQCHAT_LOG_FORMAT": "json"}, ["*:8000"], True),
        ({"ZMQCHAT_URL": "https://chat.example"}, ["*:8000"], False),
        ({"ZMQCHAT_NODES": '[{name: a, http: "127.0.0.1:9"}]'}, ["127.0.0.1:9"], False),
        ({"ZMQCHAT_JOIN_ENABLED": "true"}, [], False),
        ({"ZMQCHAT_DATABASE": "sqlite:///other.db"}, ["127.0.0.1:8001"], False),
        ({image.IMAGE_VARIABLE: ""}, ["127.0.0.1:8001"], False),
    ],
)
@pytest.mark.usefixtures("in_image")
def test_variables_keep_their_meaning(monkeypatch, variables, addresses, lacks_url):
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    warnings = []
    config = load_config(None, warnings, may_be_new=True)
    assert [node.http for node in config.nodes] == addresses
    assert image.lacks_url(config) == lacks_url
    assert warnings == []


@pytest.mark.parametrize("name", ["nodes.yaml", "mounted.yaml"])
@pytest.mark.usefixtures("in_image")
def test_file_replaces_the_defaults(tmp_path, name):
    (tmp_path / name).write_text("nodes: [{name: n1, http: '*:8000', url: http://localhost:8000}]")
    assert not config_file.is_unconfigured_image()
    assert not image.lacks_url(load_config(None))


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("ZMQCHAT_URL", "chat.example"),
        ("ZMQCHAT_ACME_ENABLED", "true"),
        ("ZMQCHAT_NODES", '[{name: n1, http: "*:8000"}]'),
    ],
)
@pytest.mark.usefixtures("in_image")
def test_missing_or_invalid_url_names_its_variable(monkeypatch, name, value):
    monkeypatch.setenv(name, value)
    with pytest.raises(ConfigError, match=r"^ZMQCHAT_URL: "):
        load_config(None)


def test_dockerfile_has_the_images_port_and_a_numeric_user():
    lines = (ROOT / "docs/deploy/Dockerfile").read_text().splitlines()
    assert {f"EXPOSE {image.PORT}", f"USER {image.USER_ID}"} <= set(lines)


@pytest.mark.parametrize(
    ("http", "is_joining", "acme", "remedy"),
    [
        ("*:8001", True, False, 'set ZMQCHAT_JOIN_HTTP to "*:8000"'),
        ("*:8443", False, False, 'set its http to "*:8000"'),
        ("*:8443", False, True, ""),
        ("*:8000", True, False, ""),
    ],
)
@pytest.mark.usefixtures("in_image")
def test_another_port_than_the_images_is_logged(caplog, http, is_joining, acme, remedy):
    config = load_config(None)
    config = replace(config, acme=replace(config.acme, enabled=acme, http="*:8000"))
    container.warn_if_unreachable(config, Node("n1", http), is_joining=is_joining)
    assert (f"listens on {http}" in caplog.text) == bool(remedy)
    assert remedy in caplog.text


def test_only_localhost_and_addresses_are_origins():
    for host in ("localhost", "localhost:9000", "192.0.2.7:80", "[2001:db8::1]:9000"):
        assert origin_from_host(host, is_secure=False) == f"http://{host}"
    assert origin_from_host("LocalHost", is_secure=True) == "https://localhost"
    names = ("chat", "localhost.example", "a.localhost", "192.0.2.7.example", "localhost:1@a")
    for host in (*names, "", "1.2.3", "[1]", "[::1%a;b]", "localhost:1; script-src *"):
        assert origin_from_host(host, is_secure=False) is None


@pytest.mark.long
@pytest.mark.usefixtures("in_image")
def test_only_an_admins_sign_in_ends_the_links_for_good(caplog):
    config = load_config(None)

    def logs_link_after(*entries):
        with open_database(config, may_create=True) as transactions, transactions.write() as now:
            audit_log.add(transactions, now, *entries)
        caplog.clear()
        container.log_first_steps(config)
        return "#link=" in caplog.text

    assert logs_link_after()
    assert logs_link_after(AuditEntry("sign_in_failed", "super_admin"), AuditEntry("sign_in", "al"))
    assert not logs_link_after(AuditEntry("sign_in_by_link", "super_admin"))
    with closing(sqlite3.connect("zmqchat.db")) as database, database:
        database.execute("DELETE FROM audit")  # as retention does
    assert not logs_link_after()


@pytest.mark.long
@pytest.mark.usefixtures("in_image")
def test_a_used_link_is_the_last_even_without_its_audit_entry(caplog):
    config = load_config(None)
    container.log_first_steps(config)
    (link,) = re.findall(r"#link=(\S+)", caplog.text)
    with open_database(config) as transactions:
        assert accounts.redeem_link(transactions, link)
    caplog.clear()
    container.log_first_steps(config)
    assert "#link=" not in caplog.text


@pytest.mark.usefixtures("in_image")
def test_first_steps_create_no_database_beside_a_rescue_copy(tmp_path):
    (tmp_path / "rescued-zmqchat.db-1.db").touch()
    with pytest.raises(StartError, match="has a rescue copy"):
        container.log_first_steps(load_config(None))
    assert not (tmp_path / "zmqchat.db").exists()


def test_held_back_stop_signal_ends_the_command():
    require_linux()
    script = f"kill -TERM $$; exec {sys.executable} -m zmqchat --version"
    done = subprocess.run(("env", "--block-signal=TERM", "bash", "-c", script), cwd=ROOT)
    assert done.returncode == -signal.SIGTERM


class Container:
    """Runs commands as the image does, with a free port in place of 8000."""

    def __init__(self, folder):
        self._folder = folder
        (self.port,) = free_ports(1)

    def _start(self, *args):
        argv = (*PATCHED_ZMQCHAT, image.__name__, json.dumps({"PORT": self.port}), *args)
        log = self._folder / f"{args[0]}.log"
        return Process(log, argv, env={image.IMAGE_VARIABLE: "1"}, cwd=self._folder)

    @contextmanager
    def running(self, *options):
        with self._start("node", "--parent", str(os.getpid()), *options) as node:
            node.expect(r"\w+ ready: .*")
            yield node

    def execute(self, *args):
        with self._start(*args) as command:
            assert command.wait() == 0, command.output_tail
        return command.output

    def get(self, path, host, **headers):
        url = f"http://127.0.0.1:{self.port}{path}"
        return requests.get(url, headers={"Host": host, **headers}, timeout=PATIENCE_S)


@pytest.fixture(scope="module")
def started(tmp_path_factory):
    one = Container(tmp_path_factory.mktemp("container"))
    with one.running():
        yield one


@pytest.mark.cluster
def test_origin_must_equal_a_local_host(started):
    for host, origin, status in (
        ("localhost:9000", "http://localhost:9000", 200),
        ("192.0.2.7", "http://192.0.2.7", 200),
        ("localhost:9000", f"http://localhost:{started.port}", 403),
        ("localhost:9000", "https://localhost:9000", 403),
        ("localhost:9000", "http://192.0.2.7:9000", 403),
        ("localhost:9000", "null", 403),
        ("chat.example", "http://chat.example", 403),
    ):
        response = started.get("/readyz", host, Origin=origin)
        assert response.status_code == status, origin
        assert ("set ZMQCHAT_URL" in response.text) == (status == 403)


@pytest.mark.cluster
def test_page_under_a_host_name_says_what_to_set(started):
    response = started.get("/sign-in", "chat.example")
    assert response.status_code == 403
    assert "set ZMQCHAT_URL" in response.text


@pytest.mark.cluster
def test_clients_stay_at_the_address_that_they_used(started):
    url = f"http://127.0.0.1:{started.port}"

    async def chat():
        async with Client.connect(url, Visitor("Ann")) as client:
            await client.send("hello")
            return client.welcome, f"Bearer {client.token}"

    welcome, token = asyncio.run(chat())
    assert list(welcome.nodes) == [url]
    path = f"/chatMsg/getWebSocketAddress/{welcome.user}"
    assert '"ws://192.0.2.7:9/' in started.get(path, "192.0.2.7:9", Authorization=token).text
    assert "set ZMQCHAT_URL" in started.get(path, "chat.example", Authorization=token).text
    for path in ("/chat", "/widget.js"):
        response = started.get(path, "192.0.2.7:9")
        assert response.ok
        assert f"localhost:{started.port}" not in f"{response.headers}{response.text}"


@pytest.mark.cluster
def test_commands_find_the_node(started):
    assert "n1" in started.execute("status")
    started.execute("backup", "one.backup")
    assert f"http://localhost:{started.port}/" in started.execute("user", "link", "super_admin")


@pytest.mark.cluster
def test_doctor_warns_of_what_the_defaults_lack(started):
    output = started.execute("doctor")
    assert re.search("warning +url: ZMQCHAT_URL is not set", output)
    assert re.search("warning +backups: .* no daily backups", output)
    assert "leads to a node" not in output


@pytest.mark.usefixtures("in_image")
def test_variables_end_the_doctors_warnings(monkeypatch):
    monkeypatch.setenv("ZMQCHAT_URL", "https://chat.example")
    assert [one.subject for one in check_image_defaults(load_config(None))] == ["backups"]
    monkeypatch.setenv("ZMQCHAT_DAILY_BACKUP_FOLDER", "/backups")
    assert not list(check_image_defaults(load_config(None)))


@pytest.mark.cluster
def test_restore_in_a_new_volume_keeps_tokens_and_is_logged(started, tmp_path):
    zoe = asyncio.run(visitor(f"http://127.0.0.1:{started.port}"))
    started.execute("backup", "--without-moved-files", str(tmp_path / "move.backup"))
    moved = Container(tmp_path)
    moved.execute("restore", "move.backup")
    with moved.running() as node:
        assert "zmqchat confirm-restore" in node.output
        assert asyncio.run(ask(f"http://127.0.0.1:{moved.port}/api/me", zoe)).code == 200


@pytest.mark.cluster
def test_logged_link_signs_in_and_is_the_last(tmp_path):
    one = Container(tmp_path)
    with one.running() as node:
        body = {"link": re.search(r"#link=(\S+)", node.output)[1]}
        url = f"http://127.0.0.1:{one.port}/api/sign-in"
        requests.post(url, json=body, timeout=PATIENCE_S).raise_for_status()
    with one.running() as node:
        assert "#link=" not in node.output
        assert f"http://localhost:{one.port}/desk" in node.output
        assert "confirm-restore" not in node.output


@pytest.mark.cluster
def test_node_with_options_gets_no_defaults(tmp_path):
    one = Container(tmp_path)
    with one.running("--name", "own", "--http", "127.0.0.1:0") as node:
        assert "#link=" not in node.output
        assert "a published port does not reach" in node.output
        assert node.expect(r"own ready: (\S+) .*")[1] in one.execute("user", "link", "super_admin")
