"""The command line of ``scripts/bench``."""

import json
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from tests.tools.bench import report
from tests.tools.bench.alternation import KNOWN, alternate
from tests.tools.bench.builds import CHECKOUT, PEERS, Build
from tests.tools.bench.scenarios import SCENARIOS
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from tests.tools.bench.workspace import workspace

_QUICK = Settings(seconds=1.0, warm_up=1000, rates=(2000,), connects=500, agents=50)
_QUICK = _QUICK._replace(old_mails=100, mail_mb=1, mail_rounds=1, channel_messages=500)
_QUICK = _QUICK._replace(import_sizes=(1000, 10_000), waiting=2000, threads=200)
_QUICK = _QUICK._replace(attachments_mb=60, nights=3, nightly_files=2)


def _chosen(_context: click.Context, _option: click.Parameter, value: str | None) -> list[str]:
    names = list(SCENARIOS) if value is None else [name.strip() for name in value.split(",")]
    if unknown := [name for name in names if name not in KNOWN]:
        raise click.BadParameter(f"{unknown[0]!r} is not one of {', '.join(KNOWN)}")
    return names


def _numbers(
    _context: click.Context, _option: click.Parameter, value: str | None
) -> list[int] | None:
    if value is None:
        return None
    numbers = [int(part) if part.strip().isdecimal() else 0 for part in value.split(",")]
    if not all(numbers):
        raise click.BadParameter(f"expected positive numbers such as 500,1000, got {value!r}")
    return numbers


@click.command()
@click.option("--only", callback=_chosen, metavar="NAMES", help=f"Any of {','.join(KNOWN)}.")
@click.option("--runs", type=click.IntRange(1), help="Number of runs; medians are shown. [3]")
@click.option("--seconds", type=click.FloatRange(0.1), help="Duration of each phase. [5]")
@click.option("--messages", type=click.IntRange(1), help="Maximum messages per phase.")
@click.option("--warm-up", type=click.IntRange(0), help="Warm-up messages per phase. [20000]")
@click.option("--rates", callback=_numbers, help="Messages per second. [1000,2000,5000]")
@click.option("--connects", type=click.IntRange(1, 9000), help="Idle sessions. [2000]")
@click.option("--agents", type=click.IntRange(1), help="Fan-out sessions. [200]")
@click.option("--old-mails", type=click.IntRange(0, 10**6), help="In the mailbox. [100000]")
@click.option("--import-sizes", callback=_numbers, help="Messages per archive. [100000,1000000]")
@click.option("--waiting", type=click.IntRange(1, 10**6), help="Waiting conversations. [20000]")
@click.option("--threads", type=click.IntRange(100, 10**5), help="Of one sender. [5000]")
@click.option("--attachments-mb", type=click.IntRange(50, 10**5), help="To back up. [1000]")
@click.option("--nights", type=click.IntRange(2, 30), help="Number of backups. [14]")
@click.option("--nightly-files", type=click.IntRange(1, 10**4), help="To refill. [100]")
@click.option("--topology", type=click.Choice(["direct", "forwarder"]), default="direct")
@click.option(
    "--client-ids",
    type=click.Choice(["growing", "random", "none"]),
    default="growing",
    help="Time-ordered as in the pages, random, or none (which disables ACKs).",
)
@click.option(
    "--texts",
    type=click.Choice(["varied", "same"]),
    default="varied",
    help="Realistic word frequencies, or one short sentence, which is cheaper to index.",
)
@click.option("--auth", type=click.Choice(["open", "accounts"]), default="open")
@click.option("--stored", type=click.IntRange(0), default=0, help="Messages to store beforehand.")
@click.option(
    "--peers", "with_peers", is_flag=True, help="Also measure four variants of a Node.js chat."
)
@click.option(
    "--build",
    "other_builds",
    multiple=True,
    help="Also measure the zmqchat in this virtual environment, or a release such as ab92aa19.",
)
@click.option(
    "--shop",
    type=click.Choice(["all", "teams"]),
    help="Use alerts, a webhook, and teams with this visibility.",
)
@click.option("--pin", is_flag=True, help="One core for the clients, the others for the servers.")
@click.option("--quick", is_flag=True, help="One short run, as a smoke test.")
@click.option("--folder", type=click.Path(path_type=Path, file_okay=False), help="Database folder.")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
def main(
    only: list[str],
    runs: int | None,
    quick: bool,
    folder: Path | None,
    as_json: bool,
    with_peers: bool,
    other_builds: Sequence[str],
    **options: Any,
) -> None:
    """Benchmark a cluster on this machine.

    CPU time counts until the search index and all queues have caught up.
    """
    given = {name: value for name, value in options.items() if value is not None}
    settings = (_QUICK if quick else Settings())._replace(**given)
    with workspace(folder) as own:
        machine = report.machine(own)
        try:
            others = [Build.prepare(text, own) for text in other_builds]
            machine |= {f"build {build.name}": build.version() for build in others}
        except ValueError as error:
            raise click.BadParameter(str(error), param_hint="--build") from None
        builds = [CHECKOUT, *others, *(PEERS if with_peers else ())]
        try:
            measured = alternate(only, builds, settings, own, runs or (1 if quick else 3))
        except (BenchError, AssertionError) as error:
            raise click.ClickException(str(error)) from None
    result = report.summary(measured)
    if as_json:
        print(json.dumps(_for_programs(result, settings, machine), indent=2))
    else:
        print(", ".join(f"{key} {value}" for key, value in machine.items()), end="\n\n")
        print("\n".join(report.table(result)))
    if wrong := report.faults(result):
        print("\n".join(wrong), file=sys.stderr)
        sys.exit(1)


def _for_programs(
    result: report.Summary, settings: Settings, machine: dict[str, str | int | float]
) -> dict[str, object]:
    figures = {
        scenario: {figure: spread._asdict() for figure, spread in spreads.items()}
        for scenario, spreads in result.items()
    }
    return {
        "machine": machine,
        "settings": settings._asdict(),
        "figures": figures,
        "faults": report.faults(result),
    }


if __name__ == "__main__":
    main()
