"""When certificates are ordered."""

import pytest

from zmqchat.web.certificates.schedule import (
    IssuedCertificate,
    OrderHistory,
    OrderResult,
    next_order_at,
)

HOUR = 3_600_000
DAY = 24 * HOUR


@pytest.mark.parametrize(("lifetime", "renewal"), [(90, 60), (45, 30), (6, 4)])
def test_renewal_begins_with_a_third_of_the_lifetime_left(lifetime, renewal):
    issued = IssuedCertificate("ca", 0, lifetime * DAY)
    assert next_order_at(issued, OrderHistory(), "ca", DAY) == renewal * DAY
    assert next_order_at(issued, OrderHistory(), "another ca", DAY) == DAY


@pytest.mark.parametrize("crashes", [False, True])
def test_failures_stay_below_five_per_hour(crashes):
    history, times = OrderHistory(), [0]
    for _ in range(20):
        history = history.started(times[-1])
        if not crashes:
            history = history.ended(OrderResult("failed"), times[-1])
        times.append(next_order_at(None, history, "ca", times[-1]))
    assert all(fifth - first > HOUR for first, fifth in zip(times, times[4:], strict=False))
    assert times[-1] - times[-2] == 4 * HOUR


@pytest.mark.parametrize(("asked", "waited"), [(2, 2), (1000, 7)])
def test_the_authority_can_ask_for_a_delay_of_up_to_a_week(asked, waited):
    history = OrderHistory().started(0).ended(OrderResult("limit", asked * DAY), 0)
    assert next_order_at(None, history, "ca", 0) == waited * DAY


def test_a_corrected_clock_ends_the_delay():
    assert next_order_at(None, OrderHistory().started(400 * DAY), "ca", DAY) == DAY
