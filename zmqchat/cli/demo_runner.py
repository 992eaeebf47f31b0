"""`zmqchat demo`: runs the made-up shop in a temporary folder, until a signal stops it."""

from __future__ import annotations

import asyncio
import contextlib
import os
import select
import signal
import tempfile
from pathlib import Path

import click

from zmqchat.cli.demo_cluster import Demo, DemoCluster, running_demo
from zmqchat.demo import customers
from zmqchat.errors import ZmqchatError

_STDIN = 0
_OFFER = "Press Enter to kill the node that the desk uses, and see the chat continue."


def run() -> None:
    try:
        asyncio.run(_run_until_signal())
    except ExceptionGroup as group:
        raise _first_error(group) from None
    _print("The demo's data is deleted. To start your own chat: zmqchat up")


def _first_error(error: Exception) -> Exception:
    return _first_error(error.exceptions[0]) if isinstance(error, ExceptionGroup) else error


async def _run_until_signal() -> None:
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) is not signal.SIG_IGN:
            asyncio.get_running_loop().add_signal_handler(number, stop.set)
    _print("Starting two nodes and filling a made-up shop ...")
    with tempfile.TemporaryDirectory(prefix="zmqchat-demo-") as folder:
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
        for script in customers.SCRIPTS:
            tasks.create_task(_play(script, demo))
        await _run_terminal(demo.cluster, demo.website)
        await asyncio.Future()  # until cancelled


async def _play(script: customers.Script, demo: Demo) -> None:
    try:
        await customers.play(
            script, demo.cluster.urls, demo.shop.site_token, f"{demo.website}/shop"
        )
    except ZmqchatError as error:  # blocked or erased at the desk, for example
        _print(f"The scripted customer {script.name} has left: {error}")


async def _run_terminal(cluster: DemoCluster, website: str) -> None:
    """Print the links, and kill a node at each Enter. Return if there is no terminal to read."""
    _print("Ready. No e-mail leaves this machine. Ctrl-C stops the demo and deletes its data.")
    links = f"\nThe shop and its chat: {website}/shop\nOpen the desk:         {website}/desk"
    if not os.isatty(_STDIN):
        _print(links)
        return
    signal.signal(signal.SIGTTIN, signal.SIG_IGN)  # reading must not suspend a background job
    while await _prompt(f"{_OFFER}\n{links}"):
        await cluster.kill_desk_node()


async def _prompt(text: str) -> bool:
    """Print ``text`` and wait for Enter. Return False at the end of the input."""
    while _read_line():
        pass  # typed before the prompt
    _print(text)
    loop, readable = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(_STDIN, readable.set)
    try:
        await readable.wait()
    finally:
        loop.remove_reader(_STDIN)
    return bool(_read_line())


def _read_line() -> bytes:
    """Return a line if one was typed, without waiting."""
    with contextlib.suppress(OSError):  # the terminal was closed, or belongs to another job
        if select.select([_STDIN], [], [], 0)[0]:
            return os.read(_STDIN, 4096)
    return b""


def _print(text: str) -> None:
    with contextlib.suppress(OSError):  # the terminal or the pipe was closed
        click.echo(text)
