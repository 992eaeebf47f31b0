"""Steps the clocks of the database and of single nodes, with libfaketime.

Each process reads its offset from a file. The machine's clock and the monotonic one never change.
"""

import asyncio
import contextlib
import random
from collections.abc import Iterator, Sequence
from pathlib import Path

STEP_CLOCK = "step-clock"
DATABASE = "database"
MISSING = "libfaketime is missing; as root, scripts/test --long installs it"
OFFSETS_S = (3, 45, 3600, 8 * 3600, 40 * 86_400, 3 * 365 * 86_400)
# libfaketime 0.9.10 shifts the deadline of `time.sleep`, although that is a monotonic time.
_RUN_MODULE = """
import runpy, sys, threading, time
def sleep(seconds):
    threading.Event().wait(seconds)
time.sleep = sleep
runpy.run_module(sys.argv.pop(1), run_name="__main__", alter_sys=True)
"""


def find_library() -> Path | None:
    return next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)


class Clocks:
    """The database's clock, and one for each of ``nodes``. Other nodes share the database's."""

    def __init__(self, folder: Path, nodes: Sequence[str]) -> None:
        self._files = {name: folder / f"{name}.clock" for name in (DATABASE, *nodes)}
        self._nodes = nodes
        for name in self._files:
            self._set(name, 0)

    def prefix(self, name: str) -> Sequence[str]:
        """Return the start of a command that runs with this clock."""
        return (
            "env",
            f"LD_PRELOAD={find_library()}",
            f"FAKETIME_TIMESTAMP_FILE={self._files.get(name, self._files[DATABASE])}",
            "FAKETIME_NO_CACHE=1",  # processes that share a clock must see a step together
            "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "FAKETIME_FORCE_MONOTONIC_FIX=0",
            "FAKETIME_DISABLE_SHM=1",  # a killed process would leave it behind
            "NO_FAKE_STAT=1",
        )

    def node_argv(self, name: str, argv: Sequence[str]) -> Sequence[str]:
        """Give its clock to a node that is started with ``python -m``."""
        python, option, *arguments = argv
        assert option == "-m", argv
        return (*self.prefix(name), python, "-c", _RUN_MODULE, *arguments)

    async def step(self, rng: random.Random) -> str:
        """Make a clock wrong for some seconds, and describe that. Half are the database's."""
        name = rng.choice(self._nodes) if self._nodes and rng.random() < 0.5 else DATABASE
        offset_s = rng.choice(OFFSETS_S) * rng.choice((1, -1))
        with self._wrong(name, offset_s):
            await asyncio.sleep(rng.uniform(1.0, 8.0))
        return f"{name} {offset_s:+d} s"

    @contextlib.contextmanager
    def _wrong(self, name: str, offset_s: int) -> Iterator[None]:
        self._set(name, offset_s)
        try:
            yield
        finally:
            self._set(name, 0)

    def _set(self, name: str, offset_s: int) -> None:
        unfinished = self._files[name].with_suffix(".new")
        unfinished.write_text(f"{offset_s:+d}\n")
        unfinished.replace(self._files[name])
