"""The scenario ``moving``: the chat's latency and a node's memory, while files move to a bucket."""

import asyncio
import os
import tempfile
import time
from pathlib import Path

from tests.support.backups.targets import GARAGE
from tests.support.buckets import running_garage
from tests.support.cluster_processes import ClusterProcesses, with_constants
from tests.support.mail_servers.shop import MailShop
from tests.support.processes import PATIENCE_S, Process
from tests.tools.bench.load import Figures
from tests.tools.bench.relay import percentiles
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from tests.tools.growth.chat_delay import measure_delays_s
from zmqchat.features.file_store import feature
from zmqchat.store.db.transactions import Transactions, open_database
from zmqchat.store.models import FileChunkTable, FileTable
from zmqchat.store.objects.sealing import CHUNK_BYTES

ROUNDS = 4
FILE_CHUNKS = (24, 4, 4, 4, 4)  # of the files of one round; the first is uploaded in parts
POLL_S = 0.1


def moving(settings: Settings, folder: Path) -> dict[str, Figures]:
    if not GARAGE:
        raise BenchError("Garage is missing; scripts/test --long installs it")
    with (
        tempfile.TemporaryDirectory(dir=folder) as own,
        running_garage(Path(own, "garage")) as garage,
    ):
        (environment := Path(own, "environment")).touch(0o600)
        environment.write_text(
            "".join(f"{name}={value}\n" for name, value in garage.variables.items())
        )
        with ClusterProcesses(
            Path(own),
            nodes=1,
            own_argv=with_constants(feature, MOVE_INTERVAL_S=0.5),
            auth={"mode": "accounts"},
            files=garage.files,
        ) as cluster:
            return {"moving": asyncio.run(_alternate(cluster, settings.seconds))}


async def _alternate(cluster: ClusterProcesses, quiet_s: float) -> Figures:
    url, database_url = cluster.urls[0], f"sqlite:///{cluster.database}"
    node = cluster.processes["n1"]
    shop = MailShop(lambda: [url])
    await shop.sign_in(database_url)
    with open_database(database_url) as transactions:
        for chunks in FILE_CHUNKS * ROUNDS:
            _add_unsent_file(transactions, chunks)
    # A cold node, and the writes above, would slow down only the first quiet phase.
    await measure_delays_s(url, shop.agent, lambda: asyncio.sleep(quiet_s))
    quiet, busy, peaks_kib, durations_s = [], [], [], []
    before_kib = node.rss_kib()

    async def move() -> None:
        started = time.monotonic()
        peaks_kib.append(await asyncio.to_thread(_move_files, database_url, node))
        durations_s.append(time.monotonic() - started)

    for _ in range(ROUNDS):
        quiet += await measure_delays_s(url, shop.agent, lambda: asyncio.sleep(quiet_s))
        busy += await measure_delays_s(url, shop.agent, move)
    quiet_ms, busy_ms = percentiles(quiet)["p99_ms"], percentiles(busy)["p99_ms"]
    return {
        "messages": len(quiet) + len(busy),
        "quiet_p99_ms": quiet_ms,
        "moving_p99_ms": busy_ms,
        "added_p99_ms": busy_ms - quiet_ms,
        "moved_mb_per_s": ROUNDS * sum(FILE_CHUNKS) * CHUNK_BYTES / 1e6 / sum(durations_s),
        "memory_before_mib": before_kib / 1024,
        **{f"memory_round_{number}_mib": kib / 1024 for number, kib in enumerate(peaks_kib, 1)},
    }


def _add_unsent_file(transactions: Transactions, chunks: int) -> None:
    database = transactions.database
    values = {"conversation": "ann", "uploader": "ann", "name": "a.pdf", "type": "application/pdf"}
    with transactions.write() as now_ms:
        row = FileTable.insert(
            key=os.urandom(16).hex(), bytes=chunks * CHUNK_BYTES, created_at=now_ms, **values
        ).execute(database)
        for number in range(chunks):
            data = os.urandom(CHUNK_BYTES)
            FileChunkTable.insert(file=row, number=number, data=data).execute(database)


def _move_files(database_url: str, node: Process) -> int:
    """Make the next files due, and wait for their move; return the node's peak memory in KiB."""
    peak_kib, deadline = node.rss_kib(), time.monotonic() + PATIENCE_S
    with open_database(database_url) as transactions:
        database = transactions.database
        unsent = FileTable.select(FileTable.id).where(FileTable.message.is_null())
        is_next = FileTable.id.in_(unsent.order_by(FileTable.id).limit(len(FILE_CHUNKS)))
        with transactions.write():
            FileTable.update(message=FileTable.id).where(is_next).execute(database)
        while FileChunkTable.select().where(FileChunkTable.file.not_in(unsent)).exists(database):
            if time.monotonic() > deadline:
                raise BenchError(f"the files did not move: {node.output_tail}")
            time.sleep(POLL_S)
            peak_kib = max(peak_kib, node.rss_kib())
    return peak_kib
