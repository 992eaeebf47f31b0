"""Cluster status: collects the status of all nodes and finds problems.

A node's *incarnation* is its start time.
"""

import asyncio
import collections
import enum
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path

import msgspec

from zmqchat.config import Config, sqlite_path
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.clock import MAX_CLOCK_SKEW_MS, describe_skew
from zmqchat.store.db.dialects.sqlite_rescue import describe_rescue_copies
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.db.secret_fingerprints import is_compatible
from zmqchat.web.monitoring import problem_entries
from zmqchat.web.monitoring.advice import Advice, for_silent_node
from zmqchat.web.monitoring.health_report import ServiceHealth, format_age
from zmqchat.web.monitoring.missing_machines import describe_missing
from zmqchat.web.monitoring.node_client import TIMEOUT_S, NodeResponse, request_all
from zmqchat.web.monitoring.node_status import NodeStatus
from zmqchat.web.monitoring.problem_entries import Entry

PATH = "/api/node"

# Above these thresholds, users notice the delay.
SLOW_LOOP_S = 0.25
SLOW_COMMIT_S = 0.5
SLOW_DELIVERY_S = 1.0


class ProblemKind(enum.StrEnum):
    """Problem kinds, most severe first."""

    DATABASE = "database"
    NOT_RESPONDING = "silent"
    REQUEST_REJECTED = "refused"
    FORWARDER = "forwarder"
    MISSING_HEARTBEATS = "unheard"
    DUPLICATE_NODE = "twice"  # two instances ran under one name
    STRANGER = "stranger"  # frames arrive from a node with another database
    RESTORE = "restore"
    OTHER_SECRET = "other_secret"  # noqa: S105 - nodes have different secrets
    SECRET = "secret"  # noqa: S105 - the cluster secret has changed
    SETTING = "setting"  # a stored setting is unusable
    SERVICE = "receiver"  # an outside service, or a background job
    CERTIFICATE = "certificate"
    CLOCK = "clock"
    SLOW_EVENT_LOOP = "busy"
    SLOW_COMMITS = "commits"
    SLOW_DELIVERY = "deliveries"
    VERSION = "version"
    CONFIG = "config"


class ClusterProblem(msgspec.Struct, frozen=True):
    """A problem with a node or forwarder."""

    kind: ProblemKind
    subject: str  # the name of a node or forwarder
    detail: str
    text: str
    reason: str | None = None  # why the request to the node failed; see `RequestFailure`
    cause: str | None = None  # the text of another problem that explains this one
    impact: str = ""  # what it means for customers
    advice: str = ""  # what to do
    link: str = ""  # the path of a page that can cure it

    @classmethod
    def create(cls, kind: ProblemKind, subject: str, detail: str) -> ClusterProblem:
        text = problem_entries.CLUSTER[kind].text.format(subject=subject, detail=detail)
        return cls(kind, subject, detail, text)

    @classmethod
    def of_service(cls, service: ServiceHealth) -> ClusterProblem:
        name, detail = service.name, service.describe()
        problem = cls(ProblemKind.SERVICE, name, detail, f"{name}: {detail}")
        return problem.with_entry(problem_entries.for_service(service))

    def with_entry(self, entry: Entry) -> ClusterProblem:
        advice = entry.advise(self.subject)
        return msgspec.structs.replace(self, impact=entry.impact, advice=advice, link=entry.link)


class NodeReport(msgspec.Struct, frozen=True):
    """The status of a node."""

    name: str
    url: str
    since: str  # ISO 8601; "" if the database is unavailable
    status: NodeStatus | None  # None if the node did not report its status
    problem: str = ""  # why the status is missing
    # ISO 8601: its last heartbeat, if it has no status and another node misses it.
    silent_since: str | None = msgspec.field(default=None, name="silentSince")


class ClusterStatus(msgspec.Struct, frozen=True):
    """Problems and the status of all nodes."""

    cluster: str
    database: str
    problems: list[ClusterProblem] = msgspec.field(name="troubles")
    nodes: list[NodeReport]
    notes: list[str] = []  # findings that need no action


