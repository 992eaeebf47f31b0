"""`zmqchat status`, `conns`, `kick`, `drain` and `forget`: monitor and operate a cluster."""

import collections
import datetime
import time
from collections.abc import Collection, Iterator, Sequence
from typing import TYPE_CHECKING

import click
import msgspec

from zmqchat import config
from zmqchat.cli.common import (
    ERROR,
    SUCCESS,
    open_database,
    parse_account_name,
    print_table,
    with_config,
    write_json,
)
from zmqchat.cli.counts import format_count
from zmqchat.cli.diagnosis.nodes import (
    explain_unlocated,
    find_targets,
    missing_secret_hint,
    query_nodes,
)
from zmqchat.cli.diagnosis.service_checks import read_health
from zmqchat.cli.terminal import echo
from zmqchat.config.changes import describe_changes
from zmqchat.config.joining import host_node_name
from zmqchat.errors import StartError
from zmqchat.timeouts import scaled

if TYPE_CHECKING:
    from zmqchat.store.db.records import NodeRecord
    from zmqchat.web.api.ops import OpenSession
    from zmqchat.web.monitoring.cluster_status import ClusterStatus, NodeReport

WATCH_INTERVAL_S = 2.0
STOP_TIMEOUT_S = 30.0
_json_option = click.option("--json", "json", is_flag=True, help="Write JSON.")


@click.command()
@with_config
@click.option("--watch", is_flag=True, help="Refresh every 2 s, until Ctrl-C.")
@_json_option
def status(cfg: config.Config, watch: bool, json: bool) -> int:
    """Show the status of every node, problems first.

    Exits with 1 if there are any problems.
    """
    while True:
        cluster = fetch_status(cfg)
        if watch and not json:
            click.clear()
        if json:
            write_json(cluster)
        else:
            _print_status(cluster)
        if not watch:
            return ERROR if cluster.problems else SUCCESS
        time.sleep(WATCH_INTERVAL_S)


def fetch_status(cfg: config.Config) -> ClusterStatus:
    """Query the status of all nodes."""
    from zmqchat.web.monitoring.causes import with_causes
    from zmqchat.web.monitoring.cluster_status import with_entries

    return with_entries(cfg, with_causes(_collect_status(cfg)))


def _collect_status(cfg: config.Config) -> ClusterStatus:
    import asyncio

    from zmqchat.cli.diagnosis.addresses import explain_addresses
    from zmqchat.web.monitoring.cluster_status import ClusterProblem, ProblemKind, collect_status
    from zmqchat.web.monitoring.node_client import RequestFailure

    nodes, auth_header, problem = targets = find_targets(cfg)
    has_hold, repeat_since_ms = (False, None) if problem else _read_restore_hold(cfg)
    cluster = asyncio.run(
        collect_status(
            cfg,
            nodes,
            auth_header,
            restore_hold=has_hold,
            repeat_since_ms=repeat_since_ms,
            read_services=lambda: [] if problem else read_health(cfg),
        )
    )
    if not (problem or nodes or cfg.nodes):
        idle = ClusterProblem(
            ProblemKind.NOT_RESPONDING, host_node_name(), "not running", "no node is running"
        )
        return msgspec.structs.replace(cluster, problems=[idle, *cluster.problems])
    if not problem:
        return explain_addresses(cfg, targets, cluster)
    cluster = explain_unlocated(cfg, cluster)
    if any(one.reason == RequestFailure.UNAUTHENTICATED for one in cluster.problems):
        problem += missing_secret_hint()
    database_problem = ClusterProblem(ProblemKind.DATABASE, "status", problem, problem)
    return msgspec.structs.replace(cluster, problems=[database_problem, *cluster.problems])


def _read_restore_hold(cfg: config.Config) -> tuple[bool, int | None]:
    """Return whether a restore is unconfirmed, and from which time erasures must be repeated."""
    from zmqchat.store.jobs import restore_hold

    try:
        with open_database(cfg) as transactions:
            database = transactions.database
            return restore_hold.is_held(database), restore_hold.find_repeat_since(database)
    except StartError:  # the database has just failed; the nodes will report that
        return False, None


