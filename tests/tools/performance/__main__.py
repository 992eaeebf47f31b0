"""The command line of ``scripts/performance``."""

from __future__ import annotations

import json
import subprocess
import sys
import time
from pathlib import Path

import click

from tests.support.processes import ROOT
from tests.tools.bench import report
from tests.tools.bench.servers import BenchError
from tests.tools.bench.workspace import workspace
from tests.tools.performance import tables
from tests.tools.performance.parts import PARTS, Folders


@click.command()
@click.argument("folder", type=click.Path(file_okay=False, resolve_path=True, path_type=Path))
@click.option("--write", is_flag=True, help="Also replace the tables in the manual.")
def main(folder: Path, write: bool) -> None:
    """Measure all figures of docs/operators/performance.md, and print its tables.

    Run it as root on an idle machine. It needs the programs of scripts/test --long and of
    scripts/bench --peers. FOLDER keeps the generated data and the figures of each finished part.
    After an interruption, a repeated command continues with the missing parts of the same commit.
    """
    if _git("status", "--porcelain", "zmqchat"):
        raise click.ClickException("zmqchat has uncommitted changes, but figures name a commit")
    commit = _git("rev-parse", "--short=8", "HEAD")
    kept = folder / commit
    kept.mkdir(parents=True, exist_ok=True)
    paragraphs = tables.format_all(_measure(kept), commit, report.machine(kept))
    print(*paragraphs.values(), sep="\n\n")
    if write:
        for page in tables.PAGES:
            page.write_text(tables.replace_marked(page.read_text(), paragraphs))


def _measure(kept: Path) -> report.Summary:
    result: report.Summary = {}
    failures = []
    for name in PARTS:
        try:
            result |= report.summary(_measure_once(name, kept))
        except Exception as error:  # noqa: BLE001 - the other parts are still worth measuring
            failures.append(f"{name} failed: {error!r}")
            click.echo(failures[-1], err=True)
    if failures:
        sys.exit("\n".join(failures))
    return result


def _measure_once(name: str, kept: Path) -> list[report.Run]:
    if (file := kept / f"{name}.json").exists():
        return json.loads(file.read_text())
    click.echo(f"== {name}", err=True)
    started = time.monotonic()
    with workspace(None) as scratch:
        runs = PARTS[name](Folders(kept, scratch))
    if wrong := report.faults(report.summary(runs)):
        raise BenchError("; ".join(wrong))
    file.write_text(json.dumps(runs, indent=2))
    click.echo(f"== {name} took {time.monotonic() - started:.0f} s", err=True)
    return runs


def _git(*arguments: str) -> str:
    return subprocess.check_output(("git", *arguments), cwd=ROOT, text=True).strip()


if __name__ == "__main__":
    main()
