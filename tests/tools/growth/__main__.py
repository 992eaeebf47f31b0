"""Measures what a large database costs: ``python -m tests.tools.growth --help``."""

import asyncio
import contextlib
import os
import shutil
import statistics
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import click

from tests.tools.bench.filled import fill, fill_url
from tests.tools.bench.servers import MESSAGES_PER_CONVERSATION, BenchError
from tests.tools.growth import desk, erasure, instructions, queries, searches
from tests.tools.growth.counted_node import BATCH
from tests.tools.growth.stores import fill_once, filled_server, history_file, history_server

MAX_INCREASE = 0.05

_folder = click.argument("folder", type=click.Path(file_okay=False, path_type=Path))
_stored = click.option(
    "--stored", type=click.IntRange(1000), default=10_000_000, help="Messages in the database."
)


@click.group()
def main() -> None:
    """Measure what a large database costs.

    Each database is generated in FOLDER on first use, and kept for later runs.
    """


@main.command()
@_folder
@_stored
@click.option("--mariadb", is_flag=True, help="Use a private MariaDB server instead of SQLite.")
@click.option("--runs", type=click.IntRange(0), default=5, help="Runs per search; 0 only fills.")
def search(folder: Path, stored: int, mariadb: bool, runs: int) -> None:
    """Time common and rare searches; fail if a result is wrong or a search times out."""
    with contextlib.ExitStack() as stack:
        if mariadb:
            conversations = stored // MESSAGES_PER_CONVERSATION
            place = folder / f"mariadb-{stored}"
            server = filled_server(place, lambda new: fill_url(new, stored, conversations))
            url = stack.enter_context(server)
        else:
            url = f"sqlite:///{_file(folder, stored)}"
        if runs:
            sys.exit(_report(searches.measure(url, runs)))


@main.command("query")
@_folder
@click.option("--conversations", type=click.IntRange(100, 10**6), default=200_000, help="[200000]")
@click.option("--mariadb", is_flag=True, help="Use a private MariaDB server instead of SQLite.")
@click.option("--runs", type=click.IntRange(0, 10), default=3, help="Per query; 0 only fills. [3]")
def time_queries(folder: Path, conversations: int, mariadb: bool, runs: int) -> None:
    """Time the list's queries over HTTP, as an agent who sees one team; fail if one is refused."""
    store = history_file(folder, conversations)
    with contextlib.ExitStack() as stack:
        url = f"sqlite:///{store}"
        if mariadb:
            url = stack.enter_context(history_server(store))
        if not runs:
            return
        timings = asyncio.run(queries.measure(url, runs))
    click.echo(f"{'query':36}{'median ms':>10}{'CPU ms':>8}{'found':>7}")
    for name, median_ms, cpu_ms, count in timings:
        click.echo(f"{name:36}{median_ms:10.0f}{cpu_ms:8.0f}{count:>7}")
    for label, summarize in (("median", statistics.median), ("slowest", max)):
        elapsed_ms = summarize(timing.median_ms for timing in timings)
        cpu_ms = summarize(timing.cpu_ms for timing in timings)
        click.echo(f"{label:36}{elapsed_ms:10.0f}{cpu_ms:8.0f}")
    sys.exit(any(timing.count == queries.FAILED for timing in timings))


@main.command("instructions")
@_folder
@_stored
@click.option("--batches", type=click.IntRange(1), default=200, help=f"Of {BATCH} messages each.")
@click.option("--returning", is_flag=True, help="Write to stored conversations, not to new ones.")
def count_instructions(folder: Path, stored: int, batches: int, returning: bool) -> None:
    """Count instructions per message on SQLite; fail if the stored messages add more than 5%.

    The run is too short to include the search index's large merges, which come every 200,000
    messages.
    """
    if shutil.which("valgrind") is None:
        raise click.ClickException("needs valgrind; on Debian: apt-get install valgrind")
    original = _file(folder, stored)
    with tempfile.TemporaryDirectory(dir=original.parent) as name:
        empty = instructions.count(Path(name, "empty.db"), 0, batches * BATCH)
        copy = shutil.copyfile(original, Path(name, "large.db"))
        reused = stored // MESSAGES_PER_CONVERSATION if returning else 0
        large = instructions.count(copy, reused, batches * BATCH)
    click.echo(f"{'stored messages':26}{0:12}{stored:12,}")
    for label, before, after in (
        ("delivery, per message", empty.delivery, large.delivery),
        ("indexing, per message", empty.indexing, large.indexing),
        ("total, per message", empty.total, large.total),
        ("periodic tasks, once each", empty.periodic, large.periodic),
    ):
        click.echo(f"{label:26}{before:12,.0f}{after:12,.0f}{after / before - 1:+9.1%}")
    sys.exit(large.total > empty.total * (1 + MAX_INCREASE))


@main.command("desk")
@_folder
@click.option("--conversations", type=click.IntRange(100, 10**6), default=200_000, help="[200000]")
@click.option("--runs", type=click.IntRange(0, 10), default=3, help="0 only fills. [3]")
def time_desk(folder: Path, conversations: int, runs: int) -> None:
    """Time an agent's steps in Chromium at 100 ms latency, on a temporary copy of the store.

    The chat's p99 is measured without that latency.
    """
    store = history_file(folder, conversations)
    if not runs:
        return
    with tempfile.TemporaryDirectory(dir=store.parent) as name:
        try:
            samples = asyncio.run(desk.measure(store, Path(name), runs))
        except BenchError as error:
            raise click.ClickException(str(error)) from None
    click.echo("\n".join(desk.format_table(samples)))


@main.command("erasure")
@_folder
@click.option("--stored", type=click.IntRange(1000), default=200_000, help="Messages. [200000]")
def time_erasure(folder: Path, stored: int) -> None:
    """Erase a customer with 200 messages on SQLite; fail if a chat message takes over 0.5 s."""
    store = folder.resolve() / f"erasure-{stored}.db"
    fill_once(store, lambda new: fill(new, stored, stored // erasure.CUSTOMER_MESSAGES))
    with tempfile.TemporaryDirectory(dir=store.parent) as name:
        result = erasure.measure(store, Path(name))
    click.echo(f"{'chat':20}{'messages':>9}{'median ms':>10}{'slowest ms':>11}")
    for label, delays_s in (("alone", result.alone_s), ("beside the erasure", result.beside_s)):
        median_ms, slowest_ms = statistics.median(delays_s) * 1000, max(delays_s) * 1000
        click.echo(f"{label:20}{len(delays_s):9}{median_ms:10.0f}{slowest_ms:11.0f}")
    load = f"{os.getloadavg()[0]:.1f} on {os.process_cpu_count()} cores"
    click.echo(f"the erasure took {result.erasure_s:.1f} s; load average {load}")
    sys.exit(max(result.beside_s) > erasure.MAX_DELAY_S)


def _report(results: Iterator[searches.Result]) -> bool:
    """Print the results, and return whether any failed."""
    click.echo(f"{'search':28}{'first ms':>9}{'median ms':>10}{'hits':>5}  words")
    failed = False
    for result in results:
        case, first_ms, median_ms, hits, remark = result
        click.echo(f"{case.name:28}{first_ms:9.0f}{median_ms:10.0f}{hits:5}  {case.q}  {remark}")
        failed |= result.failed
    return failed


def _file(folder: Path, stored: int) -> Path:
    path = folder.resolve() / f"sqlite-{stored}.db"
    fill_once(path, lambda new: fill(new, stored, stored // MESSAGES_PER_CONVERSATION))
    return path


if __name__ == "__main__":
    main()
