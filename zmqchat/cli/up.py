"""`zmqchat up`: runs the whole cluster on one machine, as child processes with a combined log.

- Stages start one after the other, each when the previous one is ready, and stop in reverse
  order: nodes need their forwarders until they have stopped.
- Children run in their own sessions, so Ctrl-C in a terminal reaches only this process, which
  stops them in order. If this process is killed, its children are too (see `exit_with_parent`).
- In a terminal the start is brief, so that the link stands out: it lists the pages of one node, and
  omits that the nodes find each other. A pipe or a file gets every line.
"""

import asyncio
import contextlib
import errno
import os
import signal
import socket
import sys
from collections.abc import Callable, Sequence
from pathlib import Path

import click

from zmqchat.cli.config_file import DEFAULT_PORT, find_file
from zmqchat.cli.supervisor import Child, Program, Timeouts, describe_exit
from zmqchat.cli.terminal import echo
from zmqchat.config import NODE_VARIABLE, Config
from zmqchat.config.joining import host_node_name
from zmqchat.errors import ZmqchatError
from zmqchat.log import format_json_line, timestamp
from zmqchat.process import EXIT_REPLACED, install_sighup_handler
from zmqchat.store.accounts.accounts import LINK_MINUTES, create_link, get
from zmqchat.store.db.transactions import open_database

_COLOURS = ("cyan", "yellow", "green", "magenta", "blue", "bright_cyan", "bright_yellow")


def default_address() -> str:
    """Return the node address to use when there is no configuration file.

    Falls back to a free port if the default port is taken.
    """
    for port in (DEFAULT_PORT, 0):
        with socket.socket() as listener, contextlib.suppress(OSError):
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # as nodes do
            listener.bind(("127.0.0.1", port))
            return f"127.0.0.1:{listener.getsockname()[1]}"
    return f"127.0.0.1:{DEFAULT_PORT}"  # binding failed; the node will report the error


def build_stages(config: Config, file: Path | None, *, insecure: bool) -> list[list[Program]]:
    """Return the programs to run, in two stages: the forwarders, then the nodes."""

    def make_program(kind: str, name: str, without_file: Sequence[str], *flags: str) -> Program:
        source = without_file if file is None else ("--config", str(file))
        common = (*source, "--name", name, "--parent", str(os.getpid()))
        # -P: never import modules from the current directory, where others may be able to write.
        return Program(name, (sys.executable, "-P", "-m", "zmqchat", kind, *common, *flags))

    forwarders = config.forwarders if config.mesh.topology == "forwarder" else []
    mesh_flags = ["--insecure"] if config.mesh.insecure else []
    flags = ["--insecure"] if insecure else []
    nodes = {node.name: node.http for node in config.nodes} or {
        os.environ.get(NODE_VARIABLE) or host_node_name(): config.join.http
    }
    return [
        [
            make_program(
                "forwarder", one.name, ["--xsub", one.xsub, "--xpub", one.xpub, *mesh_flags]
            )
            for one in forwarders
        ],
        [make_program("node", name, ["--only", http], *flags) for name, http in nodes.items()],
    ]


def make_welcome(config: Config, file: Path | None) -> Callable[[str], list[str]]:
    """Return a function that builds the final startup lines from a node's URL."""

    def build_lines(url: str) -> list[str]:
        result = []
        if file is None and (default_file := find_file()) is not None:
            result.append(
                f"other commands use {default_file}; to create a configuration, run: zmqchat init"
            )
        elif file is None:
            result.append("optional, to change ports or the database: zmqchat init")
        if config.auth.mode == "accounts":
            result += _sign_in_lines(config, url)  # last, where they are easiest to find
        return result

    return build_lines


def _sign_in_lines(config: Config, url: str) -> list[str]:
    """Return lines with a sign-in link for the desk account, which has no password at first."""
    try:
        with open_database(config.database) as transactions:
            token = create_link(transactions, config.support.account)
            account = get(transactions.reader, config.support.account)
    except ZmqchatError as error:
        return [f"cannot create a sign-in link for the desk: {error}"]
    link = f"{url}/sign-in#link={token}"
    greeting = [
        "",
        "Welcome! Open the link below in your browser to set up your chat and try it.",
        'The "desk" is the page where you answer your customers.',
        "Keep this window open. Ctrl-C stops the chat; the next start prints a new link.",
        "",
    ]
    return [
        *(() if account.password_version else greeting),
        f"sign in to the desk (one-time link, valid for {LINK_MINUTES} min): {link}",
    ]


def run(
    programs: Sequence[Sequence[Program]],
    timeouts: Timeouts = Timeouts(),  # noqa: B008 - frozen
    *,
    welcome: Callable[[str], Sequence[str]] = lambda _: (),
    as_json: bool = False,
) -> int:
    """Run programs in stages until a stop signal or a failed start. Return the exit code.

    Once all programs are ready, ``welcome`` is called with a node's URL, and returns extra lines to
    print; it may block. Set ``as_json`` if the programs log JSON, so that this process does too.
    """
    return asyncio.run(_ClusterRunner(programs, timeouts, welcome, as_json=as_json).run())


