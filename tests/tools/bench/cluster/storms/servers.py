"""The nodes of a storm, and Caddy with their build's Caddyfile, without TLS."""

import asyncio
import json
import os
import re
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Iterator

from tornado.httpclient import AsyncHTTPClient, HTTPClientError

from tests.support.accounts import ask
from tests.support.balancers import CADDY_GLOBALS, find_program
from tests.support.cluster_processes import ClusterProcesses
from tests.support.database_clusters import HOST
from tests.support.databases import die_with_parent_prefix
from tests.support.ports import free_ports
from tests.support.processes import Process
from tests.support.resource import Resource
from tests.tools.bench.cluster.installation import read_cpu_ms
from tests.tools.bench.servers import BenchError

HEALTH_INTERVAL_S, HEALTH_TIMEOUT_S = 1, 5  # as in the Caddyfile


class StormNodes(ClusterProcesses):
    """Only the first node starts at once, so that all clients connect to it."""

    def held(self) -> Iterator[None]:
        self.last_start_at = 0.0
        self._startup_ms: dict[Process, float] = {}
        self._used_ms: dict[Process, float] = {}
        try:
            self._write_config()
            self.start("n1")
            yield
        finally:
            self.kill(*self.processes)

    def address(self, name: str) -> str:
        return f"{HOST}:{self._ports[name]}"

    async def start_missing(self) -> None:
        running = {name for name, one in self.processes.items() if one.returncode is None}
        self.launch(*set(self.nodes) - running)
        await asyncio.to_thread(self.await_ready, *self.nodes)
        await asyncio.to_thread(self.await_all_joined)

    def read_cpu_s(self) -> float:
        """The CPU time of all nodes, less their startup. One that ended counts as last read."""
        for process, startup_ms in self._startup_ms.items():
            if process.returncode is None:
                self._used_ms[process] = read_cpu_ms(process.pid) - startup_ms
        return sum(self._used_ms.values()) / 1000

    async def find_busiest(self) -> str:
        return max([(await self._count_desks(name), name) for name in self.nodes])[1]

    async def is_ready(self, name: str) -> bool:
        url = f"{self.url_of[name]}/readyz"
        try:
            await AsyncHTTPClient().fetch(url, request_timeout=HEALTH_TIMEOUT_S)
        except HTTPClientError, OSError:
            return False
        return True

    async def _count_desks(self, name: str) -> int:
        metrics = await ask(f"{self.url_of[name]}/metrics")
        found = re.search(rb'sessions{role="agent"} (\d+)', metrics.body)
        return int(found[1]) if found else 0

    def _await_ready(self, name: str) -> None:
        super()._await_ready(name)
        self.url_of[name] = f"http://{self.address(name)}"
        if (process := self.processes[name]) not in self._startup_ms:
            self._startup_ms[process] = read_cpu_ms(process.pid)
            self.last_start_at = time.monotonic()


class CaddyProxy(Resource):
    """Serves ``url``. Its admin endpoint is a private Unix socket."""

    def __init__(self, url: str, nodes: StormNodes, caddyfile: str) -> None:
        if not (program := find_program("caddy")):
            raise BenchError("Caddy is missing; scripts/test --long installs it")
        self._program = program
        self._url = url
        self._site = caddyfile
        self._file = nodes.folder / "Caddyfile"
        self._env = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"), str(nodes.folder))
        self._env["CHAT_NODES"] = " ".join(map(nodes.address, nodes.nodes))
        self._lines_read = 0

    @staticmethod
    def choose_url() -> str:
        return f"http://{HOST}:{free_ports(1)[0]}"

    def held(self) -> Iterator[None]:
        with tempfile.TemporaryDirectory(dir="/tmp") as short:  # a socket's path is limited
            text = CADDY_GLOBALS.replace("admin off", f"admin unix/{short}/admin")
            site, name = self._site, "{$CHAT_DOMAIN:chat.example.com} {"
            assert name in site
            self._file.write_text(text + site.replace(name, f"{self._url} {{\nbind {HOST}"))
            command = (*die_with_parent_prefix(), *self._command("run"))
            self._process = Process(self._file.with_name("caddy.log"), command, env=self._env)
            try:
                self._process.expect(".*serving initial configuration.*")
                yield
            finally:
                self._process.kill()

    @property
    def pid(self) -> int:
        return self._process.pid

    async def reload(self) -> None:
        command, env = (*self._command("reload"), "--force"), os.environ | self._env
        await asyncio.to_thread(subprocess.run, command, env=env, capture_output=True, check=True)

    def take_errors(self) -> Counter[str]:
        """The reasons for the error responses since the last call."""
        lines = self._process.output.split("\n")[self._lines_read : -1]
        self._lines_read += len(lines)
        errors = (json.loads(line) for line in lines if '"http.log.error"' in line)
        return Counter(re.sub(r":\d+", "", error["msg"]) for error in errors)

    def _command(self, verb: str) -> tuple[str, ...]:
        return self._program, verb, "--adapter", "caddyfile", "--config", str(self._file)
