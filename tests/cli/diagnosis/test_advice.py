"""The advice of `zmqchat doctor` fits where it runs."""

import json
import os
import re
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.cli.runner import NODES
from tests.support.ports import free_ports
from tests.support.template_database import copy_template
from zmqchat.cli.common import load_config
from zmqchat.cli.diagnosis.checks import Verdict, check_secrets
from zmqchat.config.image import IMAGE_VARIABLE
from zmqchat.store.db import nodes
from zmqchat.store.db.transactions import open_database
from zmqchat.web.monitoring import advice, problem_entries

HOST_ONLY = re.compile(r"systemctl|systemd|chmod|kill -9|--name|zmqchat (up|server)\b")


def test_a_container_is_given_no_command_of_a_host(monkeypatch):
    monkeypatch.setenv(IMAGE_VARIABLE, "1")
    remedies = [one for one in vars(advice).values() if isinstance(one, advice.Advice)]
    entries = [*problem_entries.CLUSTER.values(), *problem_entries.SERVICES.values()]
    remedies += [one.advice for one in entries]
    remedies += problem_entries.ADVICE_BY_REASON.values()
    assert [one for one in remedies if HOST_ONLY.search(one.format("n1"))] == []


@pytest.mark.parametrize(
    ("in_image", "settings", "expected"),
    [
        ("1", "join: {enabled: true, forget_after_s: 90}", "if its container was replaced.* 90 s"),
        ("1", NODES, "start its container"),
        ("1", f"{NODES}join: {{enabled: true}}", "start its container"),
        ("", "join: {enabled: true}", "start it: `systemctl start zmqchat@n1`"),
    ],
)
def test_only_a_joined_container_may_be_gone_for_good(
    run, monkeypatch, in_image, settings, expected
):
    monkeypatch.setenv(IMAGE_VARIABLE, in_image)
    monkeypatch.setenv("ZMQCHAT_SECRET", "5" * 64)
    Path("nodes.yaml").write_text(settings)
    copy_template(Path("zmqchat.db"))
    address = f"127.0.0.1:{free_ports(1)[0]}"
    with open_database("sqlite:///zmqchat.db") as transactions:
        nodes.register(transactions, "n1", http=address, url=f"http://{address}", mesh="")
    findings = json.loads(run("doctor", "--json").out)
    (silent,) = [one for one in findings if one["text"].startswith("n1 is not responding")]
    assert re.match(expected, silent["advice"])


@pytest.mark.parametrize(
    ("in_image", "flags", "is_own", "verdict", "expected"),
    [
        ("1", os.ST_RDONLY, True, Verdict.WARNING, "defaultMode"),
        ("1", 0, False, Verdict.ERROR, "where it is mounted from"),
        ("1", 0, True, Verdict.ERROR, "chmod o="),
        ("", os.ST_RDONLY, False, Verdict.ERROR, "chmod o="),
    ],
)
def test_a_mounted_secret_is_corrected_at_its_source(
    tmp_path, monkeypatch, in_image, flags, is_own, verdict, expected
):
    file, secret = tmp_path / "nodes.yaml", tmp_path / "secret"
    file.write_text(NODES)
    secret.write_text("5" * 64)
    secret.chmod(0o644)
    monkeypatch.setenv(IMAGE_VARIABLE, in_image)
    monkeypatch.setenv("ZMQCHAT_SECRET_FILE", str(secret))
    config = load_config(file)
    with monkeypatch.context() as mount:
        mount.setattr(os, "statvfs", lambda _: SimpleNamespace(f_flag=flags))
        mount.setattr(os, "geteuid", lambda: secret.stat().st_uid + (not is_own))
        (finding,) = check_secrets(config, file)
    assert finding.verdict is verdict
    assert expected in finding.advice


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (
            "Host 'app' is not allowed to connect to this MariaDB server (1130)",
            "create the account",
        ),
        ("Host 'app' is blocked because of many connection errors (1129)", "flush-hosts"),
        ("Too many connections (1040)", "raise the limit"),
        ("Cannot connect ([Errno 2] No such file or directory) (2003)", "socket option"),
        ("SSL is required but the server doesn't support it (2026)", "enable TLS"),
        ("Lost connection to MySQL server during query (2013)", "the network"),
        ("the connection was closed", "the network"),
        ("Got error 168 from storage engine (1030)", "the server's log"),
    ],
)
def test_only_an_unreachable_server_is_blamed_on_the_network(error, expected):
    assert expected in advice.for_database_server(error)


@pytest.mark.parametrize(
    ("problem", "expected"),
    [
        ("writes fail: UPDATE command denied to user 'chat' (1142)", "privileges"),
        ("new connections fail: Access denied to database 'chat' (1044)", "privileges"),
        ("new connections fail: cannot load the TLS files (/ca.pem): missing (2003)", "TLS files"),
    ],
)
def test_a_running_node_gets_advice_for_its_cause(problem, expected):
    assert expected in advice.for_node_database(problem)
