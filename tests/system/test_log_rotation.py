"""SIGHUP, as logrotate sends it: processes continue, and log to the new file."""

import signal
from pathlib import Path

import pytest

from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import wait_until

pytestmark = pytest.mark.cluster


def test_a_log_that_was_rotated_is_reopened(tmp_path: Path) -> None:
    """Applies to nodes without a certificate, and to forwarders."""
    with ClusterProcesses(tmp_path, nodes=1, topology="forwarder", forwarders=1) as cluster:
        for name in ("n1", "f1"):
            log = tmp_path / f"{name}.log"
            log.rename(tmp_path / f"{name}.log.1")
            cluster.send(name, signal.SIGHUP)
            wait_until(log.exists, f"a new log of {name}", state=lambda: list(tmp_path.iterdir()))
        cluster.stop("n1", "f1")
        assert "n1 is stopping" in cluster.log("n1")
        assert "n1 is stopping" not in (tmp_path / "n1.log.1").read_text()
