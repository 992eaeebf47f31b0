"""The report of a node without problems."""

from zmqchat.web.monitoring.node_status import NodeStatus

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
