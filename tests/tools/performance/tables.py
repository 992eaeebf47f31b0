"""Formats the figures. In the manual, each table is the paragraph after its marker."""

import re
from collections.abc import Mapping, Sequence

from tests.support.processes import ROOT
from tests.tools.bench.cluster.ageing.run import OLD, RESTARTED, YOUNG
from tests.tools.bench.cluster.comparison import STORM_TITLES, sizing_table
from tests.tools.bench.cluster.scenarios import DISTANCES_MS, Plan
from tests.tools.bench.cluster.storms.run import StormPlan
from tests.tools.bench.report import Summary

PAGES = (ROOT / "docs/operators/performance.md", ROOT / "docs/operators/deploy.md")
MARKED = re.compile(r"(<!-- scripts/performance: (.+) -->\n\n)(?:.+\n)+")
_FIGURE = re.compile(r"\{([^.{}]+)\.(\w+)( with range)?\}")  # of a scenario

Rows = Sequence[Sequence[str]]  # the first has the headings


def _speed(title: str, prefix: str) -> Sequence[str]:
    burst = f"{{{prefix}windowed.messages_per_cpu_s with range}}"
    steady = f"{{{prefix}steady.messages_per_cpu_s with range}}"
    return title, burst, steady, f"{{{prefix}steady.p50_ms}} ms"


def _row(title: str, scenarios: Sequence[str], figure: str, unit: str = "") -> Sequence[str]:
    return title, *(f"{{{scenario}.{figure}}} {unit}".rstrip() for scenario in scenarios)


# The simulated people need as much CPU time as the servers. With the benchmark's usual load, two
# slow cores are saturated, and the figures then describe the simulation.
PLAN = Plan(rate=0.5, storms=StormPlan(desks=50, widgets=200, net_costs=False))
_ON_SQLITE = ("one_node", "one_queue", "teams_sqlite")
_ON_MARIADB = ("teams_mariadb", "teams_small", "teams_large")
_SIZES = (*_ON_SQLITE, *_ON_MARIADB)
_MESHES = ("direct", "forwarder")
_AGE, _AGES = PLAN.ageing.age, (YOUNG, OLD, RESTARTED)
_GAP = "an inbox's gap from disconnect to replay"
FAILOVERS = ("kill", "restart", "freeze")

