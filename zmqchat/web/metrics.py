"""Prometheus metrics of a node.

Hot paths increment plain integers, which `NodeCollector` reads on each scrape.
"""

from __future__ import annotations

import functools
from collections import Counter
from collections.abc import Iterator, Mapping

from prometheus_client import CollectorRegistry, ProcessCollector
from prometheus_client.metrics_core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from zmqchat import __version__
from zmqchat.chat.chat import Chat
from zmqchat.mesh.bus import REJECTION_REASONS, Bus, BusCounts
from zmqchat.outbound.outbound import Outbound
from zmqchat.protocol.mesh_codec import DROP_REASONS
from zmqchat.store.database import Store
from zmqchat.store.writer import StoreCounts
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.node_status import NodeMonitor
from zmqchat.web.open_sockets import OpenSockets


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

    def collect(self) -> Iterator[Metric]:
        yield _gauge("zmqchat_build_info", "The version", {__version__: 1}, "version")
        help_text = "Longest event-loop delay within the last 15 s"
        yield _gauge("zmqchat_event_loop_lag_seconds", help_text, self._monitor.loop_lag)
        yield from self._collect_health()
        yield from self._collect_mesh()
        yield from self._collect_messages()
        yield from self._collect_sessions()
        yield from self._collect_outbound()

    def _collect_health(self) -> Iterator[Metric]:
        monitor = self._monitor
        checks = {name: int(problem is None) for name, problem in monitor.last_checks.items()}
        yield _gauge("zmqchat_ready", "1 if the /readyz check passes", checks, "check")
        help_text = "Seconds by which the system clock is behind the database clock"
        yield _gauge("zmqchat_clock_behind_seconds", help_text, monitor.clock_behind_s)
        name = "zmqchat_certificate_expiry_timestamp_seconds"
        help_text = "Expiry time of the node's TLS certificate, absent without TLS"
        yield GaugeMetricFamily(name, help_text, monitor.certificate_expires_at)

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

    def _collect_outbound(self) -> Iterator[Metric]:
        """Yield the metrics of webhooks, e-mails and alerts, labelled by receiver."""
        sent, failed, waiting = Counter[str](), Counter[str](), Counter[str]()
        failing: dict[str, float] = {}
        for sender in self._outbound.all_senders:  # several webhooks may go to one host
            sent[sender.label] += sender.sent
            failed[sender.label] += sender.failed
            waiting[sender.label] += sender.waiting
            failing[sender.label] = max(sender.failing_s, failing.get(sender.label, 0.0))
        yield _counter("zmqchat_events_sent", "Webhook events and e-mails sent", sent, "receiver")
        yield _counter("zmqchat_events_failed", "Failed attempts to send", failed, "receiver")
        help_text = "Webhook events and e-mails in the queue, reported by the node that sends them"
        yield _gauge("zmqchat_events_waiting", help_text, waiting, "receiver")
        help_text = "How long delivery has been failing, as reported by the sending node"
        yield _gauge("zmqchat_events_failing_seconds", help_text, failing, "receiver")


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
