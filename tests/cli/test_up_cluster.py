"""`zmqchat up` with real nodes."""

import os
import re
import signal
import subprocess
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path

import pytest

from tests.cli.supervised import is_alive, lines_from
from tests.support.processes import (
    ZMQCHAT,
    Process,
    read_thread_files,
    wait_until,
)

NODES = """
nodes:
  - {name: n1, http: "127.0.0.1:0"}
  - {name: n2, http: "127.0.0.1:0"}
"""


@pytest.fixture
def real_up(tmp_path: Path) -> Iterator[Process]:
    """Run `zmqchat up` with two nodes that find each other through their database."""
    (tmp_path / "nodes.yaml").write_text(NODES)
    with Process(tmp_path / "log", (*ZMQCHAT, "up"), cwd=tmp_path) as process:
        for name in ("n1", "n2"):
            process.expect(rf"up \| customer http://\S+:\d+/  desk http://\S+/desk  \({name}\)")
        children = children_of(process.pid)
        assert len(children) == 2
        yield process
    wait_until(
        lambda: not any(map(is_alive, children)),
        "the end of the nodes",
        state=lambda: process.output_tail,
    )


def children_of(pid: int) -> list[int]:
    """Return the ids of a process's children."""
    return [int(child) for text in read_thread_files(pid, "children") for child in text.split()]


@pytest.mark.cluster
def test_real_cluster_starts_restarts_and_stops(real_up: Process) -> None:
    os.kill(children_of(real_up.pid)[0], signal.SIGKILL)
    real_up.expect(r"up \| \S+Z n\d was killed by SIGKILL; restarting in 1 s")
    wait_until(
        lambda: real_up.output.count(" ready: http://") == 3,
        "the node to be back",
        state=lambda: real_up.output_tail,
    )
    os.killpg(real_up.pid, signal.SIGINT)
    assert real_up.wait() == 0
    assert "Traceback" not in real_up.output


@pytest.mark.cluster
def test_start_in_a_terminal_is_brief_and_later_events_are_shown(tmp_path: Path) -> None:
    (tmp_path / "nodes.yaml").write_text(NODES)
    near, far = os.openpty()
    with (
        os.fdopen(near) as terminal,
        subprocess.Popen((*ZMQCHAT, "up"), stdout=far, cwd=tmp_path) as up,
    ):
        os.close(far)
        try:
            start = "".join(takewhile(lambda line: "/sign-in#link=" not in line, terminal))
            assert sorted(re.findall(r"(n\d) ready: ", start)) == ["n1", "n2"]
            assert start.count("/desk") == 1
            assert "joined" not in start
        finally:
            up.terminate()
        assert any("is stopping" in line for line in terminal)


@pytest.mark.cluster
def test_real_nodes_die_with_a_killed_parent(real_up: Process) -> None:
    """A kill -9 of `zmqchat up` leaves no node behind."""
    real_up.kill()


@pytest.mark.cluster
@pytest.mark.long
def test_real_node_with_port_in_use_stops_everything(real_up: Process, tmp_path: Path) -> None:
    port = real_up.expect(r"n2 \| n2 ready: http://127\.0\.0\.1:(\d+) mesh .*")[1]
    folder = tmp_path / "second"
    folder.mkdir()
    (folder / "nodes.yaml").write_text(NODES.replace(":0", f":{port}", 1))
    with Process(folder / "log", (*ZMQCHAT, "up"), cwd=folder) as second:
        assert second.wait() == 1
        assert f"zmqchat: n1: cannot listen on 127.0.0.1:{port}" in lines_from(second, "n1")[0]
        assert lines_from(second)[-1] == "n1 did not start and exited with code 1; stopping"
