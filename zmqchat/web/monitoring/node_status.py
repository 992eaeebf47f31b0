"""Node status: the figures for `zmqchat status`, the /ops page and the metrics."""

import asyncio
import collections
import contextlib
import itertools
import socket
import time
from collections.abc import Sequence
from typing import NamedTuple

import msgspec
from prometheus_client import Histogram, ProcessCollector

from zmqchat import __version__
from zmqchat.chat.chat import Chat
from zmqchat.config import shared_hashes
from zmqchat.config.changes import FileState, WatchedFile
from zmqchat.config.site_hours import is_open
from zmqchat.errors import StoreUnavailable
from zmqchat.mesh.bus import Bus
from zmqchat.process import count_open_files, file_limit
from zmqchat.protocol.client_events import iso_time
from zmqchat.settings.live import LiveSettings
from zmqchat.store.database import Store
from zmqchat.store.db import nodes
from zmqchat.store.db.clock import StoreClock, latest_plausible_ms
from zmqchat.store.db.health import ServiceId, ServiceKind
from zmqchat.store.jobs import stored_times
from zmqchat.tasks import align_to_grid
from zmqchat.timeouts import scaled
from zmqchat.web.monitoring.health_monitor import HealthMonitor
from zmqchat.web.monitoring.health_report import ServiceHealth
from zmqchat.web.monitoring.outages import ClockJumpDetector, ForwarderMonitor, SkewMonitor
from zmqchat.web.monitoring.redundancy import RedundancyWatch
from zmqchat.web.server.tls import Certificate

TICK_S = 0.25
LAG_WINDOW_S = 15  # longer than the Prometheus scrape interval
RATE_WINDOW_S = 5
LATENCY_WINDOW_S = 60
DATABASE_TIMEOUT_S = scaled(1.0)  # shorter than the timeout for status requests
FILE_TIMEOUT_S = scaled(0.5)
READY_TIMEOUT_S = scaled(2.0)


class NodeStatus(msgspec.Struct, frozen=True, rename="camel"):
    """The status that a node reports; times are in seconds."""

    version: str
    state: str  # joining, up or draining
    config: dict[str, str]  # hashes of the settings that all nodes must share, by section
    customers: int  # the number of customer sessions
    agents: int
    memory_bytes: int | None  # None if the system does not report it
    cpu: float  # 1.0 is one fully used core
    loop_lag: float  # the longest recent event-loop delay
    commit_p95: float | None  # None without commits
    delivery_p95: float | None
    messages_per_second: float
    writes_waiting: int
    # Each peer is "alive", "suspect", "down" or "unheard" (no heartbeat yet).
    peer_health: dict[str, str] = msgspec.field(name="hears")
    forwarders: dict[str, bool]  # whether each forwarder is connected
    database: str | None  # the database error, if any
    clock_behind: float  # how far the system clock lags behind the database clock
    open_files: int | None  # including connections; None if the system does not report it
    file_limit: int
    # The address of another instance that recently ran under this node's name.
    duplicate_instance: str = msgspec.field(default="", name="runsTwice")
    is_ready: bool = True  # the result of /readyz
    clock_jump: str = ""  # a recent jump of the system clock
    certificate: str = ""  # a warning if the certificate has expired or expires soon
    restore_hold: bool = False  # a restore is waiting for confirmation
    services: list[ServiceHealth] = []
    setting_problems: list[str] = []  # stored settings that the node cannot use
    secret_fingerprints: list[str] = []  # of its cluster secret, and of a previous one
    secret_changed_at: int | None = None  # when the cluster secret was replaced without a rotation
    node_urls: dict[str, str] = {}  # the known nodes, for commands while the database is down
    strangers: str = ""  # the nodes whose frames it ignores, with the likely cause
    changed_sections: list[str] = []  # of its nodes.yaml, since it started
    is_file_invalid: bool = False  # it could not start with that file now
    times_ahead: int = 0  # how far message times stay ahead of the clock until it is restarted
    database_note: str = ""  # a finding about the database that needs no action
    last_heard: dict[str, int] = {}  # of each peer that it misses, in ms since 1970


class _Sample(NamedTuple):
    """Counters at one point in time."""

    taken_at: float
    cpu_s: float
    messages: int
    commits: list[float]  # cumulative, by histogram bucket
    deliveries: list[float]


