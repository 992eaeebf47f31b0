"""The arithmetic of scripts/bench-cluster, and a tiny run."""

import asyncio
import itertools
import json
import subprocess
import sys
from collections import defaultdict
from types import SimpleNamespace

import pytest

from tests.support import databases, mail_servers
from tests.support.balancers import require_program
from tests.support.processes import PATIENCE_S, ROOT
from tests.tools.bench import report
from tests.tools.bench.builds import Build
from tests.tools.bench.cluster import comparison, simulated_desks
from tests.tools.bench.cluster.ageing.run import OLD, QUICK_AGEING, RESTARTED, YOUNG, Ageing
from tests.tools.bench.cluster.ageing.table import ageing_table
from tests.tools.bench.cluster.page_views import find_chromium
from tests.tools.bench.cluster.scenarios import Plan
from tests.tools.bench.cluster.storms.figures import subtract_calm, summarize
from tests.tools.bench.cluster.turns import COSTS, Load, net_costs, take_turns


def test_the_idle_cost_is_subtracted_but_an_untouched_desks_polls_count():
    names = ("cpu_ms", "database_cpu_ms", "generator_cpu_ms", "statements")
    names += ("desk_requests", "desk_bytes", "untouched_requests")
    idle = dict.fromkeys(names, 200) | {"seconds": 20}
    used = dict.fromkeys(names, 500) | {"seconds": 10}
    costs = net_costs(used, idle, units=4, nodes=2)
    assert (costs["total_cpu_ms_each"], costs["cpu_ms_each_per_node"]) == (200, 50)
    assert (costs["cpu_ms_each"], costs["idle_cores"]) == (100, 0.01)
    assert costs["untouched_requests_each"] == 125


class LoggedLoad(Load):
    """Logs when its turns begin and end."""

    def __init__(self, log):
        self.log, self.ticks = log, itertools.count()
        super().__init__(
            SimpleNamespace(
                shape=SimpleNamespace(nodes=1), read_counters=self.read_counters, read_peaks=dict
            )
        )

    async def read_counters(self):
        names = ("seconds", "generator_cpu_ms", "untouched_requests", "desk_failures")
        return dict.fromkeys((*COSTS, *names, "desk_connects"), next(self.ticks))

    async def run(self):
        self.log.append("begin")
        for _ in range(10):
            await asyncio.sleep(0)
        self.log.append("end")
        return 1

    async def finish(self):
        pass


@pytest.mark.parametrize(
    ("together", "run"), [(False, "begin end begin end"), (True, "begin begin end end")]
)
async def test_builds_take_turns_unless_they_run_together(together, run):
    log = []
    await take_turns([LoggedLoad(log), LoggedLoad(log)], runs=2, idle_s=0, together=together)
    assert log == 2 * run.split()


def test_a_desk_costs_the_difference_between_two_installations():
    cpu_ms = {"old_shared_few": 200, "old_shared_many": 400, "shared_few": 100, "shared_many": 120}
    run = {name: {"cpu_ms_each": each, "row_p50_ms": each / 10} for name, each in cpu_ms.items()}
    _, _, row = comparison.table([run], Plan(untouched=40), Build("old"))
    assert row.endswith("one queue | 5.00 | 0.50 | 0.10 | 40 → 12.00 |")


def test_a_conversation_has_its_statements_and_its_conditions():
    old = {"cpu_ms_each": 200, "statements_each": 400, "answer_p50_ms": 30}
    runs = [{"old_one_node": old, "one_node": old | {"statements_each": 300}}]
    *_, row = comparison.table(runs, Plan(), Build("old"))
    assert row == "| its statements | 400 | 300 | 0.75 | 30 → 30 |"
    *_, line = comparison.conditions(report.summary(runs), Plan(conversations=22))
    assert "24 conversations per run, at 1.67 per second" in line


def test_unfinished_work_counts_with_its_time_so_far():
    records = [
        {"kind": "message", "at": 101, "acked": 102, "connected": True},
        {"kind": "message", "at": 102, "acked": 110, "end": 111, "connected": True},
        {"kind": "message", "at": 103, "acked": 104, "end": 120, "connected": False},
        {"kind": "catch_up", "at": 101, "user": "ann"},
        {"kind": "new_chat", "at": 101},
        {"kind": "new_chat", "at": 102, "end": 103},
    ]
    figures = summarize(records, start=100, window_s=20, end=160)
    assert (figures["held"], figures["delivery_p95_s"]) == (1, 59)
    assert (figures["gap_max_s"], figures["new_chats_percent"]) == (59, 50)


@pytest.mark.parametrize(("is_silent", "expected"), [(False, (2, 3)), (True, (7, 8))])
def test_a_gap_begins_with_the_disconnect_unless_the_node_is_silent(is_silent, expected):
    times = ((103, 106), (105, 107), (107, 108))
    records = [{"kind": "catch_up", "at": at, "end": end, "user": at} for at, end in times]
    figures = summarize(records, start=100, window_s=20, end=160, is_silent=is_silent)
    assert (figures["gap_p50_s"], figures["gap_max_s"]) == expected