def _print_status(cluster: ClusterStatus) -> None:
    from zmqchat.web.monitoring.cluster_status import ProblemKind
    from zmqchat.web.monitoring.problem_entries import with_link

    for problem in cluster.problems:
        if not problem.cause:
            echo(f"! {problem.text}", colour="red")
            if effects := [one.text for one in cluster.problems if one.cause == problem.text]:
                echo(f"  {summarize_effects(effects)}")
            echo(f"  for customers: {problem.impact}")
            echo(f"  -> {with_link(problem.advice, problem.link)}")
    if not cluster.problems:
        echo(f"{cluster.cluster}: no problems", colour="green")
    for note in _list_notes(cluster):
        echo(f"note: {note}")
    unresponsive = {
        problem.subject
        for problem in cluster.problems
        if problem.kind == ProblemKind.NOT_RESPONDING
    }
    print_table(
        (
            "node",
            "state",
            "version",
            "up for",
            "customers",
            "agents",
            "memory",
            "CPU",
            "loop lag",
            "commit time",
            "peers",
        ),
        [_status_row(report, unresponsive) for report in cluster.nodes],
    )
    forwarders = {
        name: [
            node.name for node in cluster.nodes if node.status and node.status.forwarders.get(name)
        ]
        for report in cluster.nodes
        if report.status
        for name in report.status.forwarders
    }
    echo(f"database: {cluster.database}")
    if forwarders:
        print_table(
            ("forwarder", "connected to"),
            [(name, ", ".join(nodes) or "no node") for name, nodes in forwarders.items()],
        )


def summarize_effects(texts: Sequence[str]) -> str:
    more = f" (and {len(texts) - 1} more; --json lists them)" if texts[1:] else ""
    return f"also: {texts[0]}{more}"


def _list_notes(cluster: ClusterStatus) -> Iterator[str]:
    yield from cluster.notes
    nodes_by_change = collections.defaultdict[tuple[str, bool], list[str]](list)
    for report in cluster.nodes:
        if node := report.status:
            change = describe_changes(node.changed_sections, is_invalid=node.is_file_invalid)
            nodes_by_change[change, node.is_file_invalid].append(report.name)
    for (change, is_invalid), names in nodes_by_change.items():
        advice = "run zmqchat config check there" if is_invalid else "restart to apply it"
        if change:
            yield f"the configuration file of {', '.join(names)} {change}; {advice}"


def _status_row(report: NodeReport, unresponsive: Collection[str]) -> Sequence[str]:
    from zmqchat.web.monitoring.health_report import format_age

    node = report.status
    if node is None:  # it may be dead, so it has no uptime
        return (report.name, "SILENT" if report.name in unresponsive else "?", *[""] * 9)
    uptime = "?"
    if report.since:
        started_at = datetime.datetime.fromisoformat(report.since).timestamp()
        uptime = format_age(time.time() - started_at)
    memory = "?" if node.memory_bytes is None else f"{node.memory_bytes / 2**20:.0f} MiB"
    peer_states = list(node.peer_health.values())  # each peer's health, as this node sees it
    return (
        report.name,
        node.state,
        node.version,
        uptime,
        str(node.customers),
        str(node.agents),
        memory,
        f"{100 * node.cpu:.0f}%",
        _format_latency(node.loop_lag),
        _format_latency(node.commit_p95),
        f"{peer_states.count('alive')}/{len(peer_states)}",
    )


def _format_latency(seconds: float | None) -> str:
    if seconds is None:
        return "-"
    return f"{seconds:.1f} s" if seconds >= 1 else f"{1000 * seconds:.0f} ms"


@click.command()
@with_config
@click.option(
    "--user",
    metavar="NAME",
    help="Only sessions of this user.",
    callback=lambda c, p, name: name and parse_account_name(c, p, name),
)
@_json_option
def conns(cfg: config.Config, user: str | None, json: bool) -> int:
    """List the sessions on all nodes.

    Exits with 1 if a node does not respond.
    """
    from zmqchat.web.api.ops import SESSIONS_PATH, OpenSession

    responses = query_nodes(cfg, SESSIONS_PATH)
    sessions: list[OpenSession] = []
    for response in responses:
        if response.problem:
            echo(f"{response.node.name}: {response.problem}", err=True)
        else:
            sessions += msgspec.convert(response.data, list[OpenSession])
    sessions = [session for session in sessions if user in (None, session.user)]
    sessions.sort(key=lambda session: (-session.waiting_bytes, session.since))
    if json:
        write_json(sessions)
    else:
        rows = [(s.user, s.role, s.node, s.since, f"{s.waiting_bytes:,}") for s in sessions]
        print_table(("user", "role", "node", "since", "unsent bytes"), rows)
    return ERROR if any(response.problem for response in responses) else SUCCESS