class NodeMonitor:
    """Measures event-loop lag and retains one minute of samples."""

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        clock: StoreClock,
        chat: Chat,
        bus: Bus,
        certificate: Certificate | None = None,
        watched_file: WatchedFile | None = None,
    ) -> None:
        config, own = settings.file_config, chat.cluster.peers.own
        self.last_checks: dict[str, str | None] = {}  # the last result of `run_checks`
        self.findings = store.findings
        self.health = HealthMonitor(settings, store, clock.now_ms, own.session_name(0))
        self.health.add_conditions(RedundancyWatch(config, store, own.name).find_problems)
        if certificate is not None and not config.acme.enabled:  # renewals have their own record
            self.health.add_condition(ServiceId(ServiceKind.TLS, own.name), certificate.problem)
        self._forwarder_monitor = ForwarderMonitor()
        self._skew_monitor = SkewMonitor()
        self._clock_jumps = ClockJumpDetector()
        self._certificate = certificate
        self._watched_file = watched_file
        self._settings = settings
        self._store = store
        self._clock = clock
        self._chat = chat
        self._bus = bus
        self._config_hashes = shared_hashes(config)
        self._forwarders = [forwarder.name for forwarder in config.forwarders]
        self._process = ProcessCollector(registry=None)
        self._lags: collections.deque[float] = collections.deque(
            [0.0], maxlen=int(LAG_WINDOW_S / TICK_S)
        )
        self._histograms_version: object = None  # they are collected only after a change
        self._commits: list[float] = []
        self._deliveries: list[float] = []
        self._samples = collections.deque([self._take_sample()], maxlen=LATENCY_WINDOW_S + 1)

    async def run(self) -> None:
        """Measure until cancelled."""
        loop = asyncio.get_running_loop()
        for tick in itertools.count(1):
            delay_s = align_to_grid(loop.time(), TICK_S, grid_s=TICK_S)
            due = time.monotonic() + delay_s
            await asyncio.sleep(delay_s)
            self._lags.append(max(0.0, time.monotonic() - due))
            if tick * TICK_S % 1 == 0:
                self._samples.append(self._take_sample())
                self._forwarder_monitor.check(self.forwarders, time.monotonic())
                self._skew_monitor.check(self._clock.skew_ms)
                self._clock_jumps.check(time.time(), time.monotonic())

    @property
    def loop_lag(self) -> float:
        return max(self._lags)

    @property
    def forwarders(self) -> dict[str, bool]:
        return dict(zip(self._forwarders, self._bus.forwarders_up, strict=False))

    @property
    def clock_behind_s(self) -> float:
        return self._clock.skew_ms / 1000

    @property
    def certificate_expires_at(self) -> float | None:
        """Seconds since 1970; None without a certificate."""
        expires_at = self._certificate.expires_at if self._certificate else None
        return None if expires_at is None else expires_at.timestamp()

    @property
    def setting_problems(self) -> list[str]:
        return self._settings.merged.problems

    @property
    def is_desk_open(self) -> bool:
        """Whether any site is within its opening hours."""
        config = self._settings.config
        sites = [site.name for site in config.auth.sites] or [""]
        return any(is_open(config, site, self._clock.now_ms()) for site in sites)

    async def run_checks(self) -> dict[str, str | None]:
        """Run the readiness checks. Map each check to its problem, or to None if it passed."""
        node = self._chat.cluster.not_ready_reason()
        self.last_checks = {"node": node, **await self._database_problems(READY_TIMEOUT_S)}
        return self.last_checks

    async def status(self) -> NodeStatus:
        chat, cluster, now = self._chat, self._chat.cluster, self._take_sample()
        recent, oldest = self._samples[-min(RATE_WINDOW_S, len(self._samples))], self._samples[0]
        elapsed = max(now.taken_at - recent.taken_at, TICK_S)
        file, problems, duplicate_instance, times_ahead_ms, _ = await asyncio.gather(
            self.read_file(),
            self._database_problems(DATABASE_TIMEOUT_S),
            self._find_duplicate_instance(),
            self._find_times_ahead_ms(),
            self.health.refresh(DATABASE_TIMEOUT_S),
        )
        database_error = next(filter(None, problems.values()), None)
        report = self.health.report
        agents = len(chat.hub.agents)
        counts = self._store.counts
        findings = self.findings
        return NodeStatus(
            version=__version__,
            state=cluster.state.name.lower(),
            config=self._config_hashes,
            customers=len(chat.hub) - agents,
            agents=agents,
            memory_bytes=self._memory_bytes(),
            cpu=round((now.cpu_s - recent.cpu_s) / elapsed, 3),
            loop_lag=round(self.loop_lag, 4),
            commit_p95=_p95(counts.commit_seconds, oldest.commits, now.commits),
            delivery_p95=_p95(chat.delivery.latency_histogram, oldest.deliveries, now.deliveries),
            messages_per_second=round((now.messages - recent.messages) / elapsed, 1),
            writes_waiting=counts.queue_length,
            peer_health=cluster.peers.health_by_name(),
            forwarders=self.forwarders,
            # A full disk and the probe's findings leave the node ready, since it can still read.
            database=database_error or self._store.full_disk_warning() or findings.problem or None,
            database_note=findings.note,
            clock_behind=self.clock_behind_s,
            open_files=await asyncio.to_thread(count_open_files),
            file_limit=file_limit(),
            duplicate_instance=duplicate_instance,
            is_ready=cluster.not_ready_reason() is None and database_error is None,
            clock_jump=self._clock_jumps.describe_last_jump(time.monotonic()),
            certificate="" if self._certificate is None else self._certificate.problem(),
            restore_hold=report.restore_hold,
            services=report.health,
            setting_problems=self.setting_problems,
            secret_fingerprints=self._settings.sources.cipher.fingerprints,
            secret_changed_at=report.secret_changed_at,
            node_urls={r.name: r.internal_url or r.url for r in cluster.peers.live_records()},
            strangers=cluster.describe_strangers(),
            changed_sections=file.changed_sections,
            is_file_invalid=file.is_invalid,
            times_ahead=times_ahead_ms // 1000,
            last_heard={
                name: self._clock.now_ms() - round(1000 * silent_s)
                for name, silent_s in cluster.peers.silence_by_name().items()
            },
        )

    async def read_file(self) -> FileState:
        """Compare nodes.yaml with the configuration that the node started with."""
        if self._watched_file is None:
            return FileState.of(self._settings.file_config)
        return await self._watched_file.get_state(FILE_TIMEOUT_S)

    async def _find_duplicate_instance(self) -> str:
        own = self._chat.cluster.peers.own
        try:
            async with asyncio.timeout(DATABASE_TIMEOUT_S):
                replaced = await self._store.read(nodes.last_replaced, own.name)
        except TimeoutError, StoreUnavailable:  # reported in `NodeStatus.database`
            return ""
        if replaced is None or self._clock.now_ms() > replaced.at_ms + nodes.REPLACED_TTL_MS:
            return ""
        if (replaced.http, replaced.host) == (own.location, socket.gethostname()):
            return ""  # the replaced instance was this node itself, before it restarted
        return f"{replaced.http}, until {iso_time(replaced.at_ms)}"

    async def _find_times_ahead_ms(self) -> int:
        """Return the lead that a set-back has left and a restart would remove, or 0."""
        stored_ms = 0
        with contextlib.suppress(TimeoutError, StoreUnavailable):  # see `NodeStatus.database`
            async with asyncio.timeout(DATABASE_TIMEOUT_S):
                stored_ms = await self._store.read(stored_times.read_newest_change)
        stamp_ms, now_ms = self._store.stamp_ms, self._clock.now_ms()
        if stored_ms > latest_plausible_ms(now_ms, stored_times.CHANGE_TIMES.lead_ms):
            return max(stored_ms, stamp_ms) - now_ms
        return stamp_ms - now_ms if stamp_ms > latest_plausible_ms(now_ms) else 0

    def _take_sample(self) -> _Sample:
        counts, delivery = self._store.counts, self._chat.delivery
        if (version := (counts.batches, delivery.sampled_at)) != self._histograms_version:
            self._histograms_version = version
            self._commits = [count for _, count in _buckets(counts.commit_seconds)]
            self._deliveries = [count for _, count in _buckets(delivery.latency_histogram)]
        return _Sample(
            time.monotonic(), time.process_time(), counts.stored, self._commits, self._deliveries
        )

    def _memory_bytes(self) -> int | None:
        for metric in self._process.collect():
            if metric.name == "process_resident_memory_bytes":
                return int(metric.samples[0].value)
        return None

    async def _database_problems(self, timeout_s: float) -> dict[str, str | None]:
        try:
            async with asyncio.timeout(timeout_s):
                return await self._store.problems()
        except TimeoutError:
            return {"database": f"timed out after {timeout_s:g} s"}


def _buckets(histogram: Histogram) -> list[tuple[float, float]]:
    (metric,) = histogram.collect()
    return [
        (float(sample.labels["le"]), sample.value)
        for sample in metric.samples
        if sample.name.endswith("_bucket")
    ]


def _p95(histogram: Histogram, before: Sequence[float], now: Sequence[float]) -> float | None:
    edges = [edge for edge, _ in _buckets(histogram)]
    return quantile(0.95, edges, [new - old for old, new in zip(before, now, strict=True)])


def quantile(fraction: float, edges: Sequence[float], counts: Sequence[float]) -> float | None:
    """Estimate a quantile from cumulative histogram buckets, as Prometheus does.

    >>> quantile(0.5, [0.1, 0.2, 1.0], [0, 4, 4])
    0.15
    >>> quantile(0.95, [0.1, 0.2, 1.0], [0, 0, 1])
    0.2
    """
    rank = fraction * counts[-1]
    if not rank:
        return None
    low, below = 0.0, 0.0
    for edge, count in zip(edges, counts, strict=True):
        if count >= rank:
            if edge == edges[-1]:
                break
            return round(low + (edge - low) * (rank - below) / (count - below), 4)
        low, below = edge, count
    return low
