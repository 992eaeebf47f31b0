"""A short run of every fault; `scripts/faults` does longer runs."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from tests.network import changing_network
from tests.support.clusters import HAPROXY, Galera, GroupReplication
from tests.support.databases import MysqlServer, Server
from tests.tools.faults.databases import ClusterDatabase, Database, ServerDatabase, SqliteFile
from tests.tools.faults.faults import (
    CLUSTER_FAULTS,
    FAULTS,
    LINK_FAULTS,
    SERVER_FAULTS,
    possible,
)
from tests.tools.faults.report import complaints
from tests.tools.faults.run import Outcome, Plan, Run
from tests.tools.faults.site import Site

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SEED = 7


def outcome_of(plan: Plan, database: Database, folder: Path) -> Outcome:
    """Run a plan with the faults available on this machine, and assert a clean outcome."""
    with changing_network(), Site(folder, database, wires=True) as site:
        faults = possible(site, plan.faults)
        outcome = asyncio.run(Run(site, plan._replace(faults=faults)).outcome())
    assert outcome.good, "\n".join([f"seed {plan.seed}", *complaints(outcome)])
    return outcome


def test_nothing_is_lost_whatever_breaks(tmp_path: Path) -> None:
    """Nodes, forwarders, links and the disk fail; each message is shown to all, once, in order."""
    plan = Plan(SEED, seconds=45, every_s=2.0, customers=30, burst=50, faults=tuple(FAULTS))
    outcome = outcome_of(plan, SqliteFile(tmp_path), tmp_path)
    assert len({broken.fault for broken in outcome.broken}) >= 5
    assert len(outcome.history.acked_at) > 500


def test_nothing_is_lost_when_the_database_server_breaks(
    tmp_path: Path, server_type: type[Server]
) -> None:
    """It is killed, frozen, locked and cut off from a node, while nodes also die."""
    faults = (*SERVER_FAULTS, *LINK_FAULTS, "lock-database", "silent-death")
    plan = Plan(SEED, seconds=15, every_s=1.5, customers=20, faults=faults)
    outcome = outcome_of(plan, ServerDatabase(tmp_path, server_type), tmp_path)
    assert len({broken.fault for broken in outcome.broken}) >= 3
    assert len(outcome.history.acked_at) > 50


def test_nothing_is_lost_when_another_database_takes_over(
    tmp_path: Path, server_type: type[Server]
) -> None:
    """The writer is killed or frozen, or another member or the proxy is killed."""
    kind = GroupReplication if server_type is MysqlServer else Galera
    if kind is Galera and HAPROXY is None:
        pytest.skip("haproxy is missing")
    plan = Plan(SEED, seconds=10, every_s=2.0, customers=20, faults=tuple(CLUSTER_FAULTS))
    outcome = outcome_of(plan, ClusterDatabase(tmp_path, kind), tmp_path)
    assert outcome.broken
    assert len(outcome.history.acked_at) > 50
