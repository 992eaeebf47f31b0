"""The table that compares the builds, and the sizing that follows from it."""

import contextlib
import math
import statistics
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from tests.tools.bench.builds import CHECKOUT, Build
from tests.tools.bench.cluster.scenarios import SPARSE_PER_S, Plan
from tests.tools.bench.cluster.storms.figures import HELD_S, NEW_CHAT_S
from tests.tools.bench.cluster.storms.run import FAILOVERS
from tests.tools.bench.report import Run, Summary

Formula = Callable[[Run, Build], float]  # raises `KeyError` if a scenario has not run

PACES = (6, 12, 30)  # conversations per agent and hour
_RECONNECT_TITLES = {
    "disconnected_desks": "desks that lost their connection",
    "moves": "sockets that pages lost or left",
    "last_move_s": "seconds from the last fault until the last of them",
    "replayed_desks": "desks whose gap was replayed",
    "reloaded_desks": "desks that reloaded their lists",
    "desk_requests": "desks' requests",
    "net_desk_requests": "desks' requests, less the calm load",
    "net_statements": "statements, less the calm load",
    "net_cpu_s": "CPU seconds of nodes and database, less the calm load",
    "gap_p50_s": "seconds from a desk's loss of its node to its finished replay or reload, median",
    "gap_max_s": "the same, longest",
}
STORM_TITLES = {
    **_RECONNECT_TITLES,
    "held": f"messages between connected people that arrive over {HELD_S} s after their ACK",
    "delivery_p95_s": "seconds from *Send* to the other screen, p95, the reconnect included",
    "failed_checks": "failed readiness checks of the remaining nodes",
    "reassigned": "reassignments",
    "nobody_here": "customers who are told that nobody is here",
    "new_chats_percent": f"new chats within {NEW_CHAT_S} s, %",
    "awaited_answer_s": "seconds until an awaited answer reaches a closed widget, at most",
    "widgets_online_percent": "closed widgets that got online, %",
    "unfinished": "messages, connections and desks that still wait at the time limit",
    "node_cores": "cores used by the nodes",
    "generator_cores": "cores used by the simulation",
    "generator_lag_s": "seconds that the simulation fell behind, at most",
}


class Row(NamedTuple):
    """A figure, and the median latency that goes with it."""

    title: str
    value: Formula
    latency: Formula


def _figure(scenario: str, name: str = "cpu_ms_each") -> Formula:
    return lambda run, build: run[build.label(scenario)][name]


def _ratio(ours: Formula, theirs: Formula, their_build: Build | None = None) -> Formula:
    def divide(run: Run, build: Build) -> float:
        divisor = theirs(run, their_build or build)
        return ours(run, build) / divisor if divisor > 0 else math.nan

    return divide


def _rows(plan: Plan) -> list[Row]:
    def row(title: str, scenario: str, latency: str, value: Formula | None = None) -> Row:
        return Row(title, value or _figure(scenario), _figure(scenario, f"{latency}p50_ms"))

    def costs(title: str, scenario: str, latency: str) -> Iterator[Row]:
        yield row(title, scenario, latency)
        yield row("its statements", scenario, latency, _figure(scenario, "statements_each"))
        yield row("its desk requests", scenario, latency, _figure(scenario, "desk_requests_each"))

    def desk_requests(run: Run, build: Build) -> float:
        return _figure("shared_many", "untouched_requests_each")(run, build) / plan.untouched

    def desk_cpu(run: Run, build: Build) -> float:
        added = _figure("shared_many")(run, build) - _figure("shared_few")(run, build)
        return added / plan.untouched

    small, large = 2 * plan.team_size, plan.teams * plan.team_size
    growth = _ratio(_figure("teams_large"), _figure("teams_small"))
    statements = _figure("notes", "statements_each")
    steady = _figure("steady", "messages_per_cpu_s")
    to_search = _ratio(steady, steady, Build("socketio_search"))
    to_spaced = _ratio(steady, steady, Build("socketio_spaced"))
    burst = _figure("windowed", "messages_per_cpu_s")
    cluster = f"{plan.nodes} nodes with MariaDB"
    database = _figure("several_nodes", "database_cpu_ms_each")
    message = f"CPU ms per message, {plan.nodes} nodes with teams"
    return [
        *costs("CPU ms per conversation, one node with SQLite", "one_node", "answer_"),
        *costs(f"CPU ms per conversation, {cluster}", "several_nodes", "answer_"),
        row("its CPU ms in the database", "several_nodes", "answer_", database),
        *costs("CPU ms from *Send and done* to the next mail", "next", "next_"),
        row("an untouched desk's requests per conversation", "shared_many", "row_", desk_requests),
        row("CPU ms per open desk and conversation, one queue", "shared_many", "row_", desk_cpu),
        *costs(f"CPU ms per conversation, {small} agents in teams", "teams_small", "row_"),
        *costs(f"CPU ms per conversation, {large} agents in teams", "teams_large", "row_"),
        row(
            f"CPU time per conversation, {large} agents against {small}",
            "teams_large",
            "row_",
            growth,
        ),
        row(f"statements per note, {plan.nodes} nodes", "notes", "note_", statements),
        *costs(f"{message}, {plan.messages_per_s} per second", "messages", "answer_"),
        *costs(f"{message}, {SPARSE_PER_S} per second", "sparse", "answer_"),
        row("steady messages per CPU second", "steady", "", steady),
        row("the same, against Node.js with search", "steady", "", to_search),
        row("the same, against tuned Node.js with spaced commits", "steady", "", to_spaced),
        row("messages per CPU second in a burst", "windowed", "", burst),
        row(
            "messages per second in a burst", "windowed", "", _figure("windowed", "messages_per_s")
        ),
        row("CPU ms per page view of a signed-in customer", "views", "online_"),
    ]


