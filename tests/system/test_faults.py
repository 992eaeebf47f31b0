"""A short run of the faults; `scripts/faults` does longer runs."""

import json
import sys
from pathlib import Path

import pytest

from tests.support.processes import PATIENCE_S, Process
from tests.system.fault_runs import SEED
from tests.tools.faults import silent_host
from tests.tools.faults.databases import SqliteFile
from tests.tools.faults.run import Plan, Run
from tests.tools.faults.site import Site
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


@pytest.mark.large
async def test_presence_is_timed_after_a_silent_host(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The silence is shortened, so this tests the tool and not the mesh's connection timeout."""
    monkeypatch.setattr(silent_host, "SILENT_S", (0.5, 0.5))
    plan = Plan(SEED, seconds=0, customers=2, faults=[silent_host.SILENT_HOST])
    with Site(tmp_path, SqliteFile(tmp_path, small_disk=False), nodes=2, forwarders=1) as site:
        outcome = await Run(site, plan).outcome()
    assert 0 < (outcome.history.presence_after_s or 0) < silent_host.GIVE_UP_S
    outcome.history.presence_after_s = silent_host.PRESENCE_WITHIN_S
    assert outcome.good
    outcome.history.presence_after_s += 1
    assert not outcome.good
