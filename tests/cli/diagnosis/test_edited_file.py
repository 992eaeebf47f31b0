"""A running node whose nodes.yaml is edited, and a listed node that has another database."""

import json
import signal
from pathlib import Path
from urllib.request import urlopen

import pytest

from tests.cli.runner import NODES
from tests.support.ports import free_ports
from tests.support.processes import ZMQCHAT, Process

pytestmark = pytest.mark.cluster

READY = r"n\d ready: (\S+) .*"


def list_problems(run):
    problems = json.loads(run("status", "--json").out)["troubles"]
    return [one for one in problems if " is slow: " not in one["text"]]


def test_changed_sections_are_named_without_their_values(run, tmp_path):
    file = Path("nodes.yaml")
    n1, n2 = (f"  - {{name: {name}, http: '127.0.0.1:0'}}\n" for name in ("n1", "n2"))
    file.write_text(f"nodes:\n{n1}{n2}")
    with Process(tmp_path / "log", (*ZMQCHAT, "node", "--name", "n1"), cwd=tmp_path) as node:
        url = node.expect(READY)[1]

        def is_missed_on_the_page():
            return "n2 is not running" in urlopen(f"{url}/api/cluster").read().decode()

        file.write_text(f"# a comment, and a default\ncluster: zmqchat\nnodes:\n{n1}{n2}")
        assert "note" not in run("status").out
        assert is_missed_on_the_page()

        file.write_text(f"trusted_proxies: [10.9.8.7]\nnodes:\n{n1}")
        status, doctor = run("status").out, run("doctor").out
        sections = "nodes, trusted_proxies"
        assert (
            f"note: the configuration file of n1 has changed since the start: {sections}" in status
        )
        assert (
            f"warning  configuration: n1 is running with a different configuration: {sections}"
            in doctor
        )
        assert list_problems(run) == []
        assert not is_missed_on_the_page()
        node.send(signal.SIGHUP)
        node.expect(f".* has changed since the start: {sections}; .*")
        assert "10.9.8.7" not in status + doctor + node.output

        Path("copy.yaml").write_text(NODES)
        file.write_text("nodes: [")
        assert "of n1 is now invalid" in run("status", "--config", "copy.yaml").out


def test_a_node_with_another_database_is_not_called_stopped(run, tmp_path):
    (port,) = free_ports(1)
    (elsewhere := tmp_path / "elsewhere").mkdir()
    for folder in (tmp_path, elsewhere):
        (folder / "nodes.yaml").write_text(f"nodes: [{{name: n2, http: '127.0.0.1:{port}'}}]")
    assert "does not exist yet" in run("doctor").out
    run("db", "migrate")
    with Process(tmp_path / "log", (*ZMQCHAT, "node"), cwd=elsewhere) as node:
        url = node.expect(READY)[1]
        (problem,) = list_problems(run)
        assert problem["text"] == f"n2 is running at {url}, but with another database"
        assert (problem["kind"], problem["reason"]) == ("silent", "other_database")
        assert "-> compare the key database" in run("doctor").out
    assert [one["text"] for one in list_problems(run)] == ["n2 is not running"]