def table(runs: Sequence[Run], plan: Plan, other: Build) -> Iterator[str]:
    """Markdown, with the median and the range of the runs."""
    rows = [row for row in _rows(plan) if _evaluate(row.value, runs, CHECKOUT)]
    if rows:
        yield f"| | {other.name} | This checkout | Ratio | Median latency, ms |"
        yield "|---|---|---|---|---|"
    for row in rows:
        ours = _evaluate(row.value, runs, CHECKOUT)
        theirs = _evaluate(row.value, runs, other)
        ratios = _evaluate(_ratio(row.value, row.value, other), runs, CHECKOUT)
        latencies = (_median(_evaluate(row.latency, runs, one)) for one in (other, CHECKOUT))
        cells = (row.title, *map(_spread, (theirs, ours, ratios)), " → ".join(latencies))
        yield f"| {' | '.join(cells)} |"


def conditions(result: Summary, plan: Plan) -> Iterator[str]:
    """Costs depend on the rate, since close events share commits and reads."""
    pace = f"{plan.conversations_per_turn} conversations per run, at {plan.rate:.2f} per second"
    by_scenario = {
        "one_node": f"SQLite: {pace}, for {plan.sqlite_agents} agents in one queue.",
        "several_nodes": f"MariaDB: {pace}, for two teams of {plan.team_size} agents.",
        "teams_large": f"Teams of {plan.team_size} agents: {pace}.",
        "next": f"*Send and done*: {plan.mails} mails per run, for one agent on SQLite, "
        "with each answer's draft and delivery.",
    }
    yield f"Runs: {plan.runs}. With desks, CPU time is that of all nodes, less their idle cost."
    yield from (text for scenario, text in by_scenario.items() if scenario in result)


def storm_tables(runs: Sequence[Run], other: Build) -> Iterator[str]:
    for storm in (name for name in (*FAILOVERS, "surge") if name in runs[0]):
        yield f"| {storm} | {other.name} | This checkout | Ratio |"
        yield "|---|---|---|---|"
        for name, title in STORM_TITLES.items():
            if name in (_RECONNECT_TITLES if storm == "surge" else ["awaited_answer_s"]):
                continue
            value = _figure(storm, name)
            theirs, ours = (_evaluate(value, runs, build) for build in (other, CHECKOUT))
            ratios = _evaluate(_ratio(value, value, other), runs, CHECKOUT) if all(theirs) else []
            yield f"| {title} | {' | '.join(map(_spread, (theirs, ours, ratios)))} |"
        yield ""


def sizing(result: Summary, plan: Plan) -> Iterator[str]:
    if "teams_large" not in result:
        return
    yield f"Extrapolated from {plan.rate * 3600:.0f} conversations per hour on {plan.nodes} nodes."
    yield "It includes no page views and no reserve."
    yield ""
    yield from sizing_table(result, plan)


def sizing_table(result: Summary, plan: Plan) -> Iterator[str]:
    """Extrapolate the cost per conversation to other rates, and add the idle cost."""
    yield "| Agents | Conversations per agent and hour | Cores of all nodes | Of the database |"
    yield "|---|---|---|---|"
    for scenario, teams in (("teams_small", 2), ("teams_large", plan.teams)):
        agents = teams * plan.team_size
        figures = {name: spread.median for name, spread in result[scenario].items()}
        for pace in PACES:
            per_ms = agents * pace / 3_600_000
            nodes = figures["idle_cores"] + per_ms * figures["cpu_ms_each"]
            database = figures["idle_database_cores"] + per_ms * figures["database_cpu_ms_each"]
            yield f"| {agents} | {pace} | {nodes:.2f} | {database:.2f} |"


def _evaluate(formula: Formula, runs: Sequence[Run], build: Build) -> list[float]:
    with contextlib.suppress(KeyError):
        return [formula(run, build) for run in runs]
    return []


def _spread(values: Sequence[float]) -> str:
    if any(math.isnan(value) or value < 0 for value in values):
        return "too noisy"
    if len(values) < 2:
        return _median(values)
    return f"{_median(values)} ({_format(min(values))} to {_format(max(values))})"


def _median(values: Sequence[float]) -> str:
    return _format(statistics.median(values)) if values else "-"


def _format(value: float) -> str:
    return f"{value:,.0f}" if value >= 20 or isinstance(value, int) else f"{value:.2f}"