async def collect_status(
    config: Config,
    nodes: Iterable[NodeRecord],
    authorization: str,
    *,
    timeout_s: float = TIMEOUT_S,
    listed: Iterable[str] | None = None,
    restore_hold: bool = False,
    repeat_since_ms: int | None = None,
    read_services: Callable[[], Iterable[ServiceHealth]] = tuple,
) -> ClusterStatus:
    """Request the status of each node in ``nodes``.

    The ``listed`` nodes, by default those of ``config``, are reported as not running if ``nodes``
    lacks them. If ``restore_hold`` is true, an unconfirmed restore is listed even if no node
    reports it; see `restore_hold.find_repeat_since` for ``repeat_since_ms``. ``read_services``
    supplies the health of outside services if no node does.
    """
    responses = await request_all(nodes, PATH, authorization, timeout_s=timeout_s, tls=config.tls)
    responses = _discard_ambiguous(responses)
    reports = sorted(map(_make_report, responses), key=lambda report: report.name)
    problems = [_request_problem(response) for response in responses if response.problem]
    listed = (node.name for node in config.nodes) if listed is None else listed
    missing = set(listed) - {report.name for report in reports}
    problems += [
        ClusterProblem(ProblemKind.NOT_RESPONDING, name, "not running", f"{name} is not running")
        for name in missing
    ]
    statuses = {report.name: report.status for report in reports if report.status is not None}
    reports = [_with_silence(report, statuses.values()) for report in reports]
    # If the nodes are evenly split over a version or setting, the most recently started node is
    # taken to be right, since the others have probably not been restarted yet.
    newest_first = sorted(statuses, key=lambda name: _incarnation(responses, name), reverse=True)
    problems += find_problems({name: statuses[name] for name in newest_first})
    services = [service for status in statuses.values() for service in status.services]
    if not statuses:
        services = list(read_services())
        problems += [
            ClusterProblem.of_service(service)
            for service in services
            if service.is_problem and service.kind != ServiceKind.MACHINE
        ]
    machines = {service.item for service in services if service.kind == ServiceKind.MACHINE}
    problems += map(_machine_problem, machines - missing - {report.name for report in reports})
    if restore_hold or any(status.restore_hold for status in statuses.values()):
        problems.append(_restore_problem(config.cluster, repeat_since_ms))
    if path := sqlite_path(config.database):  # the new file may not list the node that saved one
        copies = await asyncio.to_thread(describe_rescue_copies, Path(path))
        problems += [ClusterProblem(ProblemKind.DATABASE, "status", text, text) for text in copies]
    order = list(ProblemKind)
    problems.sort(key=lambda problem: (order.index(problem.kind), problem.subject))
    notes = {one.name: f"{one.name}: {one.describe()}" for one in services if one.is_note}
    node_notes = [
        f"{name}: {one.database_note}" for name, one in statuses.items() if one.database_note
    ]
    return ClusterStatus(
        config.cluster, config.database, problems, reports, [*node_notes, *notes.values()]
    )


def with_entries(config: Config, cluster: ClusterStatus) -> ClusterStatus:
    """Give each problem its impact and advice. That of a service has them already."""
    names = {node.name for node in cluster.nodes}

    def find_entry(problem: ClusterProblem) -> Entry:
        if problem.kind is ProblemKind.DATABASE:
            is_node = problem.subject in names
            return problem_entries.for_database(config, problem.detail, is_node=is_node)
        entry = problem_entries.CLUSTER[problem.kind]
        advice = problem_entries.ADVICE_BY_REASON.get(problem.reason or "", entry.advice)
        is_silent = problem.kind is ProblemKind.NOT_RESPONDING and problem.subject in names
        if is_silent and isinstance(advice, Advice):
            advice = for_silent_node(config, problem.subject, advice)
        return entry._replace(advice=advice)

    problems = [one if one.advice else one.with_entry(find_entry(one)) for one in cluster.problems]
    return msgspec.structs.replace(cluster, problems=problems)


