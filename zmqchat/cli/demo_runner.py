"""`zmqchat demo`: runs the made-up shop in a temporary folder, until a signal stops it."""

import asyncio
import contextlib
import os
import select
import shlex
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from zmqchat.cli.demo_cluster import Demo, running_demo
from zmqchat.cli.terminal import echo
from zmqchat.demo import customers
from zmqchat.demo.failover.control import ActionRefusedError, Failover
from zmqchat.demo.failover.routes import PATH
from zmqchat.errors import ZmqchatError

_STDIN = 0
_OFFER = "Press Enter to kill the node that the desk uses, and see the chat continue."
_RECOVERY_OFFERS = {
    "killed": "Press Enter to restart the killed node.",
    "frozen": "Press Enter to thaw the frozen node.",
}


def run() -> None:
    try:
        asyncio.run(_run_until_signal())
    except ExceptionGroup as group:
        raise _first_error(group) from None
    program = "zmqchat" if shutil.which("zmqchat") else f"{shlex.quote(sys.executable)} -m zmqchat"
    _print(f"The demo's data is deleted. To start your own chat: {program} up")


def _first_error(error: Exception) -> Exception:
    return _first_error(error.exceptions[0]) if isinstance(error, ExceptionGroup) else error


@contextlib.contextmanager
def _stop_signal() -> Iterator[asyncio.Event]:
    """Yield an event that signals set. After the block, they cannot change the exit status."""
    loop, stop = asyncio.get_running_loop(), asyncio.Event()
    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
    for number in numbers:
        if signal.getsignal(number) is not signal.SIG_IGN:
            # Not add_signal_handler: closing the loop would restore the default action.
            signal.signal(number, lambda *_: loop.call_soon_threadsafe(stop.set))
    try:
        yield stop
    finally:
        for number in numbers:
            signal.signal(number, signal.SIG_IGN)


async def _run_until_signal() -> None:
    with _stop_signal() as stop, tempfile.TemporaryDirectory(prefix="zmqchat-demo-") as folder:
        _print("Starting two nodes and filling a made-up shop ...")
        _isolate_environment(folder)
        async with asyncio.TaskGroup() as tasks:
            demo = tasks.create_task(_run_demo(Path(folder)))
            await stop.wait()
            _print("\nStopping ...")
            demo.cancel()


def _isolate_environment(folder: str) -> None:
    """Hide the variables of a real installation, and keep temporary files in ``folder``."""
    for name in list(os.environ):
        if name.startswith("ZMQCHAT_") or name.lower().endswith("_proxy"):
            del os.environ[name]
    os.environ["TMPDIR"] = folder


async def _run_demo(folder: Path) -> None:
    async with running_demo(folder, _print) as demo, asyncio.TaskGroup() as tasks:
        await demo.failover.start_conversation()
        has_written = asyncio.Event()
        for script in customers.SCRIPTS:
            tasks.create_task(_play(script, demo, has_written))
        await has_written.wait()  # the desk opens on the first customer's chat
        await _run_terminal(demo.failover, demo.website)
        await asyncio.Future()  # until cancelled


async def _play(script: customers.Script, demo: Demo, has_written: asyncio.Event) -> None:
    shop = f"{demo.website}/shop"
    try:
        await customers.play(script, demo.chat, demo.shop.site_token, shop, has_written)
    except ZmqchatError as error:  # blocked or erased at the desk, for example
        if not has_written.is_set():
            raise
        _print(f"The scripted customer {script.name} has left: {error}")


async def _run_terminal(failover: Failover, website: str) -> None:
    """Print the links, and kill or recover a node at each Enter. Return without a terminal."""
    _print("Ready. No e-mail leaves this machine. Ctrl-C stops the demo and deletes its data.")
    links = (
        f"\nThe shop and its chat: {website}/shop"
        f"\nThe desk:              {website}/desk"
        f"\nOpen the demo:         {website}{PATH}"
    )
    if not os.isatty(_STDIN):
        _print(links)
        return
    signal.signal(signal.SIGTTIN, signal.SIG_IGN)  # reading must not suspend a background job
    while True:
        await failover.idle.wait()
        failed = failover.failed_node
        prompt = _RECOVERY_OFFERS[failed.state] if failed else f"{_OFFER}\n{links}"
        await _prompt(prompt, failover)
        if not failover.idle.is_set():
            continue
        if not _read_line():
            return  # the end of the input
        try:
            if failed and failed.state == "frozen":
                failover.thaw(failed)
            elif failed:
                failover.restart(failed)
            else:
                failover.kill(failover.desk_node)
        except ActionRefusedError as error:
            _print(str(error))


async def _prompt(text: str, failover: Failover) -> None:
    """Print ``text``, and wait for input, or for a button of the page."""
    while _read_line():
        pass  # typed before the prompt
    _print(text)
    loop, answered = asyncio.get_running_loop(), asyncio.Event()
    failover.on_action = answered.set
    loop.add_reader(_STDIN, answered.set)
    try:
        await answered.wait()
    finally:
        loop.remove_reader(_STDIN)


def _read_line() -> bytes:
    """Return a line if one was typed, without waiting."""
    with contextlib.suppress(OSError):  # the terminal was closed, or belongs to another job
        if select.select([_STDIN], [], [], 0)[0]:
            return os.read(_STDIN, 4096)
    return b""


def _print(text: str) -> None:
    with contextlib.suppress(OSError):  # the terminal or the pipe was closed
        echo(text)
