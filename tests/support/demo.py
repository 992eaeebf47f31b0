"""Runs `zmqchat demo`, and checks that it leaves nothing behind."""

import contextlib
import os
from collections.abc import Iterator
from pathlib import Path

from tests.support.linux import require_linux
from tests.support.processes import Process, wait_until

LINK = r"Open the demo: +(http://localhost:\d+)/failover"


@contextlib.contextmanager
def demo_process(folder: Path, *program: str, **env: str) -> Iterator[Process]:
    """Run the demo in a directory with an invalid nodes.yaml, which it must ignore."""
    require_linux()
    home = folder / "home"
    home.mkdir()
    (home / "nodes.yaml").write_text("[")
    env |= {"HOME": str(home), "TMPDIR": str(home)}
    with Process(folder / "demo.log", (*program, "demo"), cwd=home, env=env) as process:
        yield process
    assert "Traceback" not in process.output, process.output
    assert [file.name for file in home.iterdir()] == ["nodes.yaml"]
    wait_until(lambda: not processes_in(home), "no process", state=lambda: processes_in(home))


def processes_in(folder: Path) -> list[str]:
    """The ids of the processes that have this working directory."""
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):  # noqa: PTH208
        with contextlib.suppress(OSError):
            if Path(f"/proc/{pid}/cwd").readlink() == folder:
                found.append(pid)
    return found
