"""Each scenario starts its installations once, and then alternates between them."""

import contextlib
import json
import math
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from itertools import repeat
from pathlib import Path
from typing import Any, NamedTuple

import click
import uvloop

from tests.support import databases, mail_servers
from tests.support.browser.sites import SECRET, shop_server
from tests.support.mail_servers import MailServers
from tests.tools.bench import scenarios
from tests.tools.bench.builds import CHECKOUT, Build
from tests.tools.bench.cluster.ageing.run import Ageing, AgeingPlan
from tests.tools.bench.cluster.installation import CopiedServer, CountedFile, Installation, Shape
from tests.tools.bench.cluster.loads import KINDS, Conversations, MailQueue, Messages, Notes
from tests.tools.bench.cluster.page_views import PageViews, run_chromium
from tests.tools.bench.cluster.storms.run import FAILOVERS, StormPlan, Storms
from tests.tools.bench.cluster.turns import Load, take_turns
from tests.tools.bench.load import Figures
from tests.tools.bench.report import Run
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings

EVERYDAY = ("sqlite", "mariadb", "next", "steady", "burst")
_STORMS = (*(name for name in FAILOVERS if name != "pauses"), "surge")
NAMES = (*EVERYDAY, "shared", "notes", "messages", "sparse", "views", "teams", *_STORMS)
KNOWN = (*NAMES, "installations", "distance", "ageing", "pauses")  # these run only on request
DISTANCES_MS = (0, 2, 20)  # round trips to the database
PEERS = (Build("socketio_search"), Build("socketio_spaced"))
SPARSE_PER_S = 1  # messages; too few to share a commit or a read
_NOTES_PER_S = 4
_DISTANT_CHATS = 4
_MIN_IDLE_S = 5  # the interval of the recovery poll


class Plan(NamedTuple):
    """Set by the command line."""

    only: Sequence[str] = NAMES
    runs: int = 3
    seconds: float = 3.0
    nodes: int = 4
    team_size: int = 25
    teams: int = 20  # of the large installation; the small one has two
    rate: float = 500 * 12 / 3600  # conversations per second, in both and on SQLite
    conversations: int = 24  # per turn, at least
    sqlite_agents: int = 10
    mails: int = 8  # per turn of ``next``
    untouched: int = 40
    chats: int = 20  # for notes and messages
    distant_messages: int = 16  # per turn of ``distance``; half of them are answers
    closed: int = 60  # per team: more than a desk loads, so a returning customer is new to it
    waiting: int = 0
    warm_up: int = Settings().warm_up  # messages before ``steady`` and ``burst``
    all_large: bool = False
    peers: bool = False
    together: bool = False  # instead of taking turns
    profile: Path | None = None
    storms: StormPlan = StormPlan()
    ageing: AgeingPlan = AgeingPlan()

    @property
    def failovers(self) -> list[str]:
        return [name for name in FAILOVERS if name in self.only]

    @property
    def conversations_per_turn(self) -> int:
        rounds = math.ceil(self.conversations / len(KINDS))
        return max(rounds * len(KINDS), self.count(self.rate, len(KINDS)))

    @property
    def messages_per_s(self) -> int:
        return 2 * self.chats

    @property
    def one_queue(self) -> Shape:
        return Shape(1, self.sqlite_agents, closed=self.closed, waiting=self.waiting)

    def in_teams(self, teams: int) -> Shape:
        agents = teams * self.team_size
        return Shape(self.nodes, agents, teams, closed=self.closed, waiting=self.waiting)

    def count(self, rate: float, multiple: int = 1) -> int:
        """The number of units in one turn."""
        return math.ceil(self.seconds * rate / multiple) * multiple


