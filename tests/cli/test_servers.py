"""`zmqchat forwarder` and `zmqchat node`."""

import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.cli.runner import NODES, TWO_NODES
from tests.support.processes import ANY_PORT, ZMQCHAT, Process
from zmqchat import __version__
from zmqchat.cli.common import ERROR, SUCCESS

# -- forwarder ----------------------------------------------------------------------------------

FORWARDER = (*ZMQCHAT, "forwarder", "--xsub", ANY_PORT, "--xpub", ANY_PORT)
READY = r"forwarder ready: xsub tcp://127\.0\.0\.1:(\d+) xpub tcp://127\.0\.0\.1:(\d+)"


@pytest.fixture
def forwarder(tmp_path: Path) -> Iterator[Process]:
    """Start a forwarder without a file."""
    with Process(tmp_path / "forwarder.log", FORWARDER) as process:
        process.expect(READY)
        yield process


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_forwarder_exits_cleanly_on_signal(forwarder: Process, number: signal.Signals) -> None:
    forwarder.send(number)
    assert forwarder.wait() == SUCCESS
    _, version, stop = forwarder.output.splitlines()
    assert f"forwarder runs zmqchat {__version__} with no mesh key" in version
    assert stop.endswith("forwarder has stopped")


@pytest.mark.parametrize("from_file", [False, True])
def test_forwarder_reports_port_in_use(forwarder: Process, tmp_path: Path, from_file: bool) -> None:
    port, other = forwarder.expect(READY).groups()
    addresses = {"xsub": f"tcp://127.0.0.1:{port}", "xpub": f"tcp://127.0.0.1:{other}"}
    (tmp_path / "nodes.yaml").write_text(
        yaml.safe_dump({"forwarders": [{"name": "f1", **addresses}]})
    )
    flags = [] if from_file else ["--xsub", addresses["xsub"], "--xpub", addresses["xpub"]]
    with Process(tmp_path / "log", (*ZMQCHAT, "forwarder", *flags), cwd=tmp_path) as second:
        assert second.wait() == ERROR
        (line,) = second.output.splitlines()
        assert line.startswith("zmqchat: ")
        assert port in line


# -- node ---------------------------------------------------------------------------------------

NODE = (*ZMQCHAT, "node")
NODE_READY = r"n1 ready: http://127\.0\.0\.1:(\d+) mesh tcp://127\.0\.0\.1:\d+"


@pytest.mark.cluster
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_only_node_runs_without_options_until_stopped(
    tmp_path: Path, number: signal.Signals
) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    with Process(tmp_path / "log", NODE, cwd=tmp_path) as node:
        node.expect(NODE_READY)
        assert "for a link, run: zmqchat user link super_admin\n" in node.output
        node.send(number)
        assert node.wait() == SUCCESS
        assert "Traceback" not in node.output
        node.expect(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z INFO    zmqchat\.node: n1 is stopping")
    assert (tmp_path / "zmqchat.db").exists()


@pytest.mark.cluster
def test_node_name_is_read_from_environment(tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(TWO_NODES)
    with Process(tmp_path / "log", NODE, cwd=tmp_path, env={"ZMQCHAT_NODE": "n2"}) as node:
        node.expect(r"n2 ready: .*")


@pytest.mark.cluster
def test_node_reports_port_in_use(tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    with Process(tmp_path / "first.log", NODE, cwd=tmp_path) as first:
        port = first.expect(NODE_READY)[1]
        (tmp_path / "nodes.yaml").write_text(NODES.replace(":0", f":{port}"))
        with Process(tmp_path / "second.log", NODE, cwd=tmp_path) as second:
            assert second.wait() == ERROR
            (line,) = second.output.splitlines()
    assert line == f"zmqchat: n1: cannot listen on 127.0.0.1:{port}: Address already in use"


@pytest.mark.cluster
@pytest.mark.parametrize("database", ["no/such/folder/chat.db", "folder", "nodes.yaml"])
def test_unusable_database_is_reported(tmp_path: Path, database: str) -> None:
    (tmp_path / "folder").mkdir()
    (tmp_path / "nodes.yaml").write_text(NODES)
    environ = {"ZMQCHAT_DATABASE": f"sqlite:///{database}"}
    with Process(tmp_path / "log", NODE, cwd=tmp_path, env=environ) as node:
        assert node.wait() == ERROR
        (line,) = node.output.splitlines()
    assert line.startswith("zmqchat: ")
    assert str(tmp_path / database) in line
    assert ("its folder does not exist" in line) is database.startswith("no/")