def test_the_calm_after_a_storm_does_not_improve_its_figures():
    slow = {"kind": "message", "at": 1, "end": 9, "connected": False}
    records = [slow, *[slow | {"at": 30, "end": 30}] * 100]
    assert summarize(records, start=0, window_s=20, end=60)["delivery_p95_s"] == 8


def test_a_storm_costs_what_exceeds_an_equally_long_calm():
    calm = {"seconds": 10, "desk_requests": 5, "statements": 100}
    calm |= {"node_cpu_s": 4, "database_cpu_s": 1}
    net = subtract_calm({name: 5 * value for name, value in calm.items()} | {"seconds": 30}, calm)
    assert (net["net_desk_requests"], net["net_statements"], net["net_cpu_s"]) == (10, 200, 10)


def test_a_storm_has_a_ratio_unless_the_other_build_has_zero():
    zeros = dict.fromkeys(comparison.STORM_TITLES, 0)
    run = {"old_kill": zeros | {"held": 8}, "kill": zeros | {"held": 2}}
    table = "\n".join(comparison.storm_tables([run], Build("old")))
    assert "after their ACK | 8 | 2 | 0.25 |" in table
    assert "| reassignments | 0 | 0 | - |" in table


def test_sizing_adds_the_conversations_to_the_idle_cost():
    figures = {"idle_cores": 0.1, "cpu_ms_each": 360}
    figures |= {"idle_database_cores": 0.05, "database_cpu_ms_each": 36}
    result = report.summary([{"teams_small": figures, "teams_large": figures}])
    assert list(comparison.sizing(result, Plan()))[-3:] == [
        "| 500 | 6 | 0.40 | 0.08 |",
        "| 500 | 12 | 0.70 | 0.11 |",
        "| 500 | 30 | 1.60 | 0.20 |",
    ]


@pytest.mark.large
@pytest.mark.parametrize(
    ("only", "row"),
    [
        ("sqlite", "one node with SQLite"),
        ("mariadb", "2 nodes with MariaDB"),
        ("next", "to the next mail"),
        ("sparse", "1 per second"),
        ("shared", "per open desk"),
        ("teams", "6 agents against 4"),
        ("installations", "teams_mariadb"),
        ("notes", "statements per note"),
        ("messages", "CPU ms per message"),
        ("views", "per page view"),
    ],
)
def test_a_scenario_prints_its_row(only, row, tmp_path):
    for needed in (databases, mail_servers, simulated_desks):
        if not needed.is_installed():
            pytest.skip(needed.MISSING)
    if not find_chromium():
        pytest.skip("chromium is missing")
    assert row in run_quickly(only, tmp_path)


@pytest.mark.large
def test_a_distant_database_delays_an_answer_by_two_round_trips(tmp_path):
    for needed in (databases, simulated_desks):
        if not needed.is_installed():
            pytest.skip(needed.MISSING)
    run_quickly("distance", tmp_path, f"--json={tmp_path / 'runs.json'}")
    (run,) = json.loads((tmp_path / "runs.json").read_text())
    assert run["distance_20"]["answer_p50_ms"] > 2 * 20


@pytest.mark.large
@pytest.mark.parametrize(
    "storms",
    [("kill", "restart", "reload"), ("fallback", "freeze", "pauses"), ("surge",)],
    ids="-".join,
)
def test_storms_heal_and_print_their_tables(storms, tmp_path):
    require_program("caddy")
    for needed in (databases, simulated_desks):
        if not needed.is_installed():
            pytest.skip(needed.MISSING)
    output = run_quickly(",".join(storms), tmp_path)
    assert output.count("at the time limit | - | 0 |") == len(storms), output


def test_an_old_clusters_memory_is_compared_with_its_youth_and_its_costs_with_a_restart():
    stages = {YOUNG: 10, OLD: 30, RESTARTED: 20}
    result = {
        stage: defaultdict(lambda value=value: report.Spread(value, value, value))
        for stage, value in stages.items()
    }
    table = "\n".join(ageing_table(result))
    assert "MB | 10.0 | 30.0 | 20.0 | 3.00 (at 10 = 1) |" in table
    assert "statements per conversation | 10.0 | 30.0 | 20.0 | 1.50 (restarted = 1) |" in table


@pytest.mark.cluster
@pytest.mark.large
async def test_an_ageing_cluster_forgets_all_conversations_and_repeats_nothing(tmp_path):
    run = await Ageing(QUICK_AGEING, tmp_path, print).measure()
    result = report.summary([run])
    assert not report.faults(result)
    assert run[OLD]["returns"] == 19
    assert run[RESTARTED]["statements_each"] > 0
    assert "| old cases among them | 0 | 0 | 0 | - |" in list(ageing_table(result))


def run_quickly(only, folder, *more):
    options = ("--quick", "--alone", f"--only={only}", f"--folder={folder}", *more)
    command = (sys.executable, "-m", "tests.tools.bench.cluster", *options)
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=3 * PATIENCE_S)
    assert done.returncode == 0, done.stderr
    return done.stdout
