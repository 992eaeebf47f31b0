"""`freeze` leaves the database usable."""

import contextlib
import signal
import sqlite3
import sys
from pathlib import Path

from tests.support.freezing import freeze
from tests.support.processes import Process, wait_until

# Spends most of its time in transactions that write or read.
BUSY = """
import sqlite3, sys
database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.executescript("PRAGMA journal_mode=WAL; PRAGMA synchronous=OFF; CREATE TABLE t(n)")
print("ready", flush=True)
while True:
    for statement in ("INSERT INTO t VALUES (1)", "SELECT n FROM t LIMIT 1"):
        database.execute("BEGIN")
        database.execute(statement).fetchall()
        sum(range(30_000))
        database.execute("COMMIT")
        sum(range(10_000))
"""


def test_a_frozen_process_blocks_neither_writers_nor_checkpoints(tmp_path: Path) -> None:
    file, log = tmp_path / "busy.db", tmp_path / "busy.db-wal"
    with Process(tmp_path / "output", [sys.executable, "-c", BUSY, str(file)]) as process:
        process.expect("ready")
        for _ in range(10):
            wait_until(lambda: log.stat().st_size, "a commit", state=lambda: process.output)
            freeze(process)
            with contextlib.closing(sqlite3.connect(file, timeout=0)) as database:
                assert database.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone() == (0, 0, 0)
            process.send(signal.SIGCONT)