def _with_silence(report: NodeReport, statuses: Iterable[NodeStatus]) -> NodeReport:
    times = [one.last_heard[report.name] for one in statuses if report.name in one.last_heard]
    if report.status or not times:
        return report
    return msgspec.structs.replace(report, silent_since=iso_time(max(times)))


def _restore_problem(cluster: str, repeat_since_ms: int | None) -> ClusterProblem:
    text = problem_entries.CLUSTER[ProblemKind.RESTORE].text
    if repeat_since_ms is not None:
        text += f"; first repeat the erasures made since {iso_time(repeat_since_ms)}"
        text += ", and all that was taken back since then"
    return ClusterProblem(ProblemKind.RESTORE, cluster, "", text)


def _machine_problem(name: str) -> ClusterProblem:
    detail = describe_missing(name)
    return ClusterProblem(ProblemKind.NOT_RESPONDING, name, detail, f"{name} is {detail}")


def _discard_ambiguous(responses: Sequence[NodeResponse]) -> list[NodeResponse]:
    """Replace responses that came through a load balancer, since any node may have sent them."""
    shared_urls = {one.node.url for one in responses if one.node.internal_url}
    problem = "it shares its URL but has no internal_url; set that key"
    return [
        NodeResponse(one.node, problem=problem)
        if one.node.url in shared_urls and not one.node.internal_url
        else one
        for one in responses
    ]


def _incarnation(responses: Sequence[NodeResponse], name: str) -> int:
    return next(response.node.incarnation for response in responses if response.node.name == name)


def _make_report(response: NodeResponse) -> NodeReport:
    node = response.node
    status = None if response.problem else msgspec.convert(response.data, NodeStatus)
    since = iso_time(node.incarnation) if node.incarnation else ""
    return NodeReport(node.name, node.url, since, status, response.problem)


def _request_problem(response: NodeResponse) -> ClusterProblem:
    kind = ProblemKind.NOT_RESPONDING if response.unresponsive else ProblemKind.REQUEST_REJECTED
    if response.bad_certificate:
        kind = ProblemKind.CERTIFICATE
    problem = ClusterProblem.create(kind, response.node.name, response.problem)
    return msgspec.structs.replace(problem, reason=response.reason)


def find_problems(nodes: Mapping[str, NodeStatus]) -> Iterator[ClusterProblem]:
    """Find problems on the nodes that responded.

    Each node's version and configuration are compared with the most common ones; the first node
    that has a forwarder wins a tie. Missing connections to unresponsive nodes are not reported
    separately.
    """
    for name, status in nodes.items():
        if status.database:
            yield ClusterProblem.create(ProblemKind.DATABASE, name, status.database)
        if status.duplicate_instance:
            yield ClusterProblem.create(ProblemKind.DUPLICATE_NODE, name, status.duplicate_instance)
        if status.strangers:
            yield ClusterProblem.create(ProblemKind.STRANGER, name, status.strangers)
        if unreachable := [
            other
            for other, health in status.peer_health.items()
            if health != "alive" and other in nodes
        ]:
            yield ClusterProblem.create(
                ProblemKind.MISSING_HEARTBEATS, name, ", ".join(sorted(unreachable))
            )
        if status.certificate:
            yield ClusterProblem.create(ProblemKind.CERTIFICATE, name, status.certificate)
        if abs(behind_ms := round(status.clock_behind * 1000)) > MAX_CLOCK_SKEW_MS:
            yield ClusterProblem.create(
                ProblemKind.CLOCK, name, f"{describe_skew(behind_ms)}; check NTP"
            )
        elif status.clock_jump:
            yield ClusterProblem.create(ProblemKind.CLOCK, name, f"{status.clock_jump}; check NTP")
        if status.times_ahead:
            detail = f"message times are {format_age(status.times_ahead)} ahead"
            advice = "if the clock is right, restart the node"
            yield ClusterProblem.create(ProblemKind.CLOCK, name, f"{detail}; {advice}")
        for kind, seconds, threshold in (
            (ProblemKind.SLOW_EVENT_LOOP, status.loop_lag, SLOW_LOOP_S),
            (ProblemKind.SLOW_COMMITS, status.commit_p95, SLOW_COMMIT_S),
            (ProblemKind.SLOW_DELIVERY, status.delivery_p95, SLOW_DELIVERY_S),
        ):
            if seconds is not None and seconds > threshold:
                yield ClusterProblem.create(kind, name, f"{seconds:.1f} s")
    yield from _find_shared_problems(nodes)
    yield from _find_forwarder_problems(nodes)
    yield from _find_mismatches(nodes)
    yield from _find_secret_mismatches(nodes)


