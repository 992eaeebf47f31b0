"""Counts a node's instructions per message with valgrind, in all threads but not in the kernel."""

import itertools
import os
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from tests.support.processes import ROOT


class Counts(NamedTuple):
    """Instructions per message, except for ``periodic``."""

    delivery: float  # from the customer's frame to the commit, the ACK and the desk's frame
    indexing: float
    periodic: float  # for one run of every periodic task

    @property
    def total(self) -> float:
        """Delivery and indexing."""
        return self.delivery + self.indexing


def count(database: Path, conversations: int, messages: int) -> Counts:
    """Add messages to a database, which is created if it is missing.

    The customers are spread over this many stored ``conversations``; with 0, they are new.
    """
    out = database.with_suffix(".cachegrind")
    argv = (
        *("valgrind", "--tool=cachegrind", "--cache-sim=no", f"--cachegrind-out-file={out}.%p"),
        *(sys.executable, "-m", "tests.tools.growth.counted_node"),
        *map(str, (database, conversations, messages)),
    )
    environ = os.environ | {"PYTHONHASHSEED": "0"}
    run = subprocess.run(argv, cwd=ROOT, env=environ, capture_output=True, text=True, check=False)
    if run.returncode:
        raise RuntimeError(run.stderr)
    pids = [line.split()[1] for line in run.stdout.splitlines()]
    totals = [int(Path(f"{out}.{pid}").read_text().rpartition("summary:")[2]) for pid in pids]
    delivery, indexing, periodic = (after - before for before, after in itertools.pairwise(totals))
    return Counts(delivery / messages, indexing / messages, periodic)
