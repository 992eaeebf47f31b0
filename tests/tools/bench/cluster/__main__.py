"""The command line of ``scripts/bench-cluster``."""

import json
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from tests.support.release_commits import RELEASES
from tests.tools.bench import report
from tests.tools.bench.builds import CHECKOUT, Build
from tests.tools.bench.cluster import comparison
from tests.tools.bench.cluster.ageing.run import QUICK_AGEING, AgeingPlan
from tests.tools.bench.cluster.ageing.table import ageing_table
from tests.tools.bench.cluster.scenarios import EVERYDAY, KNOWN, NAMES, ClusterBench, Plan
from tests.tools.bench.cluster.storms.run import StormPlan
from tests.tools.bench.workspace import workspace

_QUICK = Plan(runs=1, seconds=1, nodes=2, team_size=2, teams=3)
_QUICK = _QUICK._replace(untouched=5, chats=5, distant_messages=4, closed=2, warm_up=200)
_QUICK = _QUICK._replace(conversations=4, sqlite_agents=2, mails=2, ageing=QUICK_AGEING)
_QUICK_STORMS = StormPlan(desks=4, widgets=8, storm_teams=2, storm_chats=2)
_QUICK = _QUICK._replace(storms=_QUICK_STORMS._replace(storm_seconds=4, surge_seconds=4))
_FOLDER = click.Path(path_type=Path, file_okay=False)
_FILE = click.Path(path_type=Path, dir_okay=False)


def _chosen(_context: click.Context, _option: click.Parameter, value: str | None) -> list[str]:
    if value is None:
        return list(NAMES)
    names = [name.strip() for name in value.replace("everyday", ",".join(EVERYDAY)).split(",")]
    if unknown := [name for name in names if name not in KNOWN]:
        raise click.BadParameter(f"{unknown[0]!r} is not one of {', '.join(KNOWN)}")
    return list(dict.fromkeys(names))


@click.command()
@click.option(
    "--only",
    callback=_chosen,
    metavar="NAMES",
    help=f"Any of {', '.join(KNOWN)}; everyday is the first {len(EVERYDAY)}.",
)
@click.option(
    "--build",
    "builds",
    default=RELEASES[-1:],
    multiple=True,
    help="A commit, source folder or virtual environment; repeatable. [the last release]",
)
@click.option("--alone", is_flag=True, help="Measure no other build.")
@click.option("--all-large", is_flag=True, help="Give the other build the 500 desks too.")
@click.option("--peers", is_flag=True, help="Add the Node.js chats to steady.")
@click.option("--together", is_flag=True, help="Run the builds at the same time, except in storms.")
@click.option("--runs", type=click.IntRange(1), help="Number of alternations. [3]")
@click.option("--seconds", type=click.FloatRange(0.1), help="Minimum length of a turn. [3]")
@click.option("--nodes", type=click.IntRange(1), help="Of a cluster with working agents. [4]")
@click.option("--team-size", type=click.IntRange(1), help="Agents per team. [25]")
@click.option("--teams", type=click.IntRange(2), help="Of the large installation. [20]")
@click.option("--rate", type=click.FloatRange(0.01), help="Conversations per second. [1.67]")
@click.option("--conversations", type=click.IntRange(1), help="Per turn at that rate. [24]")
@click.option("--mails", type=click.IntRange(1), help="Per turn of next. [8]")
@click.option("--untouched", type=click.IntRange(1), help="Desks in the shared queue. [40]")
@click.option("--waiting", type=click.IntRange(0), help="Backlog in each queue. [0]")
@click.option("--warm-up", type=click.IntRange(0), help="Messages before steady and burst. [20000]")
@click.option("--desks", type=click.IntRange(1), help="In the failovers. [100]")
@click.option("--widgets", type=click.IntRange(1), help="In these, at least one per desk. [400]")
@click.option("--shift", type=click.IntRange(0), help="Conversations each desk has seen. [2100]")
@click.option("--storm-teams", type=click.IntRange(1), help="In these; 1 is one queue. [4]")
@click.option("--storm-chats", type=click.IntRange(1), help="Chats with timed messages. [8]")
@click.option("--storm-seconds", type=click.FloatRange(2), help="Timed part of a failover. [20]")
@click.option("--surge-seconds", type=click.FloatRange(2), help="Length of the surge. [45]")
@click.option("--surge-factor", type=click.FloatRange(0.1), help="Times the capacity. [3]")
@click.option("--heal-seconds", type=click.FloatRange(0), help="Time limit after either. [120]")
@click.option("--profile", type=_FOLDER, help="Record a node's stacks there, with py-spy.")
@click.option("--age", type=click.IntRange(100), help="Conversations in ageing. [100000]")
@click.option("--idle-seconds", type=click.FloatRange(0.1), help="Per stage of ageing. [30]")
@click.option("--quick", is_flag=True, help="One tiny run, as a smoke test.")
@click.option("--folder", type=_FOLDER, help="Database folder.")
@click.option("--json", "file", type=_FILE, help="Add each run's figures to this file.")
def main(
    builds: Sequence[str],
    alone: bool,
    quick: bool,
    folder: Path | None,
    file: Path | None,
    **options: Any,
) -> None:
    """Measure what working agents and their customers cost a cluster on this machine."""
    given = {name: value for name, value in options.items() if value is not None}
    sizes = {name: given.pop(name) for name in StormPlan._fields if name in given}
    ages = {name: given.pop(name) for name in AgeingPlan._fields if name in given}
    plan = _QUICK if quick else Plan()
    plan = plan._replace(ageing=plan.ageing._replace(**ages))
    plan = plan._replace(storms=plan.storms._replace(**sizes), **given)
    if plan.profile and not shutil.which("py-spy"):
        raise click.BadParameter("py-spy is not on the PATH", param_hint="--profile")
    saved = json.loads(file.read_text()) if file and file.exists() else [{}] * plan.runs
    if len(saved) != plan.runs:
        raise click.BadParameter(f"has {len(saved)} runs, not {plan.runs}", param_hint="--json")
    with workspace(folder) as own:
        machine = report.machine(own)
        try:
            others = [Build(one) if alone else Build.prepare(one, own) for one in builds]
        except ValueError as error:
            raise click.BadParameter(str(error), param_hint="--build") from None
        bench = ClusterBench(plan, [CHECKOUT] if alone else [*others, CHECKOUT], own)
        failures = _run_all(bench, plan)
    result = report.summary(bench.runs)
    print(", ".join(f"{key} {value}" for key, value in machine.items()), end="\n\n")
    print(*report.table(result), sep="\n")
    for other in others:
        print(*comparison.table(bench.runs, plan, other), "", sep="\n")
    print(*comparison.conditions(result, plan), "", sep="\n")
    for other in others:
        print(*comparison.storm_tables(bench.runs, other), sep="\n")
    print(*comparison.sizing(result, plan), *ageing_table(result), sep="\n")
    if file:
        runs = [old | new for old, new in zip(saved, bench.runs, strict=True)]
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps(runs, indent=2))
    if wrong := failures + report.faults(result):
        sys.exit("\n".join(wrong))


def _run_all(bench: ClusterBench, plan: Plan) -> list[str]:
    """Return the failures. A failed scenario does not discard the figures of the others."""
    failures = []
    for name in plan.only:
        try:
            bench.run(name)
        except Exception as error:  # noqa: BLE001 - reported, and the exit code is 1
            failures.append(f"{name} failed: {error!r}")
            click.echo(failures[-1], err=True)
    return failures


if __name__ == "__main__":
    main()