class _ClusterRunner:
    """Starts child processes in stages, and stops them in reverse order."""

    def __init__(
        self,
        programs: Sequence[Sequence[Program]],
        timeouts: Timeouts,
        welcome: Callable[[str], Sequence[str]],
        *,
        as_json: bool,
    ) -> None:
        self._welcome = welcome
        self._as_json = as_json
        self._is_brief = not as_json and os.isatty(1)  # until the start is complete
        self._programs = programs
        self._timeouts = timeouts
        self._stages: list[dict[Child, asyncio.Task[int]]] = []
        self._exit_code: int | None = None  # set as soon as everything must stop
        self._state_changed = asyncio.Event()
        names = [program.name for stage in programs for program in stage]
        self._colours = {name: _COLOURS[i % len(_COLOURS)] for i, name in enumerate(names)}

    async def run(self) -> int:
        install_sighup_handler()
        loop = asyncio.get_running_loop()
        loop.add_signal_handler(signal.SIGHUP, self._on_sighup)
        for number in (signal.SIGINT, signal.SIGTERM):
            if signal.getsignal(number) is not signal.SIG_IGN:
                loop.add_signal_handler(number, self._on_signal)
        try:
            for stage in self._programs:
                self._stages.append(dict(map(self._launch, stage)))
                await self._wait_until(self._are_all_ready)
            await self._print_welcome()
            self._is_brief = False
            await self._wait_until(lambda: False)  # returns once an exit code is set
        finally:
            await self._stop_all()
        return self._exit_code or 0

    def _launch(self, program: Program) -> tuple[Child, asyncio.Task[int]]:
        child = Child(program, self._timeouts, self._write_line, self._log, self._state_changed.set)
        task = asyncio.create_task(child.supervise(), name=program.name)
        task.add_done_callback(self._on_child_exit)
        return child, task

    def _children(self) -> list[Child]:
        return [child for stage in self._stages for child in stage]

    def _are_all_ready(self) -> bool:
        """Whether all children are ready, ignoring nodes that a newer instance has replaced."""
        return all(
            child.was_ready or task.done()
            for stage in self._stages
            for child, task in stage.items()
        )

    async def _wait_until(self, condition: Callable[[], bool]) -> None:
        while self._exit_code is None and not condition():
            self._state_changed.clear()
            await self._state_changed.wait()

    async def _print_welcome(self) -> None:
        if self._exit_code is not None:
            return
        urls = {child.name: child.url for child in self._children() if child.url is not None}
        for url in dict.fromkeys(urls.values()):
            names = ", ".join(name for name in urls if urls[name] == url)
            self._write_line("up", f"customer {url}/  desk {url}/desk  ({names})")
            if self._is_brief:
                break
        if urls:
            for line in await asyncio.to_thread(self._welcome, next(iter(urls.values()))):
                if line or not self._as_json:
                    self._write_line("up", line)

    # -- stopping -------------------------------------------------------------------------------

    def _on_signal(self) -> None:
        if self._exit_code is None:
            self._log("stopping; a second signal kills all processes immediately")
            self._stop(0)
        else:
            for child in self._children():
                child.kill()

    def _on_sighup(self) -> None:
        if install_sighup_handler().handle():
            self._stop(0)
        else:
            for child in self._children():
                child.send_sighup()

    def _on_child_exit(self, task: asyncio.Task[int]) -> None:
        if task.cancelled():
            return
        code = 1 if task.exception() else task.result()  # `_stop_all` raises the exception
        outcome = "was replaced" if code == EXIT_REPLACED else "did not start"
        if code == EXIT_REPLACED:
            name = task.get_name()
            self._log(f"to run {name} here, stop its other instance, then restart zmqchat up")
        stage_tasks = next(stage for stage in self._stages if task in stage.values()).values()
        if code == EXIT_REPLACED and not all(other.done() for other in stage_tasks):
            self._log(
                f"{task.get_name()} {outcome} and {describe_exit(code)};"
                " the other nodes keep running"
            )
            self._state_changed.set()
            return
        self._log(f"{task.get_name()} {outcome} and {describe_exit(code)}; stopping")
        self._stop(code)

    def _stop(self, code: int) -> None:
        if self._exit_code is None:
            self._exit_code = code
            self._state_changed.set()

    async def _stop_all(self) -> None:
        outcomes: list[int | BaseException] = []
        for stage in reversed(self._stages):
            for task in stage.values():
                task.cancel()
            outcomes += await asyncio.gather(*stage.values(), return_exceptions=True)
        for outcome in outcomes:
            if isinstance(outcome, Exception):  # a bug, not the cancellation
                raise outcome

    # -- the log --------------------------------------------------------------------------------

    def _log(self, event: str) -> None:
        """Log a supervisor message, timestamped in the same format as the children's output."""
        self._write_line("up", event if self._as_json else f"{timestamp()} {event}")

    def _write_line(self, name: str, line: str) -> None:
        if self._is_brief and line.endswith(" joined the cluster"):
            return
        label = ""
        if not self._as_json:
            width = max(map(len, self._colours), default=0)
            label = click.style(f"{name:{width}} |", fg=self._colours.get(name), bold=name == "up")
            line = f" {line}"
        elif not line.startswith("{"):  # children log JSON lines
            line = format_json_line(name, line, logger=__name__)
        try:
            echo(line, label=label)
        except OSError as error:
            if error.errno not in (errno.EPIPE, errno.EIO):
                return  # on other errors, such as a full disk, drop the line
            # Stop the cluster: the terminal or the pipe (to `tee`, for example) was closed.
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
            self._stop(1)
