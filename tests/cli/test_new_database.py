"""A command that creates a database says so, since the operator may be in the wrong folder."""

import os
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from tests.support.processes import ZMQCHAT, Process
from zmqchat.cli.common import SUCCESS

pytestmark = pytest.mark.long


def test_the_note_names_a_variable_and_leaves_standard_output_alone(run, tmp_path, monkeypatch):
    Path("other.yaml").write_text(NODES)
    monkeypatch.setenv("ZMQCHAT_DATABASE", f"sqlite:///{tmp_path}/new.db")
    first, second = (run("token", "create", name, "--config", "other.yaml") for name in "ab")
    source = f"configuration: {tmp_path}/other.yaml; set by ZMQCHAT_DATABASE"
    assert first.err[0] == f"note: created a new database, {tmp_path}/new.db ({source})"
    assert "new database" not in "".join([first.out, *second.err])


def test_a_restore_into_a_new_database_says_so(run, monkeypatch):
    Path("nodes.yaml").write_text(NODES)
    assert run("db", "migrate").code == run("backup", "saved").code == SUCCESS
    monkeypatch.setenv("ZMQCHAT_DATABASE", "sqlite:///other.db")
    assert "created a new database" in run("restore", "saved").err[0]


def test_an_empty_database_on_a_server_counts_as_new(run, server):
    Path("nodes.yaml").write_text(f"{NODES}database: {server.fresh()}\n")
    assert "created a new database" in run("db", "migrate").err[0]
    again = run("db", "migrate")
    assert (again.code, again.err) == (SUCCESS, [])


def test_a_node_logs_it(tmp_path):
    (file := tmp_path / "nodes.yaml").write_text(NODES)
    line = f"created a new database, {tmp_path}/zmqchat.db (configuration: {file})"
    argv = (*ZMQCHAT, "node", "--config", str(file), "--parent", str(os.getpid()))
    for is_new in (True, False):
        with Process(tmp_path / f"{is_new}.log", argv) as node:
            node.expect("n1 ready.*")
            assert (line in node.output) == is_new