TABLES: dict[str, Rows] = {
    "speed": (
        ("Messages per CPU second", "Burst", "Steady", "Socket to socket when steady, median"),
        _speed("zmqchat", ""),
        _speed("Node.js", "socketio_search_"),
        _speed("Node.js, tuned", "socketio_spaced_"),
    ),
    "teams": (
        (
            "Installation",
            f"{PLAN.sqlite_agents} agents, one node, SQLite",
            "50 agents",
            "In teams",
            "With MariaDB",
            "On four nodes",
            "500 agents",
        ),
        _row("from the agent's socket to the customer's, median", _SIZES, "answer_p50_ms", "ms"),
        _row("nodes' CPU time per conversation", _SIZES, "cpu_ms_each with range", "ms"),
        _row("the same per node, on average", _SIZES, "cpu_ms_each_per_node", "ms"),
        (
            "database's CPU time per conversation",
            *("included" for _ in _ON_SQLITE),
            *(f"{{{size}.database_cpu_ms_each}} ms" for size in _ON_MARIADB),
        ),
        _row("both together", _SIZES, "total_cpu_ms_each", "ms"),
        _row("cores that the nodes also use when idle", _SIZES, "idle_cores"),
        _row("memory of the largest node", _SIZES, "mb_per_node", "MB"),
    ),
    "costs": (
        ("Further load", "Cost"),
        (
            f"a message with typing and read marks, at {PLAN.messages_per_s} per second",
            "{messages.cpu_ms_each} ms of CPU time, on four nodes together",
        ),
        (
            "a page view of a signed-in customer",
            "{views.cpu_ms_each} ms of CPU time, on two nodes together",
        ),
        ("an idle connection", "{connects.kib_per_connection} KiB of memory"),
        *(
            (
                f"a round trip of {ms} ms to MariaDB",
                f"{{distance_{ms}.answer_p50_ms}} ms from socket to socket, "
                "instead of {distance_0.answer_p50_ms} ms",
            )
            for ms in DISTANCES_MS[1:]
        ),
    ),
    "failovers": (
        ("The node is", "Killed", "Restarted", "Frozen"),
        _row("from *Send* to the other screen, p95", FAILOVERS, "delivery_p95_s with range", "s"),
        _row(f"{_GAP}, median", FAILOVERS, "gap_p50_s with range", "s"),
        _row("the same, longest", FAILOVERS, "gap_max_s with range", "s"),
        _row(STORM_TITLES["new_chats_percent"], FAILOVERS, "new_chats_percent"),
        _row("chats that were reassigned", FAILOVERS, "reassigned with range"),
    ),
    "uptime": (
        ("", f"At {_AGE // 10:,}", f"At {_AGE:,}", "After a restart"),
        _row("memory of the larger node", _AGES, "mb_per_node", "MB"),
        _row("idle statements per second", _AGES, "idle_statements_per_s"),
        _row("statements per conversation", _AGES, "statements_each"),
        _row("events for an idle desk", _AGES, "idle_events"),
    ),
    "large files": (
        ("Job", "Memory"),
        *(
            (title, f"{{memory_rise.{figure}_mib with range}} MiB more")
            for title, figure in (
                ("send an answer with 25 MiB", "one_answer"),
                ("send three at once", "three_answers"),
                ("serve a transcript with 16 MiB of photos", "transcript"),
                ("show one line of HTML beside a PDF of 25 MiB", "original"),
                ("start the parser, and receive an e-mail with 25 MiB by IMAP", "fetched_mail"),
                ("the same, posted", "posted_mail"),
            )
        ),
        (
            "three answers, a received e-mail, transcripts and a chat together",
            "{memory_together.peak_mib with range} MiB in all, from {memory_together.before_mib}",
        ),
        ("the node, five seconds later", "{memory_together.after_without_parser_mib} MiB"),
    ),
    "searches": (
        ("Search", "Time"),
        ("median", "{sqlite.median_ms} ms"),
        ("slowest", "{sqlite.slowest_ms} ms"),
    ),
    "presence": (
        ("Event", "Direct mesh", "Forwarders"),
        _row("a node is killed: its users are no longer online", _MESHES, "killed_s", "s"),
        _row("they are offline", _MESHES, "offline_s", "s"),
        _row("a node is frozen: its users are no longer online", _MESHES, "frozen_s", "s"),
    ),
    "faults": (
        ("Faults per run", "Messages per run", "Lost, duplicated or reordered"),
        ("{faults.count}", "{faults.messages}", "{faults.wrong with range}"),
    ),
}


def format_all(result: Summary, commit: str, machine: Mapping[str, object]) -> dict[str, str]:
    """Return the paragraphs by the names in their markers."""
    return {
        "machine": f"Commit {_describe(commit, machine)}.",
        **{name: format_table(rows, result) for name, rows in TABLES.items()},
        "sizing": "\n".join(sizing_table(result, PLAN)),
    }


def _describe(commit: str, machine: Mapping[str, object]) -> str:
    hardware = f"{machine['cores']} cores ({machine['cpu']})"
    return f"{commit}, with Python {machine['python']}, on {hardware}"


def format_table(rows: Rows, result: Summary) -> str:
    def fill_in(match: re.Match[str]) -> str:
        scenario, figure, with_range = match.groups()
        median, least, most = map(_round, result[scenario][figure])
        return f"{median} ({least} to {most})" if with_range and least != most else median

    lines = [f"| {' | '.join(row)} |" for row in rows]
    lines.insert(1, "|---" * len(rows[0]) + "|")
    return _FIGURE.sub(fill_in, "\n".join(lines))


def replace_marked(page: str, paragraphs: Mapping[str, str]) -> str:
    def replace(match: re.Match[str]) -> str:
        marker, name = match.groups()
        return f"{marker}{paragraphs[name]}\n"

    return MARKED.sub(replace, page)


def _round(value: float) -> str:
    """More than two digits would be noise."""
    rounded = float(f"{value:.2g}")
    return f"{rounded:,g}"
