"""Creates a node from its configuration, starts it and stops it."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import logging
import os
import random
import signal
import socket
import sys
from collections.abc import AsyncIterator

from tornado.netutil import bind_sockets

from zmqchat.chat.chat import Chat
from zmqchat.cluster.cluster import Cluster
from zmqchat.config import Config, Node, check_open_mode, read_cluster_secret
from zmqchat.errors import CloseCode, DatabaseDown, NodeReplaced, StartError, StoreUnavailable
from zmqchat.mesh.bus import Bus
from zmqchat.mesh.keys import Keys
from zmqchat.mesh.zeromq import DirectBus, ForwardedBus
from zmqchat.outbound.outbound import Outbound
from zmqchat.process import BEAT_S, file_limit, notify, raise_file_limit, sighup_handler
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Announced
from zmqchat.protocol.tokens import Tokens
from zmqchat.settings.editing import reencrypt_secrets
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.merging import SettingsSources, read_file_secrets
from zmqchat.store import accounts, cases, nodes
from zmqchat.store.database import Store
from zmqchat.store.maintenance import StoreClock, maintenance_tasks
from zmqchat.store.read_log import read_log_expiry_job
from zmqchat.store.records import NodeRecord
from zmqchat.store.retention import retention_job
from zmqchat.store.timed_worker import TimedWorker
from zmqchat.tasks import Tasks
from zmqchat.web.app import make_app
from zmqchat.web.auth.access import make_access
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.metrics import make_registry
from zmqchat.web.node_status import NodeMonitor
from zmqchat.web.open_sockets import OpenSockets
from zmqchat.web.server.http import Server
from zmqchat.web.server.proxies import Proxies
from zmqchat.web.server.tls import Certificate, load_certificate
from zmqchat.web.services import Services

try:  # about 20% faster for small messages
    from uvloop import new_event_loop
except ImportError:  # not available on every platform
    from asyncio import new_event_loop  # type: ignore[assignment]

log = logging.getLogger(__name__)

DATABASE_RETRY_S = 2.0  # delay between connection attempts while the server is down
RESERVED_FILES = 256  # file descriptors reserved for the database, the mesh and the log
# Thresholds of the garbage collector. A connection has several hundred long-lived objects. With
# Python's default of 700, scanning them took a fifth of the time of a connect, and more frequent
# full collections delayed 10,000 clients by 100 ms.
GC_THRESHOLDS = (10_000, 2, 1000)
# How long a thread may run while others wait. A message switches threads a dozen times before it is
# acknowledged. During a search, each switch would otherwise take Python's default of 5 ms.
SWITCH_INTERVAL_S = 0.0001


def run(config: Config, node: Node, *, insecure: bool = False, wait_for_db: bool = False) -> None:
    """Run a node until SIGTERM or SIGINT; raise `ConfigError` or `StartError` if it cannot start.

    Print one line when ready. If ``wait_for_db`` is set, wait for the database server, which
    may start later than this process after a power cut.
    """
    check_open_mode(config, node, insecure=insecure)
    raise_file_limit()
    gc.set_threshold(*GC_THRESHOLDS)
    sys.setswitchinterval(SWITCH_INTERVAL_S)
    with asyncio.Runner(loop_factory=new_event_loop) as runner:
        runner.run(_run(config, node, wait_for_db=wait_for_db))


async def _run(config: Config, node: Node, *, wait_for_db: bool = False) -> None:
    stop = asyncio.Event()  # set by a signal, or by `zmqchat drain`
    loop = asyncio.get_running_loop()

    def on_signal() -> None:
        if stop.is_set():
            log.warning("%s received a second signal, exiting immediately", node.name)
            os._exit(1)
        stop.set()

    def on_sighup() -> None:
        if sighup_handler().handle():
            stop.set()
        elif certificate is not None:
            certificate.reload()

    certificate = load_certificate(config.tls)
    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, on_signal)
    loop.add_signal_handler(signal.SIGHUP, on_sighup)
    async with running(config, node, certificate, stop, wait_for_db=wait_for_db) as instance:
        stop_task = asyncio.ensure_future(stop.wait())
        failure_task = asyncio.ensure_future(instance.failed.wait())
        replaced_task = asyncio.ensure_future(instance.replaced.wait())
        join_task = asyncio.ensure_future(instance.join())
        exit_conditions = {stop_task, failure_task, replaced_task}
        await asyncio.wait({*exit_conditions, join_task}, return_when=asyncio.FIRST_COMPLETED)
        if join_task.done():
            join_task.result()
            gc.freeze()  # excludes the long-lived objects from garbage collection
            print(instance.ready_line, flush=True)  # noqa: T201 - for the supervisor
            notify("READY=1")
        join_task.cancel()
        while not any(condition.done() for condition in exit_conditions):
            notify("WATCHDOG=1")
            await asyncio.wait(exit_conditions, timeout=BEAT_S, return_when=asyncio.FIRST_COMPLETED)
        notify("STOPPING=1")
        for condition in exit_conditions:
            condition.cancel()
        newer = None if stop.is_set() else instance.replaced_by
        if newer is not None:
            log.error("%s; stopping this one", _describe_replacement(newer))
        log.info("%s is stopping", node.name)
    if instance.failed.is_set():
        raise StartError(f"{node.name}: a background task failed, see the log; restart the node")
    if newer is not None:
        raise NodeReplaced(f"{_describe_replacement(newer)}; give every node a unique name")


def _describe_replacement(newer: NodeRecord) -> str:
    where = f" at {newer.http}" if newer.http else ""
    return f"another instance of node {newer.name} was started{where}"


@contextlib.asynccontextmanager
async def running(
    config: Config,
    node: Node,
    certificate: Certificate | None = None,
    stopping: asyncio.Event | None = None,
    *,
    wait_for_db: bool = False,
) -> AsyncIterator[RunningNode]:
    """Start a node, and stop it when the context exits.

    The node is ready once `RunningNode.join` returns.
    ``stopping`` is set when an operator asks the node to stop.
    """
    stopping = stopping or asyncio.Event()
    external_secret, file_secrets = read_cluster_secret(), read_file_secrets(config)
    async with contextlib.AsyncExitStack() as stack:
        # Bind first, so that a duplicate node fails before it changes anything. Use a thread, as
        # for the bus below, because resolving a host name can be slow.
        listeners = await asyncio.to_thread(_listen, node)
        for listener in listeners:
            stack.callback(listener.close)
        store = await _open_store(config, stopping if wait_for_db else None)
        stack.push_async_callback(store.close)
        port = listeners[0].getsockname()[1]
        http = str(node.http_address._replace(port=port))
        newer = await store.read(
            nodes.find_replacement,
            node.name,
            http=http,
            host=socket.gethostname(),
            now_ms=await store.time_ms(),
        )
        if newer is not None:
            raise NodeReplaced(f"{_describe_replacement(newer)}; stop that one first")
        record = await store.register(
            node.name,
            http=http,
            url=node.public_url(port, secure=config.tls.in_use),
            mesh="",  # set by `announce`: the bus needs the incarnation first
        )
        try:
            codec = Codec(config.cluster, record.number, record.incarnation)
            bus = await asyncio.to_thread(_make_bus, config, node, codec)
            stack.callback(bus.close)
            if bus.endpoint:
                await store.write(
                    nodes.announce,
                    record.number,
                    record.incarnation,
                    http=record.http,
                    mesh=bus.endpoint,
                )
            if config.auth.mode == "accounts":
                desk = config.support.account
                await store.write(accounts.ensure_desk_account, desk, desk)
            secret = external_secret or await store.write(nodes.cluster_secret)
            sources = SettingsSources(config, file_secrets, SecretCipher(secret))
            if external_secret:
                await store.write(reencrypt_secrets, sources)
            settings = LiveSettings(sources, store, lambda: bus.publish_control(Announced()))
            await settings.reload()
            epoch = await store.write(nodes.database_epoch)
            await store.write(cases.mark_waiting)
            instance = RunningNode(
                config,
                record,
                store,
                bus,
                secret,
                settings,
                epoch,
                certificate,
                stopping,
            )
            await instance.start(listeners)
        except BaseException:
            with contextlib.suppress(StoreUnavailable):
                await store.write(nodes.mark_stopped, record.number, record.incarnation)
            raise
        try:
            yield instance
        finally:
            await instance.stop()


async def _open_store(config: Config, stopping: asyncio.Event | None) -> Store:
    """Open the database.

    If the server is down, retry until ``stopping`` is set. If ``stopping`` is None, do not retry.
    """
    is_waiting = False
    while True:
        try:
            store = await asyncio.to_thread(
                Store.open,
                config.database,
                asyncio.get_running_loop(),
                file_quota=config.limits.file_bytes_per_conversation,
                reserved=config.limits.free_disk_bytes,
            )
        except DatabaseDown as error:
            if stopping is None or stopping.is_set():
                raise
            if not is_waiting:
                log.warning("%s; will retry until it is reachable", error)
            is_waiting = True
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(DATABASE_RETRY_S):
                    await stopping.wait()
        else:
            if is_waiting:
                log.info("%s is reachable, starting", store.where)
            return store


class RunningNode:
    """A running node's components, from the mesh to the web server."""

    def __init__(
        self,
        config: Config,
        record: NodeRecord,
        store: Store,
        bus: Bus,
        secret: bytes,
        settings: LiveSettings,
        database_epoch: str,
        certificate: Certificate | None,
        stopping: asyncio.Event,
    ) -> None:
        self.record = record
        self.failed = asyncio.Event()  # an essential background task has failed
        self._loops = Tasks(self.failed.set)
        self._maintenance = Tasks()  # not essential for chat
        self._rng = random.Random()  # nosec B311 # noqa: S311 - only for load balancing
        self._bus = bus
        self._certificate = certificate
        self._sockets = OpenSockets()
        cluster = Cluster(store, bus, record, [n.name for n in config.nodes], self._rng)
        chat = Chat(settings, store, bus, cluster, secret, self._rng)
        clock, tasks = StoreClock(store), Tasks()
        jobs = [
            chat.assigner.job,
            retention_job(store, lambda: settings.config.retention, clock.now_ms),
            read_log_expiry_job(store, lambda: settings.config.read_log.days, clock.now_ms),
        ]
        self._timed_worker = TimedWorker(store, f"{record.number}.{record.incarnation}", jobs)
        proxies = Proxies(config.trusted_proxies)
        connections = max(1, file_limit() - RESERVED_FILES)
        limiter = Limiter(config.limits, proxies, asyncio.get_running_loop().time, connections)
        tokens = Tokens(secret, config.cluster)
        self._outbound = Outbound(settings, store, cluster, tokens, clock.now_ms)
        monitor = NodeMonitor(
            config, store, clock, chat, bus, self._outbound, certificate, settings.teams
        )
        self.services = Services(
            settings=settings,
            store=store,
            database_epoch=database_epoch,
            clock=clock,
            cluster=cluster,
            chat=chat,
            outbound=self._outbound,
            access=make_access(settings, store, cluster, proxies, limiter, tokens, tasks, clock),
            limiter=limiter,
            registry=make_registry(
                bus, store, chat, self._sockets, limiter, monitor, self._outbound
            ),
            tasks=tasks,
            monitor=monitor,
            tokens=tokens,
            stopping=stopping,
        )
        self._server = Server(make_app(self.services, self._sockets), limiter, certificate)

    @property
    def replaced(self) -> asyncio.Event:
        """Set when another instance of this node has started."""
        return self.services.cluster.peers.replaced

    @property
    def replaced_by(self) -> NodeRecord | None:
        return self.services.cluster.peers.replaced_by

    @property
    def ready_line(self) -> str:
        names = ", ".join(forwarder.name for forwarder in self.services.config.forwarders)
        mesh = self._bus.endpoint or f"through {names}"
        return f"{self.record.name} ready: {self.record.url} mesh {mesh}"

    async def start(self, listeners: list[socket.socket]) -> None:
        """Connect to the peers and start serving read-only requests."""
        services = self.services
        await services.clock.measure()
        await services.chat.announcements.start()
        await services.cluster.peers.refresh()
        self._bus.start(services.chat)
        services.cluster.start()
        for task in (
            services.clock.sync_task,
            services.cluster.peers.refresh_task,
            services.settings.recheck,
            *services.chat.periodic_tasks,
            self._sockets.ping_task,
        ):
            self._loops.spawn(task.run())
        self._loops.spawn(services.monitor.run())
        for task in (
            *maintenance_tasks(services.store, services.settings.file),
            self._timed_worker.poll_task,
            *self._outbound.periodic_tasks,
        ):
            self._maintenance.spawn(task.run())
        if self._certificate is not None:
            self._certificate.expiry_check_task.run_soon()
            self._maintenance.spawn(self._certificate.expiry_check_task.run())
        self._server.add_sockets(listeners)

    async def join(self) -> None:
        await self.services.cluster.join()

    async def stop(self) -> None:
        services, cluster = self.services, self.services.cluster
        self._server.stop()
        cluster.drain()
        await self._sockets.drain(cluster.peers.random_peer, self._rng)
        await self._loops.cancel()
        await self._maintenance.cancel()
        await self._outbound.stop()
        await services.tasks.finish()
        await services.chat.stop()
        await cluster.peers.unregister()
        await services.store.close()
        alone = cluster.peers.random_peer() is None
        await self._sockets.close_all(CloseCode.SERVICE_RESTART if alone else CloseCode.DRAINING)
        cluster.leave()
        await self._server.close_all_connections()


def _listen(node: Node) -> list[socket.socket]:
    address = node.http_address
    # One socket per address family, so that IPv4 clients have IPv4 addresses, not mapped ones.
    host = None if address.host == "::" else address.host
    try:
        return bind_sockets(address.port, host, backlog=1024)
    except OSError as error:
        reason = error.strerror or str(error)
        raise StartError(f"{node.name}: cannot listen on {node.http}: {reason}") from None


def _make_bus(config: Config, node: Node, codec: Codec) -> Bus:
    keys = Keys(config.mesh.keys)
    if config.mesh.topology == "direct":
        return DirectBus(codec, node.mesh, keys)
    return ForwardedBus(codec, [(part.xsub, part.xpub) for part in config.forwarders], keys)
