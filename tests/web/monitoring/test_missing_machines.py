"""A machine of `zmqchat server join` is reported while it runs no node."""

import json
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from tests.support.processes import ZMQCHAT, Process
from zmqchat import config
from zmqchat.store.db import machines, nodes
from zmqchat.store.db.transactions import open_database
from zmqchat.web.monitoring.missing_machines import RESTART_GRACE_MS, list_missing_machines

FILE = Path("nodes.yaml")


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    """The database of a cluster whose machine chat2 has just been unregistered."""
    monkeypatch.chdir(tmp_path)
    FILE.write_text(NODES + "join: {enabled: true}")
    with open_database(config.load(FILE).database, may_create=True) as transactions:
        nodes.cluster_secret(transactions)
        machines.expect(transactions, "chat2")
        for record in [join(transactions, "chat2"), join(transactions, "replica")]:
            nodes.mark_stopped(transactions, record.number, record.incarnation)
        yield transactions


def join(transactions, name):
    record, _ = nodes.register(transactions, name, http="127.0.0.1:0", url="", mesh="")
    nodes.mark_unlisted(transactions, record, 60)
    return record


def list_problems(transactions, now_ms=None):
    now_ms = now_ms or transactions.now_ms() + RESTART_GRACE_MS
    services = list_missing_machines(transactions.database, config.load(FILE), now_ms)
    return [one.name for one in services if one.problem]


def test_it_is_a_problem_from_after_a_restart_until_it_returns(cluster):
    stopped_at_ms = machines.find_missing(cluster.database)["chat2"]
    assert list_problems(cluster, stopped_at_ms + RESTART_GRACE_MS - 1) == []
    assert list_problems(cluster) == ["machine chat2"]
    join(cluster, "chat2")
    assert list_problems(cluster) == []


def test_it_outlasts_its_row_until_it_is_forgotten(cluster, run, monkeypatch):
    monkeypatch.setattr(nodes, "REUSE_AFTER_MS", 0)
    join(cluster, "chat3")
    assert [one.name for one in nodes.list_registered(cluster.database)] == ["chat3", "replica"]
    assert list_problems(cluster) == ["machine chat2"]
    assert run("forget", "chat2").out == "forgot chat2\n"
    assert list_problems(cluster) == []


@pytest.mark.parametrize("section", ["{enabled: true, forget_machines: true}", "{enabled: false}"])
def test_other_configurations_do_not_report_it(cluster, section):
    FILE.write_text(f"{NODES}join: {section}")
    assert list_problems(cluster) == []


@pytest.mark.long
def test_commands_report_it_once_with_and_without_a_node(cluster, run, tmp_path):
    def check():
        troubles = json.loads(run("status", "--json").out)["troubles"]
        findings = json.loads(run("doctor", "--json").out)
        for name in ("chat2", "chat3"):
            (problem,) = (one for one in troubles if name in one["text"])
            (finding,) = (one for one in findings if name in one["text"])
            assert problem["text"].endswith(f"zmqchat forget {name}")
            assert finding["verdict"] == "wrong"

    machines.expect(cluster, "chat3")  # gone for longer than a restart
    check()
    with Process(tmp_path / "node.log", (*ZMQCHAT, "node", "--name=n1"), cwd=tmp_path) as node:
        node.expect("n1 ready: .*")
        check()
