"""WebSocket clients that verify delivery, and are fast enough to load two nodes from one core."""

import asyncio
import functools
import itertools
import random
from collections.abc import Callable, Iterator

import picows

from tests.tools.bench.entrances import COUNTER_DIGITS, CUSTOMER_DIGITS, Entrance
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from tests.tools.bench.texts import texts

TEXT = picows.WSMsgType.TEXT
PROBE = 0  # the customer that probes the mesh; the others are numbered from 1
_MSG = b'"msg":"'
_SEQ = b'"seq":'
_CONNECT_TIMEOUT_S = 20.0
_VARIED_TEXTS = 50_000  # then they repeat

Arrived = Callable[[int, int], None]  # customer, counter


class Stream:
    """Checks that a receiver sees the counters 1, 2, 3 … in order.

    The seq must increase in step with the counter, from any starting value.
    """

    def __init__(self) -> None:
        self.next = 1
        self._ahead: int | None = None  # offset of the seq from the counter
        self.doubled = 0
        self.out_of_order = 0
        self._missing: set[int] = set()

    def see(self, counter: int, seq: int) -> None:
        if self._ahead is None:
            self._ahead = seq - counter
        self.out_of_order += seq - counter != self._ahead
        if counter == self.next:
            self.next = counter + 1
        elif counter > self.next:
            self._missing.update(range(self.next, counter))
            self.next = counter + 1
        elif counter in self._missing:
            self._missing.remove(counter)
            self.out_of_order += 1
        else:
            self.doubled += 1

    def lost(self, sent: int) -> int:
        """How many of the counters 1 to ``sent`` were never seen."""
        return len(self._missing) + sent - (self.next - 1)


def customer_name(number: int) -> str:
    """The account name of a customer, always of the same length."""
    return f"c{number:0{CUSTOMER_DIGITS}d}"


@functools.cache
def _text_supply(kind: str) -> Iterator[bytes]:
    """The endless supply that all customers share. No text needs escaping in JSON."""
    chosen = texts(_VARIED_TEXTS) if kind == "varied" else ["is my order on its way?"]
    return itertools.cycle([text.encode() for text in chosen])


def read_message(payload: bytes) -> tuple[int, int, int]:
    """Customer, counter and seq of a message."""
    text = payload.index(_MSG) + len(_MSG)
    middle = text + CUSTOMER_DIGITS
    counter = int(payload[middle : middle + COUNTER_DIGITS])
    seq = payload.index(_SEQ) + len(_SEQ)
    return int(payload[text:middle]), counter, int(payload[seq : payload.index(b",", seq)])


class Client(picows.WSListener):
    """One session; subclasses handle its messages."""

    def __init__(self) -> None:
        self.errors: list[bytes] = []  # ERROR events as received
        self.connected = False
        self.transport: picows.WSTransport

    async def connect(self, entrance: Entrance, user: str) -> None:
        """Open a user's session, or raise `BenchError`."""
        self._entrance, self._user = entrance, user
        self._welcomed = asyncio.Event()
        try:
            await picows.ws_connect(
                lambda: self,
                await entrance.address(user),
                websocket_handshake_timeout=_CONNECT_TIMEOUT_S,
                extra_headers=entrance.headers,
            )
            if entrance.welcome:
                async with asyncio.timeout(_CONNECT_TIMEOUT_S):
                    await self._welcomed.wait()
        except (picows.WSError, OSError) as error:
            raise BenchError(f"cannot open a session at {entrance.url}: {error}") from error

    def on_ws_connected(self, transport: picows.WSTransport) -> None:
        """Called by picows after the handshake."""
        self.transport = transport
        self.connected = True

    def on_ws_disconnected(self, _transport: picows.WSTransport) -> None:
        """Called by picows when either side has closed the connection."""
        self.connected = False

    def on_ws_frame(self, transport: picows.WSTransport, frame: picows.WSFrame) -> None:
        """Called by picows for each frame but pings, which it answers itself."""
        payload, entrance = frame.get_payload_as_bytes(), self._entrance
        if payload.startswith(entrance.message):
            self.on_message(payload)
        elif payload.startswith(entrance.ack):
            self.on_ack()
        elif payload.startswith(entrance.error):
            self.errors.append(payload)
        elif (reply := entrance.reply(self._user, payload)) is not None:
            transport.send(TEXT, reply)
        elif entrance.welcome and payload.startswith(entrance.welcome):
            self._welcomed.set()

    def on_message(self, payload: bytes) -> None:
        """Handle a message."""

    def on_ack(self) -> None:
        """Handle an acknowledgement."""


class Customer(Client):
    """Writes to the desk and sees its own messages come back."""

    def __init__(self, number: int, settings: Settings, echoed: Arrived | None = None) -> None:
        super().__init__()
        self.number = number
        self.sent = 0
        self.acks = 0
        self.echoes = Stream()
        self.client_ids = settings.client_ids
        self._texts = _text_supply(settings.texts)
        self._template = b""
        self._echoed = echoed

    async def connect(self, entrance: Entrance, user: str) -> None:
        self._template = entrance.template(user, self.number, self.client_ids)
        await super().connect(entrance, user)

    def send_next(self) -> int:
        self.sent = counter = self.sent + 1
        values = {b"n": counter, b"r": random.getrandbits(32), b"t": next(self._texts)}
        self.transport.send(TEXT, self._template % values)
        return counter

    def on_message(self, payload: bytes) -> None:
        _, counter, seq = read_message(payload)
        self.take_echo(counter, seq)

    def take_echo(self, counter: int, seq: int) -> None:
        self.echoes.see(counter, seq)
        if self._echoed is not None:
            self._echoed(self.number, counter)

    def on_ack(self) -> None:
        self.acks += 1

    def unacknowledged(self) -> int:
        """Messages that asked for an ACK and got none; below zero when one got two."""
        return 0 if self.client_ids == "none" else self.sent - self.acks

    def missing(self) -> int:
        """The number of outstanding echoes and ACKs."""
        return max(0, self.sent + 1 - self.echoes.next) + max(0, self.unacknowledged())


class Desk(Client):
    """A desk session, which receives the messages of all customers."""

    def __init__(self, customers: int, arrived: Arrived | None = None) -> None:
        super().__init__()
        self.received = 0
        self.probed = False
        self.streams = [Stream() for _ in range(customers + 1)]  # by number; PROBE's stays empty
        self._arrived = arrived

    def on_message(self, payload: bytes) -> None:
        customer, counter, seq = read_message(payload)
        if customer == PROBE:
            self.probed = True
            return
        self.streams[customer].see(counter, seq)
        self.received += 1
        if self._arrived is not None:
            self._arrived(customer, counter)


class EchoCustomer(Customer):
    """A customer of a server that sends every frame back."""

    def on_ws_frame(self, _transport: picows.WSTransport, frame: picows.WSFrame) -> None:
        payload = frame.get_payload_as_bytes()
        middle = payload.index(_MSG) + len(_MSG) + CUSTOMER_DIGITS
        counter = int(payload[middle : middle + COUNTER_DIGITS])
        self.take_echo(counter, counter)
