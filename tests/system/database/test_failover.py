"""A short run of the faults of a replicated database."""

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


@pytest.mark.large
def test_a_member_rejoins_after_a_long_absence(tmp_path: Path, server_type: type[Server]) -> None:
    kind = GroupReplication if server_type is MysqlServer else Galera
    if kind is Galera and HAPROXY is None:
        pytest.skip("haproxy is missing")
    with kind(tmp_path / "cluster") as cluster:
        *present, absent = cluster.members
        absent.stop()
        present[0].run("CREATE DATABASE missed")
        if kind is GroupReplication:
            expire_binary_logs(present)
            absent.start()
            assert absent.process is not None
            absent.process.expect(".*(Clone restarting|Restart server failed).*")
            absent.kill()  # it has copied the data, and only a service manager could restart it
        absent.start()
        cluster.await_all_joined()
        assert absent.run("SHOW DATABASES LIKE 'missed'")


def expire_binary_logs(members: list[Server]) -> None:
    ((written,),) = members[0].run("SELECT @@gtid_executed")
    for member in members:
        member.run(f"SELECT WAIT_FOR_EXECUTED_GTID_SET('{written}')")
        member.run("FLUSH BINARY LOGS")
        member.run("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
