"""Formats the figures. In the manual, each table is the paragraph after its marker."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Mapping, Sequence

from tests.support.processes import ROOT
from tests.tools.bench.cluster.comparison import STORM_TITLES, sizing_table
from tests.tools.bench.cluster.scenarios import SPARSE_PER_S, Plan
from tests.tools.bench.report import Summary
from tests.tools.faults.promises import PROMISES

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


def _cost(title: str, scenario: str) -> Sequence[str]:
    time = f"{{{scenario}.cpu_ms_each with range}} ms of CPU time"
    return title, f"{time}, and {{{scenario}.statements_each}} statements"


_PLAN = Plan()
_SIZES = ("one_node", "teams_small", "teams_large")
_DATABASES = ("sqlite", "mariadb")
_MOVED = ("backups_few_moved", "backups_many_moved")
_MESHES = ("direct", "forwarder")
FAILOVERS = ("kill", "fallback", "freeze", "restart")
_FAILOVER_FIGURES = (
    "delivery_p95_s",
    "held",
    "new_chats_percent",
    "reassigned",
    "caught_up_s",
    "failed_checks",
    "net_cpu_s",
)
_SURGE_FIGURES = ("new_chats_percent", "awaited_answer_s", "widgets_online_percent")

TABLES: dict[str, Rows] = {
    "speed": (
        ("Messages per CPU second", "Burst", "Steady", "Median latency when steady"),
        _speed("zmqchat", ""),
        _speed("zmqchat, compiled", "compiled_"),
        _speed("Node.js", "socketio_search_"),
        _speed("Node.js, tuned", "socketio_spaced_"),
    ),
    "teams": (
        ("Installation", "One node, SQLite", "Four nodes, MariaDB", "The same, larger"),
        ("agents", f"{_PLAN.sqlite_agents} in one queue", "50 in teams", "500 in teams"),
        ("conversations per hour", *[f"{_PLAN.rate * 3600:,.0f}"] * len(_SIZES)),
        _row("conversations per run", _SIZES, "count"),
        _row("nodes' CPU time per conversation", _SIZES, "cpu_ms_each with range", "ms"),
        (
            "database's CPU time per conversation",
            "included",
            "{teams_small.database_cpu_ms_each} ms",
            "{teams_large.database_cpu_ms_each} ms",
        ),
        _row("statements per conversation", _SIZES, "statements_each"),
        _row("from agent to customer, median", _SIZES, "answer_p50_ms", "ms"),
        _row("memory per node", _SIZES, "mb_per_node", "MB"),
    ),
    "costs": (
        ("Further load", "Cost for the nodes"),
        _cost("answering an e-mail with *Send and done* and opening the next, on SQLite", "next"),
        _cost(
            f"a message among {_PLAN.chats} agents on four nodes, with typing and read marks, "
            f"at {SPARSE_PER_S} per second",
            "sparse",
        ),
        _cost(f"the same at {_PLAN.messages_per_s} per second", "messages"),
        _cost("a page view of a signed-in customer, on two nodes; {views.count} per run", "views"),
        ("an idle connection", "{connects.kib_per_connection} KiB"),
        (
            "two idle nodes with SQLite",
            "{idle.cpu_percent}% of a core, and {idle.mb_per_node} MB each",
        ),
        (
            "a burst on these, with a webhook for every message",
            "{webhook.messages_per_cpu_s} messages per CPU second",
        ),
    ),
    "failovers": (
        (
            "Failover",
            "Killed node",
            "The same, desks reload",
            "Frozen node",
            "Planned restart",
        ),
        *(_row(STORM_TITLES[name], FAILOVERS, name) for name in _FAILOVER_FIGURES),
    ),
    "surge": (
        ("Surge", "Result"),
        ("page views per second", "{surge.views_per_s}"),
        *(_row(STORM_TITLES[name], ["surge"], name) for name in _SURGE_FIGURES),
    ),
    "desk": (
        ("Step", "Sequential round trips", "Time"),
        ("open an e-mail", "{desk.open_trips}", "{desk.open_ms} ms"),
        ("from *Send and done* to the next e-mail", "{desk.next_trips}", "{desk.next_ms} ms"),
        ("until a returning agent sees the queue", "{desk.start_trips}", "{desk.start_ms} ms"),
    ),
    "searches": (
        ("Query", "SQLite", "MariaDB"),
        _row("median", _DATABASES, "median_ms", "ms"),
        _row("slowest", _DATABASES, "slowest_ms", "ms"),
    ),
    "large jobs": (
        ("Job", "Speed", "Chat's p99 alone", "Meanwhile"),
        (
            "an e-mail of 25 MB",
            "up to {large_mail.slowest_s} s",
            "{chat_alone.p99_ms} ms",
            "{chat_during_large_mail.p99_ms with range} ms",
        ),
        (
            "an import of 50,000 messages",
            "{import_50000.seconds} s",
            "{chat_before_import_50000.p99_ms} ms",
            "{chat_during_import_50000.p99_ms with range} ms",
        ),
        (
            "moving files to a bucket",
            "{moving.moved_mb_per_s} MB/s",
            "{moving.quiet_p99_ms} ms",
            "{moving.moving_p99_ms with range} ms",
        ),
        (
            "yearly reports, four at a time",
            "",
            "{desk.chat_alone} ms",
            "{desk.chat_beside with range} ms",
        ),
    ),
    "mail": (
        ("E-mail", "Result"),
        ("from the sender's SMTP connection to the desk", "{mail_to_desk.p50_ms} ms"),
        ("additional memory of the node, for 25 MB", "{large_mail.node_added_mb} MB"),
        ("memory of its parser process", "{large_mail.parser_peak_mb} MB"),
    ),
    "backups": (
        ("The second night", "10 MB in a bucket", "100 MB in a bucket", "100 MB in the database"),
        (*_row("CPU time", _MOVED, "later_backup_cpu_s", "s"), "{backups.last_backup_cpu_s} s"),
        (
            *_row("peak memory", _MOVED, "later_backup_memory_mb", "MB"),
            "{backups.last_backup_memory_mb} MB",
        ),
        (*_row("upload", _MOVED, "later_upload_mb", "MB"), "{backups.nightly_upload_mb} MB"),
    ),
    "presence": (
        ("Event", "Direct mesh", "Forwarders"),
        _row("a node is killed: its users are no longer online", _MESHES, "killed_s", "s"),
        _row("they are offline", _MESHES, "offline_s", "s"),
        _row("a node is frozen: its users are no longer online", _MESHES, "frozen_s", "s"),
    ),
    "lost frames": (
        ("Lost", "Seconds", "Limit"),
        *((what, f"{{{what}.seconds with range}}", f"{most:g}") for what, _, most in PROMISES),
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
        "sizing": "\n".join(sizing_table(result, _PLAN)),
    }


def format_some(result: Summary, commit: str, machine: Mapping[str, object]) -> dict[str, str]:
    """Return the tables that have all their figures. The manual's others keep their commit."""
    paragraphs = {}
    for name, rows in TABLES.items():
        with contextlib.suppress(KeyError):
            paragraphs[name] = format_table(rows, result)
    if not paragraphs:
        return {}
    headings = ", ".join(f"*{TABLES[name][0][0]}*" for name in paragraphs)
    (earlier,) = (one for one in MARKED.finditer(PAGES[0].read_text()) if one[2] == "machine")
    lines = earlier[0].removeprefix(earlier[1]).splitlines()
    lines = [line for line in lines if not line.startswith(f"{headings}:")]
    lines.append(f"{headings}: commit {_describe(commit, machine)}.")
    paragraphs["machine"] = "\n".join(lines)
    if "teams" in paragraphs:
        paragraphs["sizing"] = "\n".join(sizing_table(result, _PLAN))
    return paragraphs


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
        return f"{marker}{paragraphs[name]}\n" if name in paragraphs else match[0]

    return MARKED.sub(replace, page)


def _round(value: float) -> str:
    """More than two digits would be noise."""
    rounded = float(f"{value:.2g}")
    return f"{rounded:,g}"
