"""Corrects a cluster's status with what only a command can find out about the nodes' addresses."""

import asyncio
from collections.abc import Sequence

from msgspec.structs import replace

from zmqchat import config
from zmqchat.cli.diagnosis.nodes import Targets, find_targets
from zmqchat.config.one_machine import are_on_several_machines, is_loopback_endpoint
from zmqchat.store.db.records import NodeRecord
from zmqchat.web.monitoring.cluster_status import PATH, ClusterProblem, ClusterStatus, ProblemKind
from zmqchat.web.monitoring.node_client import (
    NodeResponse,
    RequestFailure,
    make_record,
    request_all,
)


def explain_addresses(
    cfg: config.Config, targets: Targets, cluster: ClusterStatus
) -> ClusterStatus:
    """Name the nodes that have another database, or that announce a loopback address."""
    unregistered = _find_unregistered(cfg, targets, cluster)
    records = {record.name: record for record in targets.nodes}

    def explain(problem: ClusterProblem) -> ClusterProblem:
        if problem.kind is ProblemKind.NOT_RESPONDING and problem.subject in unregistered:
            response = unregistered[problem.subject]
            state, reason = "with another database", RequestFailure.OTHER_DATABASE
            if error := response.data and response.data.get("database"):
                state, reason = f"has a database problem: {error}", RequestFailure.UNREGISTERED
            detail = f"running at {response.node.request_url}, but {state}"
            return replace(
                problem, detail=detail, text=f"{problem.subject} is {detail}", reason=reason
            )
        if problem.kind is ProblemKind.MISSING_HEARTBEATS:
            peers = [records[name] for name in problem.detail.split(", ")]
            if loopbacks := _describe_loopbacks(records[problem.subject], peers):
                text = f"{problem.text}: {loopbacks}"
                return replace(problem, text=text, reason=RequestFailure.LOOPBACK_MESH)
        return problem

    return replace(cluster, problems=list(map(explain, cluster.problems)))


def _find_unregistered(
    cfg: config.Config, targets: Targets, cluster: ClusterStatus
) -> dict[str, NodeResponse]:
    """Return the responses of the listed nodes that run, although the database lacks them.

    Such a node usually rejects the request, since each database has its own cluster secret.
    """
    registered = {record.name for record in targets.nodes}
    listed = [node for node in cfg.nodes if node.name not in registered and node.http_address.port]
    has_wrong_secret = any(one.reason == RequestFailure.UNAUTHENTICATED for one in cluster.problems)
    if not listed or has_wrong_secret:
        return {}
    records = [make_record(cfg, node) for node in listed]
    running = [
        response
        for response in asyncio.run(request_all(records, PATH, targets.auth_header, tls=cfg.tls))
        if response.reason == RequestFailure.UNAUTHENTICATED
        or (isinstance(response.data, dict) and response.data.get("state") == "up")
    ]
    if running:  # a node may have started since the table was read
        registered = {record.name for record in find_targets(cfg).nodes}
    return {one.node.name: one for one in running if one.node.name not in registered}


def _describe_loopbacks(own: NodeRecord, peers: Sequence[NodeRecord]) -> str:
    """Name the loopback endpoints between a node and its peers on other machines."""
    distant = [peer for peer in peers if are_on_several_machines([_as_entry(own), _as_entry(peer)])]
    named = [
        f"{node.name} announces {node.mesh}"
        for node in ([*distant, own] if distant else [])
        if is_loopback_endpoint(node.mesh)
    ]
    return f"{', '.join(named)}; only its own machine reaches a loopback address" if named else ""


def _as_entry(node: NodeRecord) -> config.Node:
    return config.Node(node.name, node.http, node.mesh, node.url, node.internal_url)
