"""The cluster status derived from node reports."""

from __future__ import annotations

import msgspec

from zmqchat.web.cluster_status import find_problems
from zmqchat.web.node_status import NodeStatus

HEALTHY = NodeStatus(
    version="1",
    state="up",
    config={},
    customers=0,
    agents=0,
    memory_bytes=None,
    cpu=0,
    loop_lag=0,
    commit_p95=None,
    delivery_p95=None,
    messages_per_second=0,
    writes_waiting=0,
    peer_health={},
    forwarders={},
    database=None,
    clock_behind=0,
    open_files=None,
    file_limit=1,
)


def test_external_problems_are_reported() -> None:
    """A receiver with its last response, a certificate, and clocks that are wrong or jumped."""
    node = msgspec.structs.replace(
        HEALTHY,
        failing={"mail": 120.0},
        last_errors={"mail": "550 no"},
        certificate="tls.pem expired",
        clock_behind=-60,
    )
    jumped = msgspec.structs.replace(HEALTHY, clock_jump="it jumped by +60 s, 1 min ago")
    assert [one.text for one in find_problems({"n1": node, "n2": jumped, "n3": HEALTHY})] == [
        "mail: all deliveries have been failing for 2 min; last error on n1: 550 no",
        "n1 has a certificate problem: tls.pem expired",
        "n1 has a clock problem: 60.0 s ahead of the database's clock; check NTP",
        "n2 has a clock problem: it jumped by +60 s, 1 min ago; check NTP",
    ]
