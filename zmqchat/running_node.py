"""Connects the components of a node, and starts and stops them in order."""

import asyncio
import functools
import random
import socket

from zmqchat.chat.cases import snooze_job
from zmqchat.chat.chat import Chat
from zmqchat.cluster.cluster import Cluster
from zmqchat.config import Config
from zmqchat.config.changes import WatchedFile
from zmqchat.errors import CloseCode
from zmqchat.features.installed import DATA, FEATURES, ROUTES
from zmqchat.jobs import Jobs
from zmqchat.log import filter_log
from zmqchat.mesh.bus import Bus
from zmqchat.outbound.outbound import Outbound
from zmqchat.process import file_limit
from zmqchat.protocol.tokens import Tokens
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts.sign_in_rules import RULES_RECHECK_S
from zmqchat.store.database import Store
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.declarations import FeatureData
from zmqchat.store.jobs import stored_times
from zmqchat.store.jobs.date_keeper import DateKeeper
from zmqchat.store.jobs.maintenance import id_task, maintenance_tasks
from zmqchat.store.jobs.timed_worker import TimedJob, TimedWorker
from zmqchat.store.outbound import clock_correction, sending_limits
from zmqchat.tasks import PeriodicTask, Tasks
from zmqchat.web.app import make_app
from zmqchat.web.auth.access import make_access
from zmqchat.web.auth.sso.service import SingleSignOn
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.limits.proxies import Proxies
from zmqchat.web.monitoring.database_watch import DatabaseWatch
from zmqchat.web.monitoring.metrics import make_registry
from zmqchat.web.monitoring.node_status import NodeMonitor
from zmqchat.web.rest.services import Services
from zmqchat.web.server.listener import Server
from zmqchat.web.server.open_sockets import OpenSockets
from zmqchat.web.server.tls import Certificate

BALANCER_NOTICE_S = 3.0  # time for a load balancer to detect that this node is stopping
RESERVED_FILES = 256  # file descriptors reserved for the database, the mesh and the log
STORED_TIMES = (
    clock_correction.EVENTS,
    *sending_limits.STORED_TIMES,
    *stored_times.CORE,
    *DATA.stored_times,
)


def _add_features(services: Services) -> list[TimedJob]:
    """Create the components of the features, and return their timed jobs."""
    for feature in FEATURES:
        for component in feature.components(services):
            services.components[type(component)] = component
    return [job for feature in FEATURES for job in feature.timed_jobs(services)]