class ClusterBench:
    """Collects the figures of each run."""

    def __init__(self, plan: Plan, builds: Sequence[Build], folder: Path) -> None:
        self.runs: list[Run] = [{} for _ in range(plan.runs)]
        self._plan = plan
        self._builds = builds
        self._folder = folder
        self._stack = contextlib.AsyncExitStack()
        self._started_at = time.monotonic()

    def run(self, name: str) -> None:
        if name == "steady":
            self._relay("steady", [*self._builds, *(PEERS if self._plan.peers else ())])
        elif name == "burst":
            self._relay("windowed", list(self._builds))
        elif name == "ageing":
            self._age()
        elif name == "surge":
            uvloop.run(self._storms([name]))
        elif name not in FAILOVERS:
            uvloop.run(self._run_with_desks(name))
        elif name == self._plan.failovers[0]:  # the others share its installations
            _require_mariadb()
            uvloop.run(self._storms(self._plan.failovers))

    def _age(self) -> None:
        """Only this checkout, and only once: each run gets the same figures."""
        with tempfile.TemporaryDirectory(dir=self._folder) as folder:
            found = uvloop.run(Ageing(self._plan.ageing, Path(folder), self._log).measure())
        for run in self.runs:
            run.update(found)

    async def _storms(self, names: Sequence[str]) -> None:
        builds = list(self._builds)
        storms = Storms(self._plan.storms, self._folder, self._log, is_surge="surge" in names)
        async with storms:
            await storms.start(builds)
            for name in names:
                measured: list[Run] = [{} for _ in self.runs]
                for run in measured:
                    for build in builds:
                        label = build.label(name)
                        run[label] = await storms.measure(name, build)
                        self._log_figures(label, run[label])
                    builds.reverse()
                for run, found in zip(self.runs, measured, strict=True):
                    run.update(found)

    def _relay(self, name: str, builds: list[Build]) -> None:
        settings = Settings(seconds=self._plan.seconds, warm_up=self._plan.warm_up)
        measured: dict[str, list[Figures]] = {build.label(name): [] for build in builds}
        self._log(f"measuring {', '.join(measured)}")
        with ProcessPoolExecutor(len(builds) if self._plan.together else 1) as generators:
            for _ in self.runs:
                each = [settings._replace(build=build) for build in builds]
                results = generators.map(_run_relay, repeat(name), each, repeat(self._folder))
                for build, found in zip(builds, results, strict=True):
                    measured[build.label(name)].append(found)
                builds.reverse()
        self._record(measured)

    async def _run_with_desks(self, name: str) -> None:
        by_name = {
            "sqlite": self._sqlite,
            "mariadb": self._mariadb,
            "next": self._next,
            "shared": self._shared,
            "notes": self._notes,
            "messages": self._messages,
            "sparse": self._sparse,
            "views": self._views,
            "teams": self._teams,
            "installations": self._installations,
            "distance": self._distance,
        }
        async with self._stack:
            await by_name[name]()

    async def _sqlite(self) -> None:
        started = await self._start(self._plan.one_queue, mail=self._start_mail(), on_sqlite=True)
        await self._measure(self._conversations("one_node", started))

    async def _mariadb(self) -> None:
        started = await self._start(self._plan.in_teams(2), mail=self._start_mail())
        await self._measure(self._conversations("several_nodes", started))

    async def _next(self) -> None:
        plan = self._plan
        shape = Shape(nodes=1, agents=1, closed=plan.closed)
        started = await self._start(shape, mail=self._start_mail(), on_sqlite=True)
        await self._measure([("next", MailQueue(one, plan.mails, plan.runs)) for one in started])

    def _conversations(self, name: str, started: list[Installation]) -> list[tuple[str, Load]]:
        count = self._plan.conversations_per_turn
        return [(name, Conversations(one, count, self._plan.rate)) for one in started]

    async def _shared(self) -> None:
        """One queue, with and without untouched desks. The difference is their cost."""
        plan, mail = self._plan, self._start_mail()
        few = Shape(nodes=1, agents=5, closed=plan.closed, waiting=plan.waiting)
        many = few._replace(untouched=plan.untouched)
        count = plan.count(1, len(KINDS))
        loads = []
        for name, shape in (("shared_few", few), ("shared_many", many)):
            started = await self._start(shape, mail=mail)
            loads += [(name, Conversations(one, count, rate=1)) for one in started]
        await self._measure(loads)

    async def _teams(self) -> None:
        plan, mail = self._plan, self._start_mail()
        small = await self._start(plan.in_teams(2), mail=mail)
        shape = plan.in_teams(plan.teams)
        large = await self._start(shape, () if plan.all_large else [CHECKOUT], mail)
        loads = self._conversations("teams_small", small)
        loads += self._conversations("teams_large", large)
        await self._measure(loads)

    async def _installations(self) -> None:
        """Each differs from the previous one in one respect. The history grows with the teams.

        `_teams` continues the series. Its 500 idle desks would saturate two slow cores here.
        """
        plan, mail = self._plan, self._start_mail()
        two_teams = plan.in_teams(2)
        loads = []
        for name, shape, on_sqlite in (
            ("one_node", plan.one_queue, True),
            ("one_queue", two_teams._replace(nodes=1, teams=1), True),
            ("teams_sqlite", two_teams._replace(nodes=1), True),
            ("teams_mariadb", two_teams._replace(nodes=1), False),
        ):
            started = await self._start(shape, [CHECKOUT], mail, on_sqlite=on_sqlite)
            loads += self._conversations(name, started)
        await self._measure(loads)

    async def _distance(self) -> None:
        """All variants have a relay, so that only its delay differs."""
        count = self._plan.distant_messages
        loads = []
        for ms in DISTANCES_MS:
            started = await self._start(Shape(1, _DISTANT_CHATS, distance_ms=ms))
            loads += [(f"distance_{ms}", Messages(one, count, SPARSE_PER_S)) for one in started]
        await self._measure(loads)

    async def _notes(self) -> None:
        plan = self._plan
        started = await self._start(Shape(plan.nodes, plan.chats))
        count = plan.count(_NOTES_PER_S)
        await self._measure([("notes", Notes(one, count, _NOTES_PER_S)) for one in started])

    async def _messages(self) -> None:
        plan = self._plan
        started = await self._start(Shape(plan.nodes, plan.chats, teams=5))
        rate = plan.messages_per_s
        count = plan.count(rate, multiple=rate)
        await self._measure([("messages", Messages(one, count, rate)) for one in started])

    async def _sparse(self) -> None:
        plan = self._plan
        started = await self._start(Shape(plan.nodes, plan.chats, teams=5))
        count = plan.count(SPARSE_PER_S, multiple=plan.chats)
        await self._measure([("sparse", Messages(one, count, SPARSE_PER_S)) for one in started])

    async def _views(self) -> None:
        site = self._stack.enter_context(shop_server(self._folder))
        secret = self._folder / "shop.secret"
        secret.write_text(SECRET)
        auth = site.settings()
        auth["sites"][0]["secret_file"] = str(secret)
        started = await self._start(Shape(nodes=2, agents=1), auth=auth)
        browser = await self._stack.enter_async_context(run_chromium())
        count = math.ceil(self._plan.seconds / 3)
        await self._measure([("views", PageViews(one, site, browser, count)) for one in started])

    def _start_mariadb(self, folder: Path) -> CopiedServer:
        _require_mariadb()
        return self._stack.enter_context(CopiedServer(folder / "database"))

    def _start_mail(self) -> MailServers:
        if not mail_servers.is_installed():
            raise BenchError(f"{mail_servers.MISSING}; scripts/test --long installs them")
        return self._stack.enter_context(MailServers())

    async def _start(
        self,
        shape: Shape,
        builds: Sequence[Build] = (),
        mail: MailServers | None = None,
        *,
        on_sqlite: bool = False,
        **keys: Any,
    ) -> list[Installation]:
        """Start an installation per build, which runs until the scenario ends."""
        started = []
        for build in builds or self._builds:
            self._log(f"starting {build.name or 'this checkout'}: {shape}")
            folder = Path(self._stack.enter_context(tempfile.TemporaryDirectory(dir=self._folder)))
            server = CountedFile(folder) if on_sqlite else self._start_mariadb(folder)
            running = Installation(build, shape, server, mail).running(folder, **keys)
            started.append(await self._stack.enter_async_context(running))
        return started

    async def _measure(self, loads: Sequence[tuple[str, Load]]) -> None:
        plan = self._plan
        by_label = {load.installation.build.label(name): load for name, load in loads}
        idle_s = max(plan.seconds, _MIN_IDLE_S)
        self._log(f"measuring {', '.join(by_label)}")
        with contextlib.ExitStack() as stack:
            for label, load in by_label.items():
                if plan.profile and load.installation.build == CHECKOUT:
                    stack.enter_context(_profile(load.installation, plan.profile / f"{label}.txt"))
            found = await take_turns(
                list(by_label.values()), plan.runs, idle_s, together=plan.together
            )
        self._record(dict(zip(by_label, found, strict=True)))

    def _record(self, measured: dict[str, list[Figures]]) -> None:
        for label, own_runs in measured.items():
            for run, figures in zip(self.runs, own_runs, strict=True):
                run[label] = figures
                self._log_figures(label, figures)

    def _log_figures(self, label: str, figures: Figures) -> None:
        """A run that is interrupted prints no table."""
        self._log(f"{label}: {json.dumps({k: round(v, 2) for k, v in figures.items()})}")

    def _log(self, text: str) -> None:
        click.echo(f"{time.monotonic() - self._started_at:4.0f} s  {text}", err=True)


def _run_relay(name: str, settings: Settings, parent: Path) -> Figures:
    """Each build has its own folder, since they may run at the same time."""
    with tempfile.TemporaryDirectory(dir=parent) as folder:
        return scenarios.SCENARIOS[name](settings, Path(folder))[name]


def _require_mariadb() -> None:
    if not databases.is_installed():
        raise BenchError("MariaDB is missing; scripts/test --long installs it")


@contextlib.contextmanager
def _profile(installation: Installation, output: Path) -> Iterator[None]:
    """Write the stacks of the first node's running Python code, in the folded format."""
    output.parent.mkdir(parents=True, exist_ok=True)
    pid = installation.cluster.processes["n1"].pid
    options = ("--gil", "--nonblocking", "--threads", "--nolineno", "--rate=250", "--format=raw")
    command = ("py-spy", "record", *options, f"--pid={pid}", f"--output={output}")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as profiler:
        try:
            yield
        finally:
            profiler.send_signal(signal.SIGINT)
