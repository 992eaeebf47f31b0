"""Commands that look for nodes while the database is down."""

import json

import pytest
import yaml

from tests.support.cluster_processes import ClusterProcesses
from zmqchat.cli.common import ERROR

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def test_node_on_another_machine_is_not_blamed_on_the_configuration(tmp_path, run, monkeypatch):
    secret = "5e" * 32
    monkeypatch.setenv("ZMQCHAT_SECRET", secret)
    with ClusterProcesses(
        tmp_path,
        nodes=1,
        topology="forwarder",
        forwarders=1,
        own_argv=lambda _, argv: ("env", f"ZMQCHAT_SECRET={secret}", *argv),
    ) as cluster:
        config = yaml.safe_load(cluster.config_file.read_text())
        http = f"*:{cluster.urls[0].rpartition(':')[2]}"
        config["nodes"] = [{"name": name, "http": http} for name in ("n1", "n2")]
        config |= {"database": "sqlite:///missing.db", "url": cluster.urls[0]}
        cluster.config_file.write_text(yaml.safe_dump(config))
        status, conns = run("status", "--json"), run("conns")
    assert status.code == ERROR, status
    problems = {node["name"]: node["problem"] for node in json.loads(status.out)["nodes"]}
    assert problems["n1"] == ""
    assert problems["n2"].startswith("not found on this machine")
    assert "set its internal_url" not in status.out
    assert "not found on this machine" in "".join(conns.err)