class RunningNode:
    """A running node's components, from the mesh to the web server."""

    def __init__(
        self,
        config: Config,
        record: NodeRecord,
        store: Store,
        bus: Bus,
        secret: bytes,
        tokens: Tokens,
        settings: LiveSettings,
        database_epoch: str,
        certificate: Certificate | None,
        stopping: asyncio.Event,
        *,
        has_timers: bool,
        watched_file: WatchedFile | None,
    ) -> None:
        self.record = record
        self.jobs = Jobs(store.health.job_ended, has_timers=has_timers)
        self.failed = self.jobs.failed
        self._measuring = Tasks(self.failed.set)
        self._rng = random.Random()  # noqa: S311 - only for load balancing
        self._bus = bus
        self._certificate = certificate
        self._sockets = OpenSockets()
        cluster = Cluster(store, bus, record, [n.name for n in config.nodes], self._rng)
        self._database_watch = DatabaseWatch(store, cluster, self._sockets, self._rng)
        clock, tasks = store.time, Tasks()
        chat = Chat(settings, store, bus, cluster, secret, self._rng, now_ms=clock.now_ms)
        proxies = Proxies(config.trusted_proxies, record.url)
        max_connections = max(1, file_limit() - RESERVED_FILES)
        limiter = Limiter(config.limits, proxies, asyncio.get_running_loop().time, max_connections)
        outbound = Outbound(settings, store, cluster, tokens, clock.now_ms, self.jobs)
        outbound.mailer.on_recorded = chat.delivery_reporter.publish
        monitor = NodeMonitor(settings, store, clock, chat, bus, certificate, watched_file)
        self.services = Services(
            settings=settings,
            store=store,
            database_epoch=database_epoch,
            clock=clock,
            cluster=cluster,
            chat=chat,
            outbound=outbound,
            access=make_access(settings, store, cluster, proxies, limiter, tokens, tasks, clock),
            sso=SingleSignOn(settings, store, clock.now_ms, chat.notify_account_changed),
            limiter=limiter,
            registry=make_registry(bus, store, chat, self._sockets, limiter, monitor, outbound),
            tasks=tasks,
            monitor=monitor,
            tokens=tokens,
            stopping=stopping,
            components={FeatureData: DATA},
        )
        jobs = [snooze_job(store, clock.now_ms, chat.cases.publish), *_add_features(self.services)]
        self._timed_worker = TimedWorker(store, f"{record.number}.{record.incarnation}", jobs)
        for job in jobs:
            self.jobs.timed[job.name] = functools.partial(self._timed_worker.finish, job)
        pages = {path: handler for feature in FEATURES for path, handler in feature.pages.items()}
        app = make_app(self.services, self._sockets, ROUTES, pages)
        self._server = Server(app, limiter, certificate)

    @property
    def replaced(self) -> asyncio.Event:
        """Set when another instance of this node has started."""
        return self.services.cluster.peers.replaced

    @property
    def replaced_by(self) -> NodeRecord | None:
        return self.services.cluster.peers.replaced_by

    @property
    def lacks_forwarder(self) -> bool:
        return not (self._bus.endpoint or any(self._bus.forwarders_up))

    @property
    def ready_line(self) -> str:
        """The line to print after startup; `zmqchat up` waits for it and parses the URL."""
        names = ", ".join(forwarder.name for forwarder in self.services.config.forwarders)
        mesh = self._bus.endpoint or f"through {names}"
        state = " (not connected)" if self.lacks_forwarder else ""
        return f"{self.record.name} ready: {self.record.url} mesh {mesh}{state}"

    async def start(self, listeners: list[socket.socket]) -> None:
        """Connect to the peers and start serving read-only requests."""
        services = self.services
        repair = stored_times.StoredTimeRepair(services.store, STORED_TIMES)
        await repair.start()
        services.chat.hints.on_loss()  # of all before this start
        for feature in FEATURES:
            if feature.start:
                await feature.start(services)
        await services.cluster.peers.refresh()
        self._bus.start(services.chat)
        services.cluster.start()
        self.jobs.add(
            services.cluster.peers.refresh_task,
            services.settings.reload_task,
            *services.chat.periodic_tasks,
            self._sockets.ping_task,
            *self._database_watch.tasks,
            is_essential=True,
        )
        if services.store.is_server:
            filter_log(self._database_watch.should_log)
        self._measuring.spawn(services.monitor.run())
        self.jobs.add(
            *maintenance_tasks(services.store, services.settings.file_config),
            id_task(services.store, self.record),
            services.settings.rules_check_task(
                lambda: all(self.record.number < peer for peer in services.cluster.peers.running)
            ),
            repair.task,
            DateKeeper(services.store).task,
            self._timed_worker.poll_task,
            services.sso.check_task,
            services.monitor.health.check_task,
            PeriodicTask(
                "expire sign-ins",
                lambda: services.chat.revocation.expire_sign_ins(services.config),
                lambda: RULES_RECHECK_S,
            ),
            *services.outbound.periodic_tasks,
            *(task for feature in FEATURES for task in feature.tasks(services)),
        )
        if self._certificate is not None:
            self._certificate.expiry_check_task.run_soon()
            self.jobs.add(self._certificate.expiry_check_task)
        services.settings.on_change(self.jobs.resume_needed)
        self._server.add_sockets(listeners)

    async def join(self) -> None:
        """Join the cluster. The node is ready when this returns."""
        await self.services.cluster.join()
        self.services.cluster.flush_online()  # the first customer must find the peers' agents

    async def _drain(self) -> None:
        """Move the clients to other nodes, and stop listening.

        A load balancer sends requests until it sees /readyz fail, so a node behind one serves them
        to the end.
        """
        peers = self.services.cluster.peers
        self.services.cluster.drain()
        if self.services.store.outdated.is_set():  # it can serve nothing, and its peers restart too
            self._server.stop()
            await self._sockets.close_all(CloseCode.SERVICE_RESTART)
        elif peers.live_urls().count(self.record.url) > 1:
            self._server.disable_keep_alive()
            await asyncio.sleep(BALANCER_NOTICE_S)
            await self._sockets.drain(peers.random_peer, self._rng)
            await self._server.finish_requests()
        else:
            self._server.stop()
            await self._sockets.drain(peers.random_peer, self._rng)

    async def stop(self) -> None:
        services, cluster = self.services, self.services.cluster
        await self._drain()
        await self._measuring.cancel()
        await self.jobs.stop()
        await services.outbound.stop()
        for feature in reversed(FEATURES):
            if feature.stop:
                await feature.stop(services)
        await services.sso.close()
        await services.tasks.finish()
        await services.chat.stop()
        await cluster.peers.unregister()
        await services.store.close()
        is_last_node = cluster.peers.random_peer() is None
        await self._sockets.close_all(
            CloseCode.SERVICE_RESTART if is_last_node else CloseCode.DRAINING
        )
        cluster.leave()
        await self._server.close_all_connections()
