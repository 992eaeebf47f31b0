"""Prometheus metrics of a node.

Hot paths increment plain integers, which `NodeCollector` reads on each scrape.
"""

import functools
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from typing import override

from prometheus_client import CollectorRegistry, ProcessCollector
from prometheus_client.metrics_core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from zmqchat import __version__
from zmqchat.chat.chat import Chat
from zmqchat.mesh.bus import REJECTION_REASONS, Bus, BusCounts
from zmqchat.outbound.outbound import Outbound
from zmqchat.protocol.mesh_codec import DROP_REASONS
from zmqchat.store.database import Store
from zmqchat.store.writer.writer import StoreCounts
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.monitoring.health_report import ServiceHealth
from zmqchat.web.monitoring.node_status import NodeMonitor
from zmqchat.web.server.open_sockets import OpenSockets


class NodeCollector(Collector):
    """Collects the metrics of a node's components."""

    def __init__(
        self,
        bus: BusCounts,
        store: StoreCounts,
        chat: Chat,
        sockets: OpenSockets,
        limiter: Limiter,
        monitor: NodeMonitor,
        outbound: Outbound,
    ) -> None:
        self._bus = bus
        self._store = store
        self._chat = chat
        self._sockets = sockets
        self._limiter = limiter
        self._monitor = monitor
        self._outbound = outbound

    @override
    def collect(self) -> Iterator[Metric]:
        yield _gauge("zmqchat_build_info", "The version", {__version__: 1}, "version")
        help_text = "Longest event-loop delay within the last 15 s"
        yield _gauge("zmqchat_event_loop_lag_seconds", help_text, self._monitor.loop_lag)
        yield from self._collect_health()
        yield from self._collect_mesh()
        yield from self._collect_messages()
        yield from self._collect_sessions()
        yield from self._collect_outbound()
        yield from self._collect_services()
        yield from self._collect_cluster()

    def _collect_health(self) -> Iterator[Metric]:
        monitor = self._monitor
        checks = {name: int(problem is None) for name, problem in monitor.last_checks.items()}
        yield _gauge("zmqchat_ready", "1 if the /readyz check passes", checks, "check")
        causes = {
            "writes": int(monitor.findings.has_write_problem),
            "connections": int(monitor.findings.has_connection_problem),
        }
        help_text = "1 while writes to the database server, or only new connections, keep failing"
        yield _gauge("zmqchat_database_problem", help_text, causes, "cause")
        help_text = "Seconds by which the system clock is behind the database clock"
        yield _gauge("zmqchat_clock_behind_seconds", help_text, monitor.clock_behind_s)
        name = "zmqchat_certificate_expiry_timestamp_seconds"
        help_text = "Expiry time of the node's TLS certificate, absent without TLS"
        yield GaugeMetricFamily(name, help_text, monitor.certificate_expires_at)
        disk = monitor.health.report.disk
        help_text = "Room left for the SQLite database, absent with a database server"
        yield GaugeMetricFamily(
            "zmqchat_disk_free_bytes", help_text, disk.free_bytes if disk else None
        )
        help_text = "The room below which no files are accepted: limits.free_disk_bytes"
        reserved = disk.reserved_bytes if disk else None
        yield GaugeMetricFamily("zmqchat_disk_reserved_bytes", help_text, reserved)

    def _collect_mesh(self) -> Iterator[Metric]:
        bus = self._bus
        dropped = dict.fromkeys(DROP_REASONS, 0) | bus.dropped
        refused = dict.fromkeys(REJECTION_REASONS, 0) | bus.refused
        broken, repaired = bus.broken_links, bus.repaired_links
        yield _counter("zmqchat_mesh_sent", "Frames published", bus.sent)
        yield _counter("zmqchat_mesh_received", "Frames received", bus.received)
        yield _counter("zmqchat_mesh_dropped", "Frames dropped", dropped, "reason")
        yield _counter("zmqchat_mesh_broken_links", "Broken mesh links", broken)
        yield _counter("zmqchat_mesh_repaired_links", "Repaired mesh links", repaired)
        help_text = "Rejected connections to the mesh port"
        yield _counter("zmqchat_mesh_refused", help_text, refused, "reason")
        yield _gauge(
            "zmqchat_mesh_peers", "Other nodes that are alive", self._chat.cluster.active_peer_count
        )
        up = {name: int(is_up) for name, is_up in self._monitor.forwarders.items()}
        yield _gauge("zmqchat_forwarder_up", "1 if the forwarder is connected", up, "forwarder")

    def _collect_messages(self) -> Iterator[Metric]:
        store, chat = self._store, self._chat
        results = {
            "stored": store.stored,
            "duplicate": store.duplicates,
            "refused": store.refused - store.not_stored,
            "not_stored": store.not_stored,  # the database rejected the write
        }
        yield _counter("zmqchat_messages", "Messages by result", results, "result")
        yield _gauge("zmqchat_writes_waiting", "Writes in the queue", store.queue_length)
        yield _counter("zmqchat_commits", "Batches written", store.batches)
        yield _counter("zmqchat_commit_retries", "Batches retried", store.retries)
        yield _counter("zmqchat_deliveries", "Events handed to sessions", chat.hub.delivered_count)
        yield _counter(
            "zmqchat_gap_reads", "Database reads to fill sequence gaps", chat.feeds.gap_reads
        )
        help_text = "Messages read from the store because no mesh frame delivered them"
        yield _counter("zmqchat_recovered_messages", help_text, chat.feeds.recovered_count)
        help_text = "Database checks for messages missed by the mesh"
        yield _counter("zmqchat_rechecks", help_text, chat.recovery.recheck_count)
        help_text = "Resumed sessions; after an incomplete one the client loads the history"
        resumes = {"complete": 0, "incomplete": 0} | chat.resumes.response_counts
        yield _counter("zmqchat_resumes", help_text, resumes, "result")

    def _collect_sessions(self) -> Iterator[Metric]:
        chat, limiter = self._chat, self._limiter
        agents, online = len(chat.hub.agents), len(chat.cluster.online.users)
        sessions = {"agent": agents, "customer": len(chat.hub) - agents}
        yield _gauge("zmqchat_sessions", "Open sessions on this node", sessions, "role")
        waiting = sum(session.waiting_bytes for session in chat.hub.sessions)
        yield _gauge("zmqchat_outbox_bytes", "Bytes waiting to be sent to clients", waiting)
        yield _gauge("zmqchat_online_customers", "Customers online in the cluster", online)
        yield _counter(
            "zmqchat_websocket_closes",
            "Closed WebSockets by code",
            self._sockets.close_counts,
            "code",
        )
        yield _gauge("zmqchat_connections", "Open client connections", limiter.connections)
        help_text = "Requests, events and connections rejected by a limit"
        yield _counter("zmqchat_limited", help_text, limiter.rejection_counts, "limit")
        help_text = "Page views with the widget; after a deferred one, a closed chat connects later"
        yield _counter("zmqchat_widget_views", help_text, limiter.page_views.counts, "result")

    def _collect_outbound(self) -> Iterator[Metric]:
        """Yield the metrics of webhooks, e-mails and alerts, labelled by receiver."""
        sent, failed, waiting = Counter[str](), Counter[str](), Counter[str]()
        for sender in self._outbound.senders:  # several webhooks may go to one host
            sent[sender.metric_label] += sender.sent
            failed[sender.metric_label] += sender.failed
            waiting[sender.metric_label] += sender.waiting
        yield _counter("zmqchat_events_sent", "Webhook events and e-mails sent", sent, "receiver")
        yield _counter("zmqchat_events_failed", "Failed attempts to send", failed, "receiver")
        help_text = "Webhook events and e-mails in the queue, reported by the node that sends them"
        yield _gauge("zmqchat_events_waiting", help_text, waiting, "receiver")

    def _collect_services(self) -> Iterator[Metric]:
        """Yield the health of outside services. All nodes report the same values."""
        services = self._monitor.health.report.health
        for name, (help_text, get_value) in _SERVICE_GAUGES.items():
            metric = GaugeMetricFamily(name, help_text, labels=["kind", "service"])
            for health in services:
                if (value := get_value(health)) is not None:
                    metric.add_metric([health.kind, health.name], value)
            yield metric

    def _collect_cluster(self) -> Iterator[Metric]:
        monitor, report = self._monitor, self._monitor.health.report
        help_text = "Customers who are waiting for an answer, in the cluster"
        yield _gauge("zmqchat_waiting_customers", help_text, monitor.health.waiting_customers)
        help_text = "How long the first of the waiting customers has waited"
        yield _gauge("zmqchat_longest_wait_seconds", help_text, monitor.health.longest_wait_s)
        help_text = "1 within the opening hours of any site, or if none are set"
        yield _gauge("zmqchat_desk_open", help_text, int(monitor.is_desk_open))
        help_text = "1 while a restored backup is waiting for confirmation"
        yield _gauge("zmqchat_restore_hold", help_text, int(report.restore_hold))
        help_text = "1 for a day after the cluster secret was replaced without a rotation"
        yield _gauge("zmqchat_secret_changed", help_text, int(report.secret_changed_at is not None))
        help_text = "Stored settings and secrets that the node cannot use"
        yield _gauge("zmqchat_unusable_settings", help_text, len(monitor.setting_problems))


