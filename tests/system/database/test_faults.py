"""A short run of the database server faults."""

from pathlib import Path

import pytest

from tests.support.databases import Server
from tests.system.fault_runs import SEED, outcome_of
from tests.tools.faults.databases import ServerDatabase
from tests.tools.faults.faults import LINK_FAULTS, SERVER_FAULTS
from tests.tools.faults.run import Plan

pytestmark = [pytest.mark.cluster, pytest.mark.long]


async def test_nothing_is_lost_when_the_database_server_breaks(
    tmp_path: Path, server_type: type[Server]
) -> None:
    """It is killed, frozen, locked and cut off from a node, while nodes also die."""
    faults = (*SERVER_FAULTS, *LINK_FAULTS, "lock-database", "silent-death")
    plan = Plan(SEED, seconds=15, every_s=1.5, customers=20, faults=faults)
    outcome = await outcome_of(plan, ServerDatabase(tmp_path, server_type), tmp_path)
    assert len({broken.fault for broken in outcome.broken}) >= 3
    assert len(outcome.history.acked_at) > 50


@pytest.mark.parametrize(
    "fault",
    [
        "freeze-in-batch",
        "freeze-in-exclusive",
        pytest.param("freeze-in-write", marks=pytest.mark.large),
        pytest.param("freeze-in-serialized", marks=pytest.mark.large),
        pytest.param("freeze-at-random", marks=pytest.mark.large),
    ],
)
async def test_frozen_node_does_not_block_the_others(
    tmp_path: Path, server_type: type[Server], fault: str
) -> None:
    """The node stays frozen until the others accept messages; afterwards it completes its work."""
    plan = Plan(SEED, seconds=1, customers=5, faults=[fault])
    outcome = await outcome_of(plan, ServerDatabase(tmp_path, server_type), tmp_path)
    assert len(outcome.history.held_up_s) == 1
