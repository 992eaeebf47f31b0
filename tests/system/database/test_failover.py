"""A short run of the faults of a replicated database."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.database_clusters import HAPROXY, Galera, GroupReplication
from tests.support.databases import MysqlServer, Server
from tests.system.fault_runs import SEED, outcome_of
from tests.tools.faults.databases import ClusterDatabase
from tests.tools.faults.faults import CLUSTER_FAULTS
from tests.tools.faults.run import Plan

pytestmark = [pytest.mark.cluster, pytest.mark.long]


async def test_nothing_is_lost_when_another_database_takes_over(
    tmp_path: Path, server_type: type[Server]
) -> None:
    """The writer is killed or frozen, or another member or the proxy is killed."""
    kind = GroupReplication if server_type is MysqlServer else Galera
    if kind is Galera and HAPROXY is None:
        pytest.skip("haproxy is missing")
    plan = Plan(SEED, seconds=10, every_s=2.0, customers=20, faults=tuple(CLUSTER_FAULTS))
    outcome = await outcome_of(plan, ClusterDatabase(tmp_path, kind), tmp_path)
    assert outcome.broken
    assert len(outcome.history.acked_at) > 50
