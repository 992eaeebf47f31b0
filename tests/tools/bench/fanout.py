"""Fan-out throughput: one customer on n1, many desk sessions on n2."""

import asyncio
import itertools

import picows

from tests.tools.bench.clients import (
    PROBE,
    Client,
    Customer,
    Stream,
    customer_name,
    read_message,
)
from tests.tools.bench.load import (
    Bound,
    Figures,
    await_mesh,
    broken,
    connect_all,
    disconnect_all,
    measure,
)
from tests.tools.bench.servers import Servers
from tests.tools.bench.settings import Settings

_IN_FLIGHT = 20  # messages that not every session has got yet


class Desk:
    """All sessions of the desk, and the customer who writes to them.

    The first session to get a message parses it; for the others it is enough that the bytes are the
    same, which keeps a delivery cheap.
    """

    def __init__(self, sessions: int, customer: Customer) -> None:
        self.sessions = [DeskSession(self) for _ in range(sessions)]
        self.payloads: list[bytes] = []  # message n at n - 1
        self.probed = False
        self.delivered = 0
        self.doubled = 0
        self.out_of_order = 0
        self.stream = Stream()  # as the first session to get each message saw it
        self._customer = customer
        self._last = 0  # the counter of the last message of this phase
        self._finished = asyncio.Event()

    def missing(self) -> int:
        """The number of outstanding deliveries."""
        return self._customer.sent * len(self.sessions) - self.delivered

    async def run(self, bound: Bound) -> None:
        """Keep messages in flight until the time or message limit is reached."""
        self._last = self._customer.sent + bound.messages
        self._finished.clear()
        self.refill()
        try:
            async with asyncio.timeout(bound.seconds):
                await self._finished.wait()
        except TimeoutError:
            self._last = self._customer.sent

    def refill(self) -> None:
        while self._customer.sent < self._last:
            if self.missing() >= _IN_FLIGHT * len(self.sessions):
                return
            self._customer.send_next()
        self._finished.set()

    def take_unexpected(self, session: DeskSession, payload: bytes) -> None:
        """Handle a message that differs from the next known payload."""
        number, counter, seq = read_message(payload)
        if number == PROBE:
            self.probed = True
            return
        if counter <= session.seen:
            self.doubled += 1
            return
        if counter == len(self.payloads) + 1:
            self.payloads.append(payload)
            self.stream.see(counter, seq)
        self.out_of_order += counter != session.seen + 1
        self.delivered += 1
        session.seen = counter


class DeskSession(Client):
    """One of many sessions of the desk."""

    def __init__(self, desk: Desk) -> None:
        super().__init__()
        self.seen = 0  # the counter of the newest message
        self._desk = desk

    def on_ws_frame(self, transport: picows.WSTransport, frame: picows.WSFrame) -> None:
        """Compare the frame with the one that another session received."""
        payload = frame.get_payload_as_bytes()
        desk, seen = self._desk, self.seen
        if seen < len(desk.payloads) and payload == desk.payloads[seen]:
            self.seen = seen + 1
            desk.delivered += 1
        else:
            super().on_ws_frame(transport, frame)
        if frame.last_in_buffer:
            desk.refill()

    def on_message(self, payload: bytes) -> None:
        self._desk.take_unexpected(self, payload)


async def fan_out(servers: Servers, settings: Settings) -> Figures:
    """Load both nodes, and return the deliveries per second and per CPU second."""
    customer = Customer(1, settings)
    desk = Desk(settings.agents, customer)
    clients: list[Client] = [customer, *desk.sessions]
    await connect_all(desk.sessions, servers.entrances["n2"], itertools.repeat(servers.agent))
    await customer.connect(servers.entrances["n1"], customer_name(1))
    await await_mesh(servers, lambda: desk.probed)
    figures = await measure(
        servers,
        settings,
        desk.run,
        missing=lambda: desk.missing() + customer.missing(),
        arrived=lambda: desk.delivered,
        what="deliveries",
    )
    figures |= {
        "lost": desk.missing() + customer.echoes.lost(customer.sent),
        "doubled": desk.doubled + customer.echoes.doubled,
        "out_of_order": sum(stream.out_of_order for stream in (desk, desk.stream, customer.echoes)),
        "unacknowledged": customer.unacknowledged(),
        **broken(clients),
    }
    await disconnect_all(clients)
    return figures
