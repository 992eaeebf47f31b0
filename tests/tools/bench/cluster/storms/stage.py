"""One build's servers and people, with the default limits. Each desk shows one assigned chat."""

import asyncio
import contextlib
import functools
import itertools
import math
import sqlite3
import tempfile
import time
from pathlib import Path
from typing import Any

from tests.support.accounts import ask, data_of, sign_in
from tests.support.browser.sites import SECRET
from tests.support.database_clusters import HOST
from tests.tools.bench.builds import Build
from tests.tools.bench.cluster.installation import (
    DESKS_PER_PROCESS,
    SHOP,
    CopiedServer,
    Shape,
    create_staff,
    map_numbers,
    read_cpu_ms,
)
from tests.tools.bench.cluster.simulated_desks import Desk, run_desks
from tests.tools.bench.cluster.storms.servers import CaddyProxy, StormNodes
from tests.tools.bench.load import Figures

_PROGRAM = Path(__file__).parent / "crowd.mjs"
_AT_ONCE = 6  # the setup must not be a storm itself
_REASSIGNED = "SELECT count(*) FROM case_entry WHERE 'agent_left' IN (reason, added_reason)"
_SHIFT_END_MS = 3600_000  # before now, so that no poll finds its conversations


class StormStage(contextlib.AsyncExitStack):
    """Several nodes have MariaDB and Caddy; a single one has SQLite and no proxy.

    The shape's ``agents`` write, and their messages are timed. They do not share a process with
    the ``untouched`` desks or the other widgets.
    """

    def __init__(self, build: Build, shape: Shape, widgets: int) -> None:
        super().__init__()
        self.build = build
        self.shape = shape
        self.proxy: CaddyProxy | None = None
        self._admin = f"agent{shape.desks}"  # has no desk
        self._widgets = max(widgets, shape.desks)
        self._crowds: list[Desk] = []
        self._pids: dict[str, list[int]] = {"database": [], "proxy": [], "generator": []}
        self._setting_values = itertools.count(10)

    async def start(self, parent: Path) -> None:
        self._start_servers(Path(self.enter_context(tempfile.TemporaryDirectory(dir=parent))))
        for _ in range(2 + math.ceil(self.shape.untouched / DESKS_PER_PROCESS)):
            await self._add_crowd()
        self.timed, self.visitors, *self._offices = self._crowds
        await map_numbers(self._add_widget, self._widgets, _AT_ONCE)
        # A case that waits would be taken from its agent before her desk has opened.
        assignee = "replace(customer, 'shop:customer', 'agent')"
        self._execute(f"UPDATE conversation SET assignee = {assignee}, waiting_since = NULL")
        await map_numbers(self._add_desk, self.shape.desks, _AT_ONCE)
        self._execute("UPDATE conversation SET waiting_since = updated_at")
        await self.nodes.start_missing()

    async def call_all(self, method: str, *arguments: object) -> list[Any]:
        """Call a method of ``crowd.mjs`` in each process, and join the returned lists."""
        parts = await asyncio.gather(*(crowd(method, *arguments) for crowd in self._crowds))
        return [item for part in parts for item in part or ()]

    async def set_rates(self, views: float = 0, **timed: float) -> None:
        await asyncio.gather(
            self.visitors("setRates", {"views": views}), self.timed("setRates", timed)
        )

    async def change_settings(self, node: str) -> None:
        """Change a limit that no chat meets. No node replays a gap with such a change."""
        url = self.nodes.url_of[node]
        admin = await sign_in(url, self._admin)
        body = {"changes": {"max_others": next(self._setting_values)}}
        headers = {"X-XSRF-Token": admin.xsrf}
        data_of(await ask(f"{url}/api/settings/routing/-", admin, body, **headers))

    def store_shift(self, count: int) -> None:
        """Store that many done conversations per team, without messages."""
        end_ms = int(time.time() * 1000) - _SHIFT_END_MS
        zeros = "entries is_urgent is_topic_ended person_asked_at imported_seq"
        ones = "last_seq customer_read_seq desk_read_seq is_done"
        fixed = dict.fromkeys(zeros.split(), 0) | dict.fromkeys(ones.split(), 1)
        columns = ["customer", "team", "updated_at", "case_version", *fixed]
        rows = []
        for number in range(count * self.shape.teams):
            team = self.shape.team(number) if self.shape.teams > 1 else None
            done_ms = end_ms - 1000 * number
            rows.append((f"shop:past{number}", team, done_ms, done_ms, *fixed.values()))
        names, marks = ", ".join(columns), ", ".join(["%s"] * len(columns))
        with contextlib.closing(self._link.cursor()) as cursor:
            cursor.executemany(f"INSERT INTO conversation ({names}) VALUES ({marks})", rows)

    def read_counters(self) -> Figures:
        """Everything that has been used since the start."""
        counters = {"seconds": time.monotonic(), "node_cpu_s": self.nodes.read_cpu_s()}
        for name, pids in self._pids.items():
            counters[f"{name}_cpu_s"] = sum(map(read_cpu_ms, pids)) / 1000
        if self.shape.nodes > 1:
            counters["statements"] = int(self._execute("SHOW GLOBAL STATUS LIKE 'Questions'")[1])
        return counters

    def count_reassigned(self) -> int:
        return int(self._execute(_REASSIGNED)[0])

    def _execute(self, sql: str) -> Any:
        with contextlib.closing(self._link.cursor()) as cursor:
            cursor.execute(sql)
            return cursor.fetchone()

    def _start_servers(self, folder: Path) -> None:
        keys = self._settings(folder) | {"database": self._create_database(folder)}
        if self.shape.nodes > 1:
            keys |= {"url": CaddyProxy.choose_url(), "trusted_proxies": [HOST]}
        self.nodes = StormNodes(
            folder,
            nodes=self.shape.nodes,
            keep_ports=True,
            own_argv=lambda _name, argv: self.build.command(argv[1:]),
            **keys,
        )
        self.enter_context(self.nodes)
        self._url = keys.get("url", self.nodes.url_of["n1"])
        if self.shape.nodes > 1:
            self.proxy = self.enter_context(
                CaddyProxy(self._url, self.nodes, self.build.read_caddyfile())
            )
            self._pids["proxy"].append(self.proxy.pid)

    def _create_database(self, folder: Path) -> str:
        if self.shape.nodes > 1:
            server = self.enter_context(CopiedServer(folder / "database"))
            create_staff(self.build, self.shape._replace(absent=1), url := server.fresh())
            self._link: Any = self.enter_context(server.connection(url.rpartition("/")[2]))
            self._execute(f"UPDATE user SET role = 'admin' WHERE name = '{self._admin}'")
            assert server.process is not None
            self._pids["database"].append(server.process.pid)
        else:
            file = folder / "zmqchat.db"
            create_staff(self.build, self.shape, url := f"sqlite:///{file}")
            self._link = sqlite3.connect(file, timeout=30, isolation_level=None)
            self.callback(self._link.close)
        return url

    def _settings(self, folder: Path) -> dict[str, Any]:
        (folder / "shop.secret").write_text(SECRET)
        site = {"name": "shop", "secret_file": "shop.secret", "origins": [SHOP]}
        teams = self.shape.team_settings()
        routing = {"auto_assign": True, "reaction_s": 3600, "max_chats": 2}
        return teams | {
            "auth": {"mode": "accounts", "sites": [site]},
            "limits": {"free_disk_bytes": 0},
            "routing": teams.get("routing", {}) | routing,
        }

    async def _add_crowd(self) -> None:
        process = await self.enter_async_context(run_desks(_PROGRAM))
        self._pids["generator"].append(process.pid)
        self._crowds.append(crowd := functools.partial(process.call, "a crowd"))
        pages = [self.shape.route(team)["page"] for team in range(self.shape.teams)]
        site = {"origin": self._url, "shop": SHOP, "secret": SECRET, "pages": pages}
        await crowd("prepare", site | {"subnet": len(self._crowds)})

    async def _add_widget(self, number: int) -> None:
        crowd = self.timed if number < self.shape.agents else self.visitors
        agent = f"agent{number}" if number < self.shape.desks else None
        await crowd("addWidget", f"customer{number}", self.shape.route(number)["page"], agent)

    async def _add_desk(self, number: int) -> None:
        is_timed = number < self.shape.agents
        crowd = self.timed if is_timed else self._offices[number % len(self._offices)]
        agent = await sign_in(self.nodes.url_of["n1"], f"agent{number}")
        await crowd("addDesk", agent.user, agent.headers["Cookie"], f"shop:customer{number}")
