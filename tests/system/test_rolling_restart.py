"""One node after the other is restarted, as for a new version.

``scripts/restarts`` measures how soon clients are back; the limit here is several times as wide.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.processes import ClusterProcesses
from tests.system.meshes import MESHES
from tests.tools.restarts.rolling import Crowd
from tests.tools.restarts.scenario import SETTINGS

pytestmark = pytest.mark.cluster

CUSTOMERS = 60
BACK_WITHIN_S = 30.0


@pytest.mark.parametrize(("topology", "forwarders"), MESHES)
async def test_every_client_is_soon_back_and_no_desk_misses_anybody(
    tmp_path: Path, topology: str, forwarders: int
) -> None:
    """Pages follow DRAIN, the original's come back by themselves; every node ends with 0."""
    with ClusterProcesses(
        tmp_path, nodes=3, topology=topology, forwarders=forwarders, **SETTINGS
    ) as cluster:
        crowd = Crowd(cluster, CUSTOMERS)
        await crowd.start()
        rolled = await crowd.roll()
        assert len(rolled.outages_s) >= CUSTOMERS
        assert max(rolled.outages_s) < BACK_WITHIN_S
        assert rolled.mistakes == []
        await crowd.stop()
