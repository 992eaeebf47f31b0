"""The command line of ``scripts/performance``."""

import contextlib
import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

import click

from tests.support.processes import ROOT
from tests.tools.bench import report
from tests.tools.bench.servers import BenchError
from tests.tools.bench.workspace import workspace
from tests.tools.performance import parts, tables


@click.command()
@click.argument("folder", type=click.Path(file_okay=False, resolve_path=True, path_type=Path))
@click.option("--prepare", is_flag=True, help="Only generate the large database.")
@click.option(
    "--only",
    type=click.Choice(list(parts.PARTS)),
    multiple=True,
    help="Only measure this part, for a later command; repeatable.",
)
@click.option("--write", is_flag=True, help="Also replace the tables in the manual.")
def main(folder: Path, prepare: bool, only: Sequence[str], write: bool) -> None:
    """Measure all figures of docs/operators/performance.md, and print its tables.

    Run it as root on an idle machine, which --prepare does not need. It needs the programs of
    scripts/test --long and of scripts/bench --peers.

    FOLDER keeps the prepared files and the figures of each finished part. Until the folder zmqchat
    changes, a repeated command measures only the missing parts. To repeat a part, delete its file.
    """
    if write and (prepare or only):
        raise click.UsageError("--write needs all parts")
    if _git("status", "--porcelain", "zmqchat"):
        raise click.ClickException("zmqchat has uncommitted changes, but figures name a commit")
    commit = _git("rev-parse", "--short=8", "HEAD")
    kept = folder / f"code-{_hash_of('zmqchat')}"
    kept.mkdir(parents=True, exist_ok=True)
    stores = folder / f"schema-{_hash_of('zmqchat/store/migrations')}"
    if prepare or not only:
        with _timed("prepare"):
            parts.prepare(stores)
    if prepare:
        return
    result = _measure(only or list(parts.PARTS), kept, partial(parts.Folders, stores))
    if only:
        print(*report.table(result), sep="\n")
        return
    paragraphs = tables.format_all(result, commit, report.machine(kept))
    print(*paragraphs.values(), sep="\n\n")
    if write:
        for page in tables.PAGES:
            page.write_text(tables.replace_marked(page.read_text(), paragraphs))


def _measure(
    names: Sequence[str], kept: Path, make_folders: Callable[[Path], parts.Folders]
) -> report.Summary:
    result: report.Summary = {}
    outcomes, has_failed = [], False
    for name in names:
        file = kept / f"{name}.json"
        try:
            if not file.exists():
                _measure_part(name, file, make_folders)
            saved = json.loads(file.read_text())
            result |= report.summary(saved["runs"])
            outcomes.append(f"{name:14}{saved['seconds'] / 60:5.1f} min  {file}")
        except Exception as error:  # noqa: BLE001 - the other parts are still worth measuring
            has_failed = True
            outcomes.append(f"{name:14}failed: {error!r}")
            click.echo(outcomes[-1], err=True)
    click.echo("\n".join(outcomes), err=True)
    if has_failed:
        sys.exit(1)
    return result


def _measure_part(name: str, file: Path, make_folders: Callable[[Path], parts.Folders]) -> None:
    with _timed(name) as elapsed_s, workspace(None) as scratch:
        runs = parts.PARTS[name](make_folders(scratch))
    if wrong := report.faults(report.summary(runs)):
        raise BenchError("; ".join(wrong))
    file.write_text(json.dumps({"seconds": elapsed_s(), "runs": runs}, indent=2))


@contextlib.contextmanager
def _timed(name: str) -> Iterator[Callable[[], float]]:
    click.echo(f"== {name}", err=True)
    started = time.monotonic()
    try:
        yield lambda: time.monotonic() - started
    finally:
        click.echo(f"== {name} took {time.monotonic() - started:.0f} s", err=True)


def _hash_of(path: str) -> str:
    return _git("rev-parse", "--short=8", f"HEAD:{path}")


def _git(*arguments: str) -> str:
    return subprocess.check_output(("git", *arguments), cwd=ROOT, text=True).strip()


if __name__ == "__main__":
    main()
