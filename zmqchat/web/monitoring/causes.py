"""Finds the problems that another one explains, so that people read one problem per cause.

They stay in the list, for programs.
"""

from collections.abc import Iterator, Mapping, Sequence

from msgspec.structs import replace

from zmqchat.config import sqlite_path
from zmqchat.errors import REPLACED
from zmqchat.web.monitoring.advice import FULL
from zmqchat.web.monitoring.cluster_status import ClusterProblem, ClusterStatus, ProblemKind
from zmqchat.web.monitoring.health_report import DISK_NAME
from zmqchat.web.monitoring.node_client import RequestFailure
from zmqchat.web.monitoring.node_status import NodeStatus

_MESH_SECTIONS = frozenset({"cluster", "mesh", "forwarders"})


def with_causes(cluster: ClusterStatus) -> ClusterStatus:
    """Set each problem's ``cause``. A cause has none itself."""
    nodes = {report.name: report.status for report in cluster.nodes if report.status}
    has_server = sqlite_path(cluster.database) is None
    # Of two nodes that miss each other, the one that misses more peers is the cause.
    ordered = sorted(cluster.problems, key=lambda one: _rank(one, nodes))
    roots: dict[ClusterProblem, ClusterProblem] = {}
    for problem in ordered:
        cause = next(_find_causes(problem, list(roots), nodes, has_server=has_server), None)
        roots[problem] = roots[cause] if cause else problem
    problems = [
        one if roots[one] == one else replace(one, cause=roots[one].text)
        for one in cluster.problems
    ]
    return replace(cluster, problems=problems)


def _rank(problem: ClusterProblem, nodes: Mapping[str, NodeStatus]) -> tuple[int, int]:
    """Order causes before their effects."""
    if _is_full_disk(problem):  # it names the folder
        return -1, 0
    if problem.kind is ProblemKind.MISSING_HEARTBEATS:
        return 2, -len(_list_names(problem))
    if problem.kind is ProblemKind.DATABASE:  # the command's own error comes first
        return 0, problem.subject in nodes
    return (0, 0) if problem.kind is ProblemKind.CONFIG else (1, 0)


def _find_causes(
    problem: ClusterProblem,
    earlier: Sequence[ClusterProblem],
    nodes: Mapping[str, NodeStatus],
    *,
    has_server: bool,
) -> Iterator[ClusterProblem]:
    for other in earlier:
        # The problems of an SQLite file need different remedies, and a wrong one can lose data.
        is_outage = other.kind is ProblemKind.DATABASE and (
            has_server or other.detail == problem.detail
        )
        if problem.kind is ProblemKind.DATABASE and problem.subject in nodes:
            is_cause = is_outage and all(status.database for status in nodes.values())
            is_only_full = FULL in problem.detail and REPLACED not in problem.detail
            is_cause = is_cause or (is_only_full and _is_full_disk(other))
        elif problem.kind is ProblemKind.SLOW_DELIVERY:
            is_cause = other.kind is ProblemKind.SLOW_COMMITS and other.subject == problem.subject
        elif problem.reason == RequestFailure.UNAUTHENTICATED:  # the secret is in the database
            is_cause = is_outage and other.subject not in nodes
        elif problem.kind is ProblemKind.STRANGER:
            is_cause = other.reason == RequestFailure.OTHER_DATABASE
        elif problem.kind is ProblemKind.FORWARDER:
            is_cause = _has_other_mesh(other) and _list_names(problem) == [other.subject]
        elif problem.kind is ProblemKind.MISSING_HEARTBEATS:
            lost = [(problem.subject, peer) for peer in _list_names(problem)]
            is_cause = any(_cuts(other, *link, nodes) for link in lost) and all(
                any(_cuts(one, *link, nodes) for one in earlier) for link in lost
            )
        else:
            return
        if is_cause:
            yield other


def _cuts(cause: ClusterProblem, name: str, peer: str, nodes: Mapping[str, NodeStatus]) -> bool:
    """Whether a problem explains that the node ``name`` does not hear ``peer``."""
    if cause.kind is ProblemKind.FORWARDER:
        own, others = nodes[name].forwarders, nodes[peer].forwarders
        has_route = any(is_up and others.get(forwarder) for forwarder, is_up in own.items())
        return not has_route and not {name, peer}.isdisjoint(_list_names(cause))
    if cause.kind is ProblemKind.MISSING_HEARTBEATS:
        return cause.subject == peer and name in _list_names(cause)
    return _has_other_mesh(cause) and cause.subject in (name, peer)


def _is_full_disk(problem: ClusterProblem) -> bool:
    is_disk = problem.kind is ProblemKind.SERVICE and problem.subject == DISK_NAME
    return is_disk and FULL in problem.detail


def _has_other_mesh(problem: ClusterProblem) -> bool:
    is_config = problem.kind is ProblemKind.CONFIG
    return is_config and not _MESH_SECTIONS.isdisjoint(_list_names(problem))


def _list_names(problem: ClusterProblem) -> list[str]:
    """Return the nodes or sections of a problem whose detail lists them."""
    return problem.detail.split(", ")