def _find_shared_problems(nodes: Mapping[str, NodeStatus]) -> Iterator[ClusterProblem]:
    """Yield the problems that the nodes read from the database, once each."""
    services: dict[str, ServiceHealth] = {}
    for status in nodes.values():
        services |= {
            one.name: one
            for one in status.services
            if one.is_problem and one.kind != ServiceKind.TLS  # see `NodeStatus.certificate`
            if one.kind != ServiceKind.MACHINE  # see `_machine_problem`
        }
    yield from map(ClusterProblem.of_service, services.values())
    for detail in sorted({text for status in nodes.values() for text in status.setting_problems}):
        yield ClusterProblem.create(ProblemKind.SETTING, "settings", detail)
    if changed_at := max((status.secret_changed_at or 0 for status in nodes.values()), default=0):
        yield ClusterProblem.create(ProblemKind.SECRET, "secret", iso_time(changed_at))


def _find_forwarder_problems(nodes: Mapping[str, NodeStatus]) -> Iterator[ClusterProblem]:
    disconnected_nodes = collections.defaultdict[str, list[str]](list)
    for name, status in sorted(nodes.items()):
        for forwarder, is_up in status.forwarders.items():
            if not is_up:
                disconnected_nodes[forwarder].append(name)
    for forwarder, names in disconnected_nodes.items():
        yield ClusterProblem.create(ProblemKind.FORWARDER, forwarder, ", ".join(names))


def _find_mismatches(nodes: Mapping[str, NodeStatus]) -> Iterator[ClusterProblem]:
    if not nodes:
        return
    version = _most_common(status.version for status in nodes.values())
    # Another version may hash the same configuration differently, so it only votes for
    # hashes that this version has too.
    configs = [status.config for status in nodes.values() if status.version == version]
    sections = sorted({section for config in configs for section in config})
    voters = sorted(nodes.values(), key=lambda status: not any(status.forwarders.values()))
    expected = {}
    for key in sections:
        candidates = {config.get(key, "") for config in configs}
        votes = (status.config.get(key, "") for status in voters)
        expected[key] = _most_common(vote for vote in votes if vote in candidates)
    for name, status in nodes.items():
        if status.version != version:
            yield ClusterProblem.create(
                ProblemKind.VERSION, name, f"{status.version}, not {version}"
            )
        elif differing := [key for key in sections if status.config.get(key, "") != expected[key]]:
            yield ClusterProblem.create(ProblemKind.CONFIG, name, ", ".join(differing))


def _find_secret_mismatches(nodes: Mapping[str, NodeStatus]) -> Iterator[ClusterProblem]:
    """Find nodes that started with another secret while they could not reach the others."""
    known = {name: status.secret_fingerprints for name, status in nodes.items()}
    known = {name: fingerprints for name, fingerprints in known.items() if fingerprints}
    for name, fingerprints in known.items():
        others = sorted(other for other in known if not is_compatible(fingerprints, known[other]))
        if 2 * len(others) >= len(known):  # the majority is taken to be right
            yield ClusterProblem.create(ProblemKind.OTHER_SECRET, name, ", ".join(others))


def _most_common(values: Iterable[str]) -> str:
    """Return the most common value; the first one wins a tie."""
    return collections.Counter(values).most_common(1)[0][0]
