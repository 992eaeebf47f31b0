"""Throughput and latency from customers on n1 to one desk session on n2."""

from __future__ import annotations

import math
import time
from collections.abc import Mapping, Sequence
from typing import Self

from tests.support.processes import Process
from tests.tools.bench.clients import Arrived, Customer, Desk, EchoCustomer, customer_name
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.load import (
    Bound,
    Figures,
    Flow,
    Settings,
    await_mesh,
    broken,
    connect_all,
    disconnect_all,
    measure,
    pace,
    warm_up_bound,
)
from tests.tools.bench.servers import MESSAGES_PER_CONVERSATION, Servers
from tests.tools.bench.shop import Shop

PERCENTILES = {"p50_ms": 0.5, "p99_ms": 0.99, "p999_ms": 0.999, "max_ms": 1.0}


class Sessions:
    """The customers and the desk, connected to a cluster."""

    def __init__(self, customers: list[Customer], desk: Desk, shop: Shop | None) -> None:
        self._shop = shop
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
        customers = [Customer(number, settings.client_ids, echoed) for number in range(1, size + 1)]
        await desk.connect(servers.entrances["n2"], servers.agent)
        await connect_all(customers, servers.entrances["n1"], users(size, settings.stored))
        await await_mesh(servers, lambda: desk.probed)
        return cls(customers, desk, servers.shop)

    def missing(self) -> int:
        """The number of outstanding deliveries, echoes, ACKs and webhook events."""
        sent = sum(customer.sent for customer in self.customers)
        owed = sum(customer.missing() for customer in self.customers)
        queued = self._shop.queued() if self._shop else 0
        return owed + max(0, sent - self.desk.received) + queued

    async def close(self) -> Figures:
        """Disconnect all clients, and return their error counts."""
        views = [
            (customer.sent, stream)
            for customer in self.customers
            for stream in (customer.echoes, self.desk.streams[customer.number])
        ]
        figures = {
            "lost": sum(stream.lost(sent) for sent, stream in views),
            "doubled": sum(stream.doubled for _, stream in views),
            "out_of_order": sum(stream.out_of_order for _, stream in views),
            "unacknowledged": sum(customer.unacknowledged() for customer in self.customers),
            **broken([self.desk, *self.customers]),
        }
        if self._shop:
            figures |= {**self._shop.received(), "undelivered": self._shop.queued()}
        await disconnect_all([self.desk, *self.customers])
        return figures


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
        servers.processes,
        settings,
        flow.run,
        missing=sessions.missing,
        arrived=lambda: sessions.desk.received,
        warm_up=warm_up_bound(settings),
    )
    return figures | await sessions.close()


async def keep_pace(servers: Servers, size: int, rate: int, settings: Settings) -> Figures:
    """Measure the latency to the desk at a total of ``rate`` messages per second."""
    sent_at: list[list[float]] = [[0.0] for _ in range(size + 1)]  # by customer and counter
    latencies: list[float] = []

    def send(customer: Customer) -> None:
        sent_at[customer.number].append(time.perf_counter())
        customer.send_next()

    def arrived(customer: int, counter: int) -> None:
        latencies.append(time.perf_counter() - sent_at[customer][counter])

    async def run(bound: Bound) -> None:
        latencies.clear()
        await pace(sessions.customers, rate, min(int(rate * bound.seconds), bound.messages), send)

    sessions = await Sessions.open(servers, size, settings, arrived=arrived)
    figures = await measure(
        servers.processes,
        settings,
        run,
        missing=sessions.missing,
        arrived=lambda: sessions.desk.received,
    )
    return figures | percentiles(latencies) | await sessions.close()


async def echo(
    processes: Mapping[str, Process], url: str, load: tuple[int, int], settings: Settings
) -> Figures:
    """Keep messages in flight to a server that echoes; ``load`` as in `keep_in_flight`."""
    size, in_flight = load
    flow = Flow(in_flight)
    numbers = range(1, size + 1)
    clients = [EchoCustomer(number, "none", flow.echoed) for number in numbers]
    flow.senders.update(zip(numbers, clients, strict=True))
    await connect_all(clients, Entrance(url), map(customer_name, numbers))

    def missing() -> int:
        return sum(client.missing() for client in clients)

    def returned() -> int:
        return sum(client.sent for client in clients) - missing()

    figures = await measure(
        processes,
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