@click.command()
@with_config
@click.argument("user", callback=parse_account_name)
def kick(cfg: config.Config, user: str) -> int:
    """Close all of USER's sessions.

    The user can reconnect. Exits with 1 if there were no sessions, or a node does not respond.
    """
    from zmqchat.web.api.ops import SESSIONS_PATH, Kick, merge_kick_results

    responses = query_nodes(cfg, SESSIONS_PATH, Kick(user))
    result = merge_kick_results(responses)
    echo(f"closed {format_count(result.sessions, 'session')} for {user}")
    for response in responses:
        if response.problem:
            text = f"{response.node.name}: {response.problem}; sessions there may still be open"
            echo(text, err=True)
    return ERROR if result.unresponsive_nodes or not result.sessions else SUCCESS


@click.command()
@with_config
@click.argument("node")
def drain(cfg: config.Config, node: str) -> int:
    """Move NODE's clients to other nodes and stop it.

    Sending SIGTERM to the node has the same effect. Under zmqchat up, the node is then restarted.
    """
    from zmqchat.web.api.ops import DRAIN_PATH

    (response,) = query_nodes(cfg, DRAIN_PATH, {}, names=[node])
    if response.timed_out:
        raise StartError(
            f"{node}: {response.problem}; it may have received the request, and would then stop"
            " as soon as it responds again"
        )
    if response.problem:
        raise StartError(f"{node}: {response.problem}")
    deadline = time.monotonic() + STOP_TIMEOUT_S
    while time.monotonic() < deadline:
        if not _is_running(cfg, response.node):
            echo(f"{node} has drained and is stopping")
            return SUCCESS
        time.sleep(0.2)
    raise StartError(f"{node} is still running after {STOP_TIMEOUT_S:g} s")


def _is_running(cfg: config.Config, node: NodeRecord) -> bool:
    import asyncio

    from zmqchat.web.monitoring.node_client import request_all

    live_nodes, auth_header, problem = find_targets(cfg)
    if problem:
        (response,) = asyncio.run(request_all([node], "/livez", auth_header, tls=cfg.tls))
        return not response.unresponsive
    return (node.number, node.incarnation) in {
        (other.number, other.incarnation) for other in live_nodes
    }


@click.command()
@with_config
@click.argument("node")
def forget(cfg: config.Config, node: str) -> None:
    """Remove NODE from the cluster after it has crashed.

    The other nodes also do this by themselves, after a while, except for a machine of
    zmqchat server join. NODE can join again at any time.
    """
    import asyncio

    from zmqchat.store.db import machines, nodes
    from zmqchat.web.monitoring.cluster_status import PATH
    from zmqchat.web.monitoring.node_client import request_all

    with open_database(cfg) as transactions:
        records = {one.name: one for one in nodes.list_registered(transactions.database)}
        record = records.get(node)
        if record is None and node not in machines.list_expected(transactions.database):
            raise StartError(f"unknown node {node!r}; zmqchat status lists the nodes")
        if record is not None and record.http:
            header = find_targets(cfg).auth_header
            request = request_all([record], PATH, header, timeout_s=scaled(2.0), tls=cfg.tls)
            if not asyncio.run(request)[0].problem:
                raise StartError(f"{node} is running; stop it, or run zmqchat server remove there")
            nodes.mark_stopped(transactions, record.number, record.incarnation)
        machines.forget(transactions, node)
    is_listed = any(one.name == node for one in cfg.nodes)
    echo(f"forgot {node}" + ("; also remove it from the key nodes" if is_listed else ""))


ops_commands = (status, conns, kick, drain, forget)
