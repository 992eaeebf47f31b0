"""A short run of every fault; `scripts/faults` does longer runs."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.system.fault_runs import SEED, outcome_of
from tests.tools.faults.databases import SqliteFile
from tests.tools.faults.faults import FAULTS
from tests.tools.faults.run import Plan

pytestmark = [pytest.mark.cluster, pytest.mark.long]


async def test_nothing_is_lost_whatever_breaks(tmp_path: Path) -> None:
    """Nodes, forwarders, links and the disk fail; each message is shown to all, once, in order."""
    plan = Plan(SEED, seconds=45, every_s=2.0, customers=30, burst=50, faults=tuple(FAULTS))
    outcome = await outcome_of(plan, SqliteFile(tmp_path), tmp_path)
    assert len({broken.fault for broken in outcome.broken}) >= 5
    assert len(outcome.history.acked_at) > 500
