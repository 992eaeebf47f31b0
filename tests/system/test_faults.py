"""A short run of every fault; `scripts/faults` does longer runs."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pytest

from tests.support.processes import PATIENCE_S, Process
from tests.tools.faults.wires import private_network

pytestmark = [pytest.mark.cluster, pytest.mark.long]

PLAN = ("--seed=7", "--minutes=0.75", "--every=2", "--clients=30", "--burst=50")


def test_nothing_is_lost_whatever_breaks(tmp_path: Path) -> None:
    """Nodes, forwarders, links and the disk fail; each message is shown to all, once, in order."""
    file = tmp_path / "results.json"
    program = (sys.executable, "-m", "tests.tools.faults", *PLAN, f"--json={file}")
    # Chromium, in other tests, aborts its requests when a device of its network changes.
    with Process(tmp_path / "log", (*private_network(), *program)) as run:
        assert run.wait(45 + 4 * PATIENCE_S) == 0, run.output_tail
    results = json.loads(file.read_text())
    assert results["good"]
    assert len(results["faults"]) >= 5
    assert results["acknowledged"] > 500