_SERVICE_GAUGES: dict[str, tuple[str, Callable[[ServiceHealth], float | None]]] = {
    "zmqchat_service_problem": (
        "1 while zmqchat status reports the service as failing, behind or slow",
        lambda health: int(health.is_problem),
    ),
    "zmqchat_service_failing_seconds": (
        "How long the service has been failing",
        lambda health: health.failing_seconds,
    ),
    "zmqchat_service_last_success_timestamp_seconds": (
        "Time of the last delivery, absent without one",
        lambda health: health.succeeded_at and health.succeeded_at / 1000,
    ),
    "zmqchat_service_queue_length": ("Undelivered items", lambda health: health.queued),
    "zmqchat_service_queue_age_seconds": (
        "How long the oldest undelivered item has been due",
        lambda health: health.queue_age_seconds,
    ),
}


def make_registry(
    bus: Bus,
    store: Store,
    chat: Chat,
    sockets: OpenSockets,
    limiter: Limiter,
    monitor: NodeMonitor,
    outbound: Outbound,
) -> CollectorRegistry:
    registry = CollectorRegistry()
    ProcessCollector(registry=registry)
    registry.register(
        NodeCollector(bus.counts, store.counts, chat, sockets, limiter, monitor, outbound)
    )
    registry.register(chat.delivery.latency_histogram)
    registry.register(store.counts.commit_seconds)
    return registry


def _metric(
    family: type[CounterMetricFamily | GaugeMetricFamily],
    name: str,
    help_text: str,
    value: float | Mapping[str, float],
    label: str = "",
) -> Metric:
    """Create a metric with either a single value or one value per label value."""
    if isinstance(value, int | float):
        return family(name, help_text, value)
    metric = family(name, help_text, labels=[label])
    for label_value, count in value.items():
        metric.add_metric([label_value], count)
    return metric


_counter = functools.partial(_metric, CounterMetricFamily)
_gauge = functools.partial(_metric, GaugeMetricFamily)
