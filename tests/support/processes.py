"""Real processes for tests: nodes, forwarders, or any other command.

Output goes to a file that is shown on failure. A process still running at the end of its
``with`` block is asked to stop, and killed if it does not, which fails the test. Nodes and
forwarders also die with the tests.
"""

from __future__ import annotations

import copy
import os
import re
import signal
import ssl
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Self, TypeVar

import yaml

from tests.support.forkserver import Child, ForkServer
from tests.support.ports import free_endpoint
from tests.support.resource import Resource
from tests.support.template_database import copy_template

# Timeout of every wait; generous, so that tests also pass on a slow machine.
PATIENCE_S = float(os.environ.get("ZMQCHAT_PATIENCE_S", "120"))
POLL_S = 0.01
SHOWN_CHARS = 5000  # how much of a log is shown when a test fails

ROOT = Path(__file__).parents[2]
ANY_PORT = "tcp://127.0.0.1:0"
ZMQCHAT = (sys.executable, "-m", "zmqchat")
NOT_INHERITED = ("ZMQCHAT_", "PYTHONASYNCIODEBUG", "NO_COLOR", "FORCE_COLOR")

# One machine simulates thousands of clients, under unauthenticated names.
NO_LIMITS = {
    **{
        role: {
            "messages_per_s": 1e6,
            "message_burst": 1_000_000,
            "connections_per_user": 100_000,
            "scheduled_messages": 1_000_000,
        }
        for role in ("customer", "agent")
    },
    "connections_per_address": 1_000_000,
    "half_open_per_address": 1_000_000,
    "half_open": 1_000_000,
    "handshakes_per_s": 1e6,
    "handshakes_per_address_per_s": 1e6,
    "tls_connections_per_address_per_s": 1e6,
    "requests_per_address_per_s": 1e6,
    "pages_per_address_per_s": 1e6,
    "identities_per_address_per_min": 1e6,
}
DEFAULTS = {"cluster": "test", "auth": {"mode": "open"}, "limits": NO_LIMITS}

T = TypeVar("T")
Config = dict[str, Any]  # the contents of a nodes.yaml
OwnArgv = Callable[[str, Sequence[str]], Sequence[str]]  # a node's command, by its name


