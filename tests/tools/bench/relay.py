"""Throughput and latency from customers on n1 to one desk session on n2."""

import math
import time
from collections.abc import Mapping, Sequence
from typing import Self

from tests.support.processes import Process
from tests.tools.bench.builds import PEERS
from tests.tools.bench.clients import Arrived, Customer, Desk, EchoCustomer, customer_name
from tests.tools.bench.entrances import Entrance, first_word
from tests.tools.bench.load import (
    Bound,
    Figures,
    Flow,
    await_mesh,
    broken,
    connect_all,
    disconnect_all,
    measure,
    pace,
    warm_up_bound,
)
from tests.tools.bench.receiver import Receipts
from tests.tools.bench.servers import MESSAGES_PER_CONVERSATION, Servers
from tests.tools.bench.settings import Settings

PERCENTILES = {"p50_ms": 0.5, "p99_ms": 0.99, "p999_ms": 0.999, "max_ms": 1.0}


class Sessions:
    """The customers and the desk, connected to a cluster."""

    def __init__(self, customers: list[Customer], desk: Desk, servers: Servers) -> None:
        self._receiver = servers.receiver
        self.customers = customers
        self.desk = desk

    @classmethod
    async def open(
        cls,
        servers: Servers,
        size: int,
        settings: Settings,
        *,
        echoed: Arrived | None = None,
        arrived: Arrived | None = None,
    ) -> Self:
        """Connect all clients, and wait until messages from n1 reach n2."""
        desk = Desk(size, arrived)
        customers = [Customer(number, settings, echoed) for number in range(1, size + 1)]
        await desk.connect(servers.entrances["n2"], servers.agent)
        await connect_all(customers, servers.entrances["n1"], users(size, settings.stored))
        await await_mesh(servers, lambda: desk.probed)
        return cls(customers, desk, servers)

    def missing(self) -> int:
        """The number of outstanding deliveries, echoes and ACKs."""
        sent = sum(customer.sent for customer in self.customers)
        owed = sum(customer.missing() for customer in self.customers)
        return owed + max(0, sent - self.desk.received)

    async def finish(self, measured: Figures, settings: Settings) -> Figures:
        """Disconnect all clients; add their error counts and the receiver's figures."""
        views = [
            (customer.sent, stream)
            for customer in self.customers
            for stream in (customer.echoes, self.desk.streams[customer.number])
        ]
        figures = {
            **measured,
            "lost": sum(stream.lost(sent) for sent, stream in views),
            "doubled": sum(stream.doubled for _, stream in views),
            "out_of_order": sum(stream.out_of_order for _, stream in views),
            "unacknowledged": sum(customer.unacknowledged() for customer in self.customers),
            **broken([self.desk, *self.customers]),
        }
        if self._receiver:
            receipts = self._receiver.receipts()
            figures |= {"webhook_events": receipts.events, "alerts": receipts.alerts}
            if settings.webhook:
                figures |= self._webhook_figures(receipts, int(measured["messages"]))
        await disconnect_all([self.desk, *self.customers])
        return figures

    def _webhook_figures(self, receipts: Receipts, count: int) -> Figures:
        """Check that every message was posted; the delays are those of the last ``count``."""
        delays = percentiles(list(receipts.delays_s.values())[-count:])
        return {
            "webhook_connections": receipts.connections,
            **{f"webhook_delay_{name}": delay for name, delay in delays.items()},
            "not_posted": sum(
                first_word(customer.number, counter) not in receipts.delays_s
                for customer in self.customers
                for counter in range(1, customer.sent + 1)
            ),
        }


class Latencies:
    """The time that each message takes from its customer to the desk."""

    def __init__(self) -> None:
        self.seconds: list[float] = []
        self._sent_at: dict[tuple[int, int], float] = {}  # by customer and counter

    def send(self, customer: Customer) -> None:
        self._sent_at[customer.number, customer.sent + 1] = time.perf_counter()
        customer.send_next()

    def arrived(self, customer: int, counter: int) -> None:
        if began := self._sent_at.pop((customer, counter), None):
            self.seconds.append(time.perf_counter() - began)


def users(size: int, stored: int) -> list[str]:
    """New customers, or a sample spread over the stored conversations."""
    if not stored:
        return [customer_name(number) for number in range(1, size + 1)]
    apart = max(1, stored // MESSAGES_PER_CONVERSATION // size)
    return [f"old{1 + number * apart}" for number in range(size)]


async def keep_in_flight(servers: Servers, load: tuple[int, int], settings: Settings) -> Figures:
    """Measure throughput; ``load`` is (customers, messages in flight per customer)."""
    size, in_flight = load
    flow = Flow(in_flight)
    sessions = await Sessions.open(servers, size, settings, echoed=flow.echoed)
    flow.senders.update({customer.number: customer for customer in sessions.customers})
    figures = await measure(
        servers,
        settings,
        flow.run,
        missing=sessions.missing,
        arrived=lambda: sessions.desk.received,
        warm_up=warm_up_bound(settings),
    )
    return await sessions.finish(figures, settings)


async def keep_pace(servers: Servers, size: int, rate: int, settings: Settings) -> Figures:
    """Measure the latency to the desk at a total of ``rate`` messages per second."""
    latencies = Latencies()

    async def run(bound: Bound) -> None:
        latencies.seconds.clear()
        count = min(int(rate * bound.seconds), bound.messages)
        await pace(sessions.customers, rate, count, latencies.send)

    flow = Flow(1)
    sessions = await Sessions.open(
        servers, size, settings, echoed=flow.echoed, arrived=latencies.arrived
    )
    if settings.build in PEERS and settings.warm_up:  # a paced warm-up is too short for a JIT
        flow.senders.update({customer.number: customer for customer in sessions.customers})
        await flow.run(warm_up_bound(settings))
    figures = await measure(
        servers,
        settings,
        run,
        missing=sessions.missing,
        arrived=lambda: sessions.desk.received,
    )
    return await sessions.finish(figures | percentiles(latencies.seconds), settings)


async def echo(
    processes: Mapping[str, Process], url: str, load: tuple[int, int], settings: Settings
) -> Figures:
    """Keep messages in flight to a server that echoes; ``load`` as in `keep_in_flight`."""
    size, in_flight = load
    flow = Flow(in_flight)
    numbers = range(1, size + 1)
    without_acks = settings._replace(client_ids="none")
    clients = [EchoCustomer(number, without_acks, flow.echoed) for number in numbers]
    flow.senders.update(zip(numbers, clients, strict=True))
    await connect_all(clients, Entrance(url), map(customer_name, numbers))

    def missing() -> int:
        return sum(client.missing() for client in clients)

    def returned() -> int:
        return sum(client.sent for client in clients) - missing()

    figures = await measure(
        Servers(processes, {}),
        settings,
        flow.run,
        missing=missing,
        arrived=returned,
        warm_up=warm_up_bound(settings),
    )
    figures |= {"lost": missing(), **broken(clients)}
    await disconnect_all(clients)
    return figures


def percentiles(latencies: Sequence[float]) -> Figures:
    """Convert latencies in seconds to percentiles in milliseconds."""
    ordered = sorted(latencies) or [math.inf]
    return {
        name: 1000 * ordered[max(0, math.ceil(part * len(ordered)) - 1)]
        for name, part in PERCENTILES.items()
    }
