"""The scenario ``import``: the command imports an archive beside a node that serves a chat."""

import asyncio
import contextlib
import json
import resource
import subprocess
import sys
import tempfile
import time
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec

from tests.support.accounts import address_for, connected, visitor
from tests.support.client import V1
from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers.shop import MailShop, shop_settings
from tests.tools.bench.load import Figures
from tests.tools.bench.mail import TimingDesk, peak_mb
from tests.tools.bench.relay import percentiles
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from tests.tools.bench.texts import texts
from zmqchat.protocol.client_events import iso_time

MESSAGES_PER_CUSTOMER = 20
AGENTS = 10
MAX_TEXTS = 500_000
FIRST_MS, LAST_MS = 1_514_764_800_000, 1_735_689_600_000  # 2018 to 2024
MAX_S = 3600
POLL_S = 0.2


def importing(settings: Settings, folder: Path) -> dict[str, Figures]:
    """Import each size into a separate, empty installation."""
    result = {}
    for count in settings.import_sizes:
        with tempfile.TemporaryDirectory(dir=folder) as own:
            archive = Path(own, "history.zip")
            _write_archive(archive, count)
            with ClusterProcesses(Path(own), nodes=1, **shop_settings(None)) as cluster:
                result |= asyncio.run(_measure(settings, cluster, archive, count))
    return result


def _write_archive(path: Path, count: int) -> None:
    names = [f"v-{number:016x}" for number in range(max(1, count // MESSAGES_PER_CUSTOMER))]
    agents = [{"name": f"agent{number}", "role": "agent"} for number in range(AGENTS)]
    datasets = {
        "accounts": agents + [{"name": name, "displayName": f"Ann {name[-5:]}"} for name in names],
        "conversations": ({"conversation": name, "done": True} for name in names),
        "messages": _make_messages(names, count),
    }
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        archive.writestr("manifest.json", json.dumps({"formatVersion": 1}))
        for name, records in datasets.items():
            with archive.open(f"{name}.jsonl", "w", force_zip64=True) as file:
                file.writelines(msgspec.json.encode(record) + b"\n" for record in records)


def _make_messages(names: list[str], count: int) -> Iterator[dict[str, Any]]:
    """Yield them by time. Each customer returns for several exchanges of four messages."""
    choices, seqs = texts(min(count, MAX_TEXTS)), dict.fromkeys(names, 0)
    for number in range(count):
        name = names[number // 4 * 104_729 % len(names)]  # a prime scatters them
        seqs[name] += 1
        yield {
            "id": f"m{number}",
            "conversation": name,
            "seq": seqs[name],
            "author": f"agent{number // 4 % AGENTS}" if number % 2 else name,
            "msg": choices[number % len(choices)],
            "createTime": iso_time(FIRST_MS + (LAST_MS - FIRST_MS) * number // count),
        }


async def _measure(
    settings: Settings, cluster: ClusterProcesses, archive: Path, count: int
) -> dict[str, Figures]:
    (url,), shop, desk = cluster.urls, MailShop(lambda: cluster.urls), TimingDesk()
    await shop.sign_in(f"sqlite:///{cluster.database}")
    await desk.open(await address_for(url, shop.agent), V1)
    customer = await connected(url, await visitor(url))
    figures: Figures = {}

    async def run() -> None:
        figures.update(await _run_command(cluster, archive, count))

    before = await desk.time_chat(customer, asyncio.sleep(settings.seconds))
    during = await desk.time_chat(customer, run())
    figures["node_peak_mb"] = peak_mb(cluster.processes["n1"].pid)
    await customer.close()
    await desk.close()
    return {
        f"import_{count}": figures,
        f"chat_before_import_{count}": percentiles(before),
        f"chat_during_import_{count}": percentiles(during),
    }


async def _run_command(cluster: ClusterProcesses, archive: Path, count: int) -> Figures:
    output, log = archive.with_suffix(".json"), archive.with_suffix(".log")
    began, cpu_before_s, peak = time.monotonic(), _children_cpu_s(), 0.0
    with _started(cluster, archive, output, log) as process:
        while process.poll() is None and time.monotonic() < began + MAX_S:
            # Not from `getrusage`, whose peak includes the memory of this process at the fork.
            with contextlib.suppress(IndexError):  # it has just ended
                peak = peak_mb(process.pid)
            await asyncio.sleep(POLL_S)
    if process.returncode:
        raise BenchError(f"the import ended with {process.returncode}: {log.read_text()[-2000:]}")
    return {
        "seconds": time.monotonic() - began,
        "cpu_s": _children_cpu_s() - cpu_before_s,
        "peak_mb": peak,
        "lost": count - json.loads(output.read_text())["added"]["messages"],
    }


@contextlib.contextmanager
def _started(
    cluster: ClusterProcesses, archive: Path, output: Path, log: Path
) -> Iterator[subprocess.Popen[bytes]]:
    argv = [sys.executable, "-m", "zmqchat", "import", "archive", archive, "--json"]
    with (
        output.open("w") as stdout,
        log.open("w") as stderr,
        subprocess.Popen(argv, cwd=cluster.folder, stdout=stdout, stderr=stderr) as process,
    ):
        try:
            yield process
        finally:
            process.kill()


def _children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
