"""One cause is one problem, and two causes stay two."""

import pytest
from msgspec.structs import replace

from tests.support.node_statuses import HEALTHY
from zmqchat.errors import REPLACED
from zmqchat.web.monitoring.causes import with_causes
from zmqchat.web.monitoring.cluster_status import ClusterStatus, NodeReport, find_problems
from zmqchat.web.monitoring.health_report import ServiceHealth


def node(unheard="", mesh="a", database=None, **forwarders):
    health = dict.fromkeys(unheard.split(), "down")
    return replace(
        HEALTHY, peer_health=health, forwarders=forwarders, config={"mesh": mesh}, database=database
    )


def on_full_disk(database):
    cause = "the disk is full: 0.0 MB free in /data"
    disk = ServiceHealth("disk", "", "disk space", "failing", True, cause=cause)
    return replace(HEALTHY, database=database, services=[disk])


CASES = {
    "the only forwarder is stopped": (
        [node("n2 n3", f1=False), node("n1 n3", f1=False), node("n1 n2", f1=False)],
        {"forwarder f1": 3},
    ),
    "one node lost the forwarder": (
        [node("n3", f1=True), node("n3", f1=True), node("n1 n2", f1=False)],
        {"forwarder f1": 3},
    ),
    "a second forwarder works, so the first is no explanation": (
        [node("n2", f1=False, f2=True), node(f1=False, f2=True)],
        {"forwarder f1": 0, "unheard n1": 0},
    ),
    "one node is cut off": ([node("n3"), node("n3"), node("n1 n2")], {"unheard n3": 2}),
    "two links fail in one direction each": (
        [node("n2"), node("n3"), node()],
        {"unheard n1": 0, "unheard n2": 0},
    ),
    "one node has another key": (
        [node("n3", f1=True), node("n3", f1=True), node("n1 n2", mesh="b", f1=False)],
        {"config n3": 4},
    ),
    "of two nodes that differ, the one with a forwarder is right": (
        [node("n2", mesh="b", f1=False), node("n1", f1=True)],
        {"config n1": 3},
    ),
    "a forwarder stops during a key rotation": (
        [node(f1=False), node(f1=False), node(mesh="b", f1=False)],
        {"config n3": 0, "forwarder f1": 0},
    ),
    "the database is down": ([node(database="down")] * 3, {"database n1": 2}),
    "a replaced file is not hidden by a full disk": (
        [node(database="full"), node(database="replaced")],
        {"database n1": 0, "database n2": 0},
    ),
    "the disk is full": (
        [on_full_disk("writes are failing: the disk is full"), on_full_disk("the disk is full")],
        {"receiver disk space": 2},
    ),
    "the file on a full disk was replaced": (
        [on_full_disk(f"{REPLACED}; the disk is full"), on_full_disk("the disk is full")],
        {"receiver disk space": 1, "database n1": 0},
    ),
    "slow commits delay only their node's messages": (
        [replace(HEALTHY, commit_p95=5, delivery_p95=5), replace(HEALTHY, delivery_p95=5)],
        {"commits n1": 1, "deliveries n2": 0},
    ),
    "two nodes of three lost the database": (
        [node(database="down"), node(database="down"), node()],
        {"database n1": 0, "database n2": 0},
    ),
}


@pytest.mark.parametrize(("statuses", "expected"), CASES.values(), ids=CASES)
def test_effects_are_counted_under_their_cause(statuses, expected):
    nodes = {f"n{number}": status for number, status in enumerate(statuses, 1)}
    reports = [NodeReport(name, "", "", status) for name, status in nodes.items()]
    found = list(find_problems(nodes))
    problems = with_causes(ClusterStatus("zmqchat", "sqlite:///chat.db", found, reports)).problems
    assert [replace(one, cause=None) for one in problems] == found
    shown = {
        f"{one.kind} {one.subject}": sum(other.cause == one.text for other in problems)
        for one in problems
        if not one.cause
    }
    assert shown == expected
