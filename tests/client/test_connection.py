"""The delay between the Python client's attempts to connect."""

import pytest

from zmqchat.client.connection import retry_delay_s


@pytest.mark.parametrize(("failures", "longest_s"), [(0, 0.5), (3, 4), (10, 30), (10_000, 30)])
def test_the_delay_doubles_up_to_a_limit_in_any_outage(failures, longest_s):
    assert longest_s / 2 < max(retry_delay_s(failures) for _ in range(100)) <= longest_s
