"""The event loop time that a single request can take."""

from pathlib import Path

import pytest

from tests.tools.attacks.catalogue import ATTACKS
from tests.tools.attacks.measure import cost, populate, watched_node

pytestmark = [pytest.mark.cluster, pytest.mark.long]

MAX_LOOP_MS = 50  # several times the slowest request


@pytest.mark.parametrize("repetitions", [1, pytest.param(3, marks=pytest.mark.large)])
async def test_no_request_blocks_the_event_loop(tmp_path: Path, repetitions: int) -> None:
    """The most expensive request of each kind yields within milliseconds."""
    with watched_node(tmp_path) as (cluster, times):
        world = await populate(cluster)
        spent = {ask: await cost(world, ask, times, repetitions) for ask in ATTACKS}
        for ask in ATTACKS:
            if repetitions == 1 and spent[ask].longest_ms > MAX_LOOP_MS:  # may be an outlier
                spent[ask] = await cost(world, ask, times, repetitions=3)
        assert not {ask: one for ask, one in spent.items() if one.longest_ms > MAX_LOOP_MS}
