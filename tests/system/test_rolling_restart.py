"""Rolling restart, as for an upgrade.

``scripts/restarts`` measures reconnect times; the limit here is several times larger.
"""

from pathlib import Path

import pytest

from tests.support.cluster_processes import ClusterProcesses
from tests.system.meshes import MESHES
from tests.tools.restarts.rolling import Crowd
from tests.tools.restarts.scenario import SETTINGS

pytestmark = [pytest.mark.cluster, pytest.mark.long]

CUSTOMERS = 60
BACK_WITHIN_S = 30.0


@pytest.mark.parametrize(("topology", "forwarders"), MESHES)
async def test_clients_reconnect_soon_and_never_appear_offline(
    tmp_path: Path, topology: str, forwarders: int
) -> None:
    """Pages follow DRAIN, original clients reconnect on their own; every node exits with 0."""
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
