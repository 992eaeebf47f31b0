"""The cluster status derived from node reports."""

import msgspec

from tests.support.node_statuses import HEALTHY
from zmqchat.web.monitoring.cluster_status import find_problems
from zmqchat.web.monitoring.health_report import ServiceHealth


def test_external_problems_are_reported() -> None:
    """A certificate, and clocks that are wrong or jumped."""
    node = msgspec.structs.replace(
        HEALTHY,
        certificate="tls.pem expired",
        clock_behind=-60,
    )
    jumped = msgspec.structs.replace(HEALTHY, clock_jump="it jumped by +60 s, 1 min ago")
    assert [one.text for one in find_problems({"n1": node, "n2": jumped, "n3": HEALTHY})] == [
        "n1 has a certificate problem: tls.pem expired",
        "n1 has a clock problem: 60.0 s ahead of the database's clock; check NTP",
        "n2 has a clock problem: it jumped by +60 s, 1 min ago; check NTP",
    ]


def test_restart_is_advised_while_times_are_ahead() -> None:
    (problem,) = find_problems({"n1": msgspec.structs.replace(HEALTHY, times_ahead=8 * 3600)})
    assert problem.text == (
        "n1 has a clock problem: message times are 8 h ahead;"
        " if the clock is right, restart the node"
    )


def test_problem_that_every_node_reads_is_listed_once() -> None:
    mail = ServiceHealth("mail", "-", "mail", "failing", True, 240, cause="535 no")
    recent = ServiceHealth("sso", "-", "single sign-on", "failing", False, 5)
    node = msgspec.structs.replace(HEALTHY, services=[mail, recent])
    problems = find_problems({"n1": node, "n2": node})
    assert [one.text for one in problems] == ["mail: failing for 4 min: 535 no"]


def test_node_with_another_secret_is_reported() -> None:
    secrets = {"n1": ["a", "b"], "n2": ["b", "a"], "n3": ["c"], "older": []}
    nodes = {
        name: msgspec.structs.replace(HEALTHY, secret_fingerprints=fingerprints)
        for name, fingerprints in secrets.items()
    }
    assert [one.text for one in find_problems(nodes)] == [
        "n3 has another ZMQCHAT_SECRET than n1, n2, and refuses their visitors"
    ]


def test_configurations_are_compared_within_one_version() -> None:
    reports = {"n1": "1a", "n2": "1a", "n3": "2b", "n4": "2b", "n5": "2c"}
    nodes = {
        name: msgspec.structs.replace(HEALTHY, version=report[0], config={"limits": report[1]})
        for name, report in reports.items()
    }
    found = {one.subject: one.kind for one in find_problems(nodes)}
    assert found == {"n1": "version", "n2": "version", "n5": "config"}
