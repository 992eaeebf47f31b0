"""Installs the model in a child process, so that a node keeps neither its memory nor its imports.

The child prints its progress in percent, one number per line. Any other line is an error.
"""

import asyncio
import os
import signal
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

from zmqchat.children import ChildProcess, start_child
from zmqchat.config.proxy import PROXY_VARIABLES
from zmqchat.features.suggestions.model.files import ModelError
from zmqchat.file_access import describe_os_error
from zmqchat.process import exit_with_parent
from zmqchat.tasks import wait_shared

_NICENESS = 10
_STOP_TIMEOUT_S = 2.0
_VARIABLES = (
    *(*PROXY_VARIABLES, "HF_ENDPOINT", "HF_HUB_DOWNLOAD_TIMEOUT"),
    *("HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"),
)


async def install(folder: Path, proxy: str | None, on_progress: Callable[[float], object]) -> None:
    """Raises `ModelError` or `OSError`. ``on_progress`` is called in another thread."""
    process = start_child(
        __name__, str(os.getpid()), str(folder), proxy or "", variables=_VARIABLES
    )
    following = asyncio.ensure_future(asyncio.to_thread(_follow, process, on_progress))
    try:
        error = await wait_shared(following)
    except asyncio.CancelledError:
        process.terminate()
        await asyncio.wait([following], timeout=_STOP_TIMEOUT_S)
        process.kill()
        await following
        raise
    if process.returncode:
        raise ModelError(error or f"the download exited with {process.returncode}; see the log")


def _follow(process: ChildProcess, on_progress: Callable[[float], object]) -> str:
    """Wait for the process to exit, and return its error message."""
    errors = []
    lines: Iterable[bytes] = process.stdout or ()
    with process:
        for line in (raw.decode(errors="replace").strip() for raw in lines):
            if line.isdecimal():
                on_progress(int(line) / 100)
            else:
                errors.append(line)
    return " ".join(errors)


def _report(line: object) -> None:
    print(line, flush=True)  # noqa: T201


def _main(parent: str, folder: str, proxy: str) -> int:
    from zmqchat.features.suggestions.model import installation  # noqa: PLC0415 - not in a node

    exit_with_parent(int(parent))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # deletes the partial download
    os.nice(_NICENESS)
    try:
        installation.install(Path(folder), lambda done: _report(int(done * 100)), proxy=proxy)
    except ModelError as error:
        _report(error)
    except OSError as error:
        _report(f"{folder}: {describe_os_error(error)}")
    else:
        return 0
    return 1


if __name__ == "__main__":
    sys.exit(_main(*sys.argv[1:]))
