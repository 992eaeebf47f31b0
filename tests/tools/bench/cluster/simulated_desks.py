"""Controls the simulated desks in the folder ``desks``, which share Node.js processes."""

import asyncio
import contextlib
import itertools
import json
from asyncio.subprocess import PIPE, Process
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any, Protocol

from tests.support.isolation import locate
from tests.support.processes import PATIENCE_S, ROOT
from tests.tools.bench.servers import BenchError

MISSING = "Node.js or the packages of the simulated desks are missing"
_PROGRAM = Path(__file__).parent / "desks" / "main.mjs"
_TIMEOUT_S = 3 * PATIENCE_S  # hundreds of desks can saturate the machine
_MAX_LINE_BYTES = 2**26
_HEAP = ("--max-old-space-size=8192", "--max-semi-space-size=64")


class Desk(Protocol):
    """Calls a method of the class in ``desks/desk.mjs``."""

    async def __call__(self, method: str, *arguments: object) -> Any: ...


def is_installed() -> bool:
    return locate("node") is not None and (ROOT / ".venv/desks/installed").exists()


class DeskProcess:
    """Matches the responses of the process to its calls."""

    def __init__(self, process: Process) -> None:
        self.pid = process.pid
        self._process = process
        self._ids = itertools.count()
        self._pending: dict[int, asyncio.Future[Any]] = {}
        self.reader = asyncio.create_task(self._read())

    async def call(self, user: str, method: str, *arguments: object) -> Any:
        assert self._process.stdin is not None
        number = next(self._ids)
        result = self._pending[number] = asyncio.Future()
        if not self.reader.done():
            line = json.dumps([number, user, method, arguments])
            self._process.stdin.write(f"{line}\n".encode())
        either = (result, self.reader)
        await asyncio.wait(either, timeout=_TIMEOUT_S, return_when=asyncio.FIRST_COMPLETED)
        if not result.done():
            cause = "crashed" if self.reader.done() else "timed out"
            raise BenchError(f"the desk of {user} {cause} in {method} {arguments[:1]}")
        return result.result()

    async def _read(self) -> None:
        assert self._process.stdout is not None
        async for line in self._process.stdout:
            number, result = json.loads(line)
            self._pending.pop(number).set_result(result)


@contextlib.asynccontextmanager
async def run_desks(program: Path = _PROGRAM) -> AsyncIterator[DeskProcess]:
    command = (locate("node"), *_HEAP, str(program))
    process = await asyncio.create_subprocess_exec(
        *command, stdin=PIPE, stdout=PIPE, limit=_MAX_LINE_BYTES
    )
    desks = DeskProcess(process)
    try:
        yield desks
    finally:
        assert process.stdin is not None
        process.stdin.close()
        await process.wait()
        await desks.reader
