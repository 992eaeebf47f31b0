"""The scenario of ``scripts/restarts balancer``."""

import pytest

from tests.support.balancers import BALANCERS, BalancedCluster, require_program
from tests.tools.restarts.balancer import restart_and_kill

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

FULL_SCALE = [
    pytest.param(name, 500, 3, marks=[pytest.mark.large, pytest.mark.alone]) for name in BALANCERS
]


@pytest.mark.parametrize(("balancer", "customers", "victims"), [("caddy", 40, 1), *FULL_SCALE])
def test_no_message_is_lost_and_no_page_is_blank(tmp_path, windows, balancer, customers, victims):
    with BalancedCluster(tmp_path, require_program(balancer)) as cluster:
        report = restart_and_kill(cluster, windows, customers, victims)
    assert report.page_failures == []
    assert report.pages > 0
    assert report.connections > customers