def wait_until(
    attempt: Callable[[], T],
    what: str,
    *,
    state: Callable[[], object],
    within_s: float = PATIENCE_S,
    every_s: float = POLL_S,
) -> T:
    """Return the first truthy result of ``attempt``, or fail with the last state."""
    deadline = time.monotonic() + within_s
    while not (answer := attempt()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {within_s:g} s for {what}; last state:\n{state()}")
        time.sleep(every_s)
    return answer


def unverified_tls() -> ssl.SSLContext:
    """A client TLS context that accepts any certificate, including test certificates."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # loads no CA certificates, which is slow
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def read_thread_files(pid: int | str, name: str) -> list[str]:
    """Read the /proc file ``name`` for each thread of a process; Linux only."""
    texts = []
    for file in Path(f"/proc/{pid}/task").glob(f"*/{name}"):
        with suppress(OSError):  # the thread has exited
            texts.append(file.read_text())
    return texts


class Process:
    """A running command and its output; stopped when its ``with`` block exits."""

    def __init__(
        self,
        log: Path,
        argv: Sequence[str],
        *,
        env: Mapping[str, str] | None = None,
        cwd: Path | None = None,
    ) -> None:
        inherited = {k: v for k, v in os.environ.items() if not k.startswith(NOT_INHERITED)}
        self._log = log
        self._seen = log.stat().st_size if log.exists() else 0
        given = {**inherited, "PYTHONPATH": str(ROOT), **(env or {})}
        self._popen: subprocess.Popen[bytes] | Child
        if sys.platform == "linux" and tuple(argv[: len(ZMQCHAT)]) == ZMQCHAT:
            args = argv[len(ZMQCHAT) :]
            self._popen = _forkserver.start(args, env=given, cwd=cwd, log=log)
            return
        with log.open("ab") as output:
            self._popen = subprocess.Popen(
                argv,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,  # so that Ctrl-C reaches only pytest
                env=given,
                cwd=cwd,
            )

    @property
    def pid(self) -> int:
        """The process id, which is also the process group id."""
        return self._popen.pid

    @property
    def returncode(self) -> int | None:
        """The exit code, the negated signal number if killed, or None while running."""
        return self._popen.poll()

    @property
    def output(self) -> str:
        """The combined stdout and stderr so far."""
        with self._log.open("rb") as file:
            file.seek(self._seen)
            return file.read().decode(errors="replace")

    @property
    def output_tail(self) -> str:
        return self.output[-SHOWN_CHARS:]

    def expect(self, pattern: str, within_s: float = PATIENCE_S) -> re.Match[str]:
        """Wait for a line of output that fully matches the pattern."""
        whole = re.compile(rf"^{pattern}$", re.MULTILINE)

        def found() -> re.Match[str] | None:
            ended = self.returncode is not None  # check first: it may write just before exiting
            if (match := whole.search(self.output)) is None and ended:
                raise AssertionError(
                    f"ended with {self.returncode} before a line {pattern!r}:\n{self.output_tail}"
                )
            return match

        match = wait_until(
            found, f"a line {pattern!r}", state=lambda: self.output_tail, within_s=within_s
        )
        assert match is not None
        return match

    def cpu_s(self) -> float:
        """CPU seconds that its threads have used, to the nanosecond."""
        return sum(int(text.split()[0]) for text in read_thread_files(self.pid, "schedstat")) / 1e9

    def rss_kib(self) -> int:
        """Resident memory now, in KiB."""
        status = Path(f"/proc/{self.pid}/status").read_text()
        return int(status.partition("VmRSS:")[2].split()[0])

    def send(self, number: signal.Signals) -> None:
        self._popen.send_signal(number)

    def wait(self, within_s: float = PATIENCE_S) -> int:
        try:
            return self._popen.wait(within_s)
        except subprocess.TimeoutExpired:
            raise AssertionError(
                f"process {self.pid} still runs after {within_s:g} s:\n{self.output_tail}"
            ) from None

    def stop(self, within_s: float = PATIENCE_S) -> int:
        self.send(signal.SIGTERM)
        return self.wait(within_s)

    def kill(self) -> None:
        self._popen.kill()
        self._popen.wait()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        try:
            if self.returncode is None:
                self.send(signal.SIGCONT)  # a test may have frozen it
                self.stop()
        except AssertionError:
            if kind is None:
                raise
        finally:
            self.kill()


class ClusterProcesses(Resource):
    """A cluster of real processes in a separate folder, on ephemeral ports.

    Forwarders are called f1, f2 …, nodes n1, n2 …; any other name is a node that is not listed.
    ``settings`` are additional keys of nodes.yaml, and override `DEFAULTS`. ``own_config``
    builds each node's configuration from its name and the common one, ``own_argv`` its command.
    ``keys_file`` holds the mesh keys. A ``shared`` cluster serves several tests, which may
    restart its processes. Nodes of another version, by ``own_argv``, create their own database.
    """

    def __init__(
        self,
        folder: Path,
        *,
        nodes: int = 2,
        topology: str = "direct",
        forwarders: int = 0,
        own_config: Callable[[str, Config], Config] | None = None,
        own_argv: OwnArgv | None = None,
        shared: bool = False,
        keys_file: Path | None = None,
        **settings: object,
    ) -> None:
        self.folder = folder
        self.config_file = folder / "nodes.yaml"
        self.database = folder / "zmqchat.db"
        self.url_of: dict[str, str] = {}  # public URL by node name
        self.processes: dict[str, Process] = {}  # the latest process by name
        self._endpoints = {
            f"f{i}": (free_endpoint(), free_endpoint()) for i in range(1, forwarders + 1)
        }
        self._nodes = [f"n{i}" for i in range(1, nodes + 1)]
        self._own_config = own_config
        self._own_argv = own_argv or (lambda _, argv: argv)
        self._use_template = own_argv is None and "database" not in settings
        self._shared = shared
        self._keys_file = keys_file
        mesh = {"topology": topology, **({"keys_file": str(keys_file)} if keys_file else {})}
        self._settings = {**DEFAULTS, "mesh": mesh, **settings}

    @property
    def forwarders(self) -> list[str]:
        return list(self._endpoints)

    def endpoints(self, name: str) -> tuple[str, str]:
        """The endpoints that a forwarder has bound: (xsub, xpub)."""
        return self._endpoints[name]

    @property
    def nodes(self) -> list[str]:
        return list(self._nodes)

    @property
    def urls(self) -> list[str]:
        """The public URLs, n1 first; a restarted node may have a different port."""
        return [self.url_of[name] for name in self._nodes]

    def start(self, *names: str) -> None:
        """Start or restart these forwarders and nodes, and wait until they are ready."""
        self.launch(*names)
        self.await_ready(*names)

    def launch(self, *names: str) -> None:
        """Start these processes without waiting; call from the main thread.

        The kernel kills a child that asked to die with its parent when the thread that started
        it exits.
        """
        for name in names:
            assert name not in self.processes or self.processes[name].returncode is not None
            self.processes[name] = Process(self._log(name), self._argv(name))

    def await_ready(self, *names: str) -> None:
        """Wait until these processes are ready; safe in any thread."""
        for name in names:
            self._await_ready(name)

    def await_all_joined(self) -> None:
        """Wait until every running node has discovered every other."""
        running = [name for name in self._nodes if self.processes[name].returncode is None]
        others = len(running) - 1
        wait_until(
            lambda: all(self.peers_of(name) == others for name in running),
            f"each of {len(running)} nodes to hear {others} others",
            state=lambda: {name: self.peers_of(name) for name in running},
        )

    def peers_of(self, name: str) -> int:
        """The number of peers that a node reports in its metrics."""
        url = f"{self.url_of[name]}/metrics"
        with urllib.request.urlopen(url, timeout=PATIENCE_S, context=unverified_tls()) as answer:
            text = answer.read().decode()
        match = re.search(r"^zmqchat_mesh_peers ([0-9.]+)$", text, re.MULTILINE)
        assert match is not None, text
        return int(float(match[1]))

    def stop(self, *names: str) -> None:
        """Stop these processes gracefully; fail unless each exits with code 0."""
        for name in names:
            self.processes[name].send(signal.SIGTERM)
        for name in names:
            code = self.processes[name].wait()
            assert code == 0, f"{name} ended with {code}:\n{self.processes[name].output_tail}"

    def kill(self, *names: str) -> None:
        for name in names:
            self.processes[name].kill()

    def send(self, name: str, number: signal.Signals) -> None:
        self.processes[name].send(number)

    def log(self, name: str) -> str:
        """The output of a node or forwarder across all its restarts."""
        return self._log(name).read_text(errors="replace")

    def held(self) -> Iterator[None]:
        if self._shared:
            _shared_clusters.append(self)
        try:
            self.start(*self.forwarders)
            self._write_config()
            if self._use_template:
                copy_template(self.database)
            self.start(*self.nodes)
            self.await_all_joined()
            yield
            self._stop_all()
        finally:
            self.kill(*self.processes)
            if self._shared:
                _shared_clusters.remove(self)

    def _stop_all(self) -> None:
        nodes = [name for name in self.processes if name not in self._endpoints]
        for group in (nodes, self.forwarders):
            running = [name for name in group if self.processes[name].returncode is None]
            for name in running:
                self.send(name, signal.SIGCONT)
            self.stop(*running)
        for name in self.processes:
            assert "Traceback (most recent call last)" not in self.log(name), self.log(name)

    def _log(self, name: str) -> Path:
        return self.folder / f"{name}.log"

    def _argv(self, name: str) -> Sequence[str]:
        common = ("--name", name, "--parent", str(os.getpid()))
        if name in self._endpoints:
            xsub, xpub = self._endpoints[name]
            keys = ("--keys-file", str(self._keys_file)) if self._keys_file else ()
            return (*ZMQCHAT, "forwarder", *common, "--xsub", xsub, "--xpub", xpub, *keys)
        unlisted = () if name in self._nodes else ("--http", "127.0.0.1:0")
        argv = (*ZMQCHAT, "node", *common, "--config", str(self._config_of(name)), *unlisted)
        return self._own_argv(name, argv)

    def _await_ready(self, name: str) -> None:
        process = self.processes[name]
        if name in self._endpoints:
            process.expect("{} ready: xsub {} xpub {}".format(name, *self._endpoints[name]))
        else:
            self.url_of[name] = process.expect(rf"{name} ready: (https?://\S+) mesh .+")[1]

    def _write_config(self) -> None:
        config: Config = {
            "database": f"sqlite:///{self.database}",
            **self._settings,
            "forwarders": [
                {"name": name, "xsub": xsub, "xpub": xpub}
                for name, (xsub, xpub) in self._endpoints.items()
            ],
            "nodes": [{"name": name, "http": "127.0.0.1:0"} for name in self._nodes],
        }
        self.config_file.write_text(yaml.safe_dump(config))
        if self._own_config is not None:
            for name in self._nodes:
                own = self._own_config(name, copy.deepcopy(config))
                self._config_of(name).write_text(yaml.safe_dump(own))

    def _config_of(self, name: str) -> Path:
        has_own = self._own_config is not None and name in self._nodes
        return self.folder / f"{name}.yaml" if has_own else self.config_file


_forkserver = ForkServer()
_shared_clusters: list[ClusterProcesses] = []


def shared_pids() -> set[int]:
    """The processes that may outlive a test because later tests use them."""
    clusters = {one.pid for cluster in _shared_clusters for one in cluster.processes.values()}
    return clusters | _forkserver.pids
