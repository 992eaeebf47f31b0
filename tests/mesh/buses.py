"""Every bus implementation, set up for the contract tests.

A `Mesh` creates `Node`s with one kind of bus. A node's sink records its frames, except for the
warm-up frames with which `Mesh.meet` waits until every link is up.
"""

import contextlib
import itertools
import threading
from collections.abc import Callable, Iterator

import zmq

from tests.support.client import until
from tests.support.memory_bus import MemoryNetwork
from tests.support.processes import PATIENCE_S
from zmqchat.mesh.authenticator import Authenticator
from zmqchat.mesh.bus import Bus, BusCounts, Peer
from zmqchat.mesh.forwarder import ForwarderProxy
from zmqchat.mesh.keys import NO_KEYS, Keys
from zmqchat.mesh.peer_log import PeerLog
from zmqchat.mesh.seal import Seal
from zmqchat.mesh.zeromq import DirectBus, ForwardedBus
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import (
    Audience,
    ChatFrame,
    ChatKind,
    Control,
    Header,
    Heartbeat,
    NodeState,
    SyncRequest,
)

CLUSTER = "contract"
ANY_PORT = "tcp://127.0.0.1:0"
KEYS = Keys(["5e" * 32])
SECRET = b"s" * 32
_WARM_UP = "warm-up"
_WARM_UP_INTERVAL_MS = 0


def chat(number: int, body: bytes = b"{}") -> ChatFrame:
    """A numbered chat frame."""
    return ChatFrame(ChatKind.MESSAGE, Audience.ALL, "customer", number, body)


def beat(number: int) -> Heartbeat:
    """A numbered control frame for all nodes."""
    return Heartbeat(500, number, 1, 0, NodeState.UP, 0)


def request(number: int) -> SyncRequest:
    """A numbered control frame for one node."""
    return SyncRequest(1, number)


class Recorder:
    """A sink that records its calls."""

    def __init__(self) -> None:
        self.chats: list[tuple[int, ChatFrame]] = []
        self.controls: list[tuple[int, Control]] = []
        self.warm_ups: list[tuple[int, int, type]] = []
        self.links: list[tuple[int, bool, bool]] = []
        self.forwarders: list[bool] = []
        self.connections = 0
        self.unreadable: list[Header] = []
        self.on_event: Callable[[], None] = lambda: None
        # Numbers by origin and class, in the order of their first arrival.
        self._numbers: dict[tuple[int, type], dict[int, None]] = {}

    def on_chat(self, header: Header, chat: ChatFrame) -> None:
        if chat.conversation == _WARM_UP:
            self.warm_ups.append((header.node, chat.seq, ChatFrame))
            return
        self.chats.append((header.node, chat))
        self._numbers.setdefault((header.node, ChatFrame), {})[chat.seq] = None
        self.on_event()

    def on_control(self, header: Header, control: Control) -> None:
        if isinstance(control, Heartbeat):
            if control.interval_ms == _WARM_UP_INTERVAL_MS:
                self.warm_ups.append((header.node, control.number, Heartbeat))
                return
            self._numbers.setdefault((header.node, Heartbeat), {})[control.number] = None
        self.controls.append((header.node, control))
        self.on_event()

    def on_unreadable(self, header: Header) -> None:
        self.unreadable.append(header)

    def on_link(self, node: int, *, up: bool, refused: bool = False) -> None:
        self.links.append((node, up, refused))

    def on_connected(self) -> None:
        self.connections += 1

    def on_forwarders(self, *, up: bool) -> None:
        self.forwarders.append(up)

    def chat_numbers(self, origin: int) -> list[int]:
        """The chat numbers of one origin in order of arrival, without duplicates."""
        return list(self._numbers.get((origin, ChatFrame), ()))

    def beat_numbers(self, origin: int) -> list[int]:
        """Like `chat_numbers`, for beats."""
        return list(self._numbers.get((origin, Heartbeat), ()))


class Node:
    """A bus and its recorder."""

    def __init__(self, number: int, bus: Bus) -> None:
        self.number = number
        self.bus = bus
        self.sink = Recorder()
        self.peer = Peer(number, f"n{number}", bus.endpoint)

    def start(self) -> Node:
        """Begin to receive."""
        self.bus.start(self.sink)
        return self

    def warm_up(self, number: int = 0) -> None:
        """Publish something that shows which links are up."""
        self.bus.publish_chat(ChatFrame(ChatKind.READ, Audience.ALL, _WARM_UP, number, b""))
        self.bus.publish_control(Heartbeat(_WARM_UP_INTERVAL_MS, number, 0, 0, NodeState.UP, 0))

    async def gets_chat(self, origin: Node, count: int) -> None:
        """Wait for this many distinct chat frames of an origin."""
        await until(
            f"{count} chats of {origin.peer.name} at {self.peer.name}",
            lambda: len(self.sink.chat_numbers(origin.number)) >= count,
            lambda: (len(self.sink.chats), vars(self.bus.counts)),
        )

    async def gets_beat(self, origin: Node, number: int) -> None:
        """Wait until a beat with this number has arrived."""
        await until(
            f"beat {number} of {origin.peer.name} at {self.peer.name}",
            lambda: number in self.sink.beat_numbers(origin.number),
            lambda: (self.sink.beat_numbers(origin.number)[-5:], vars(self.bus.counts)),
        )


class Mesh:
    """Nodes of one kind of bus.

    ``copies`` is how often each frame arrives, ``follows`` whether `Bus.set_peers` has a meaning,
    ``strangers`` makes something that sends raw bytes to those who follow its peer.
    """

    def __init__(
        self,
        make: Callable[[Codec], Bus],
        strangers: Callable[[], Stranger],
        *,
        copies: int = 1,
        follows: bool = True,
    ) -> None:
        self.copies = copies
        self.follows = follows
        self._make = make
        self._strangers = strangers
        self._closing = contextlib.ExitStack()
        self._warm_up_numbers = itertools.count(1)

    def join(self, number: int) -> Node:
        """Add a node; it is closed with the mesh at the latest."""
        node = Node(number, self._make(Codec(CLUSTER, number, 1)))
        self._closing.callback(node.bus.close)
        return node

    def stranger(self) -> Stranger:
        """Create a sender of raw bytes."""
        stranger = self._strangers()
        self._closing.callback(stranger.close)
        return stranger

    def close(self) -> None:
        self._closing.close()

    async def meet(self, *nodes: Node) -> None:
        """Connect the nodes, and wait until every link carries frames."""
        for node in nodes:
            node.bus.set_peers(other.peer for other in nodes if other is not node)

        first = next(self._warm_up_numbers)
        newest = first

        def deaf() -> list[tuple[int, int, type]]:
            # One copy per path shows that all paths work.
            return [
                (node.number, other.number, kind)
                for node in nodes
                for other in nodes
                for kind in (ChatFrame, Heartbeat)
                if other is not node
                and not any(
                    node.sink.warm_ups.count((other.number, number, kind)) >= self.copies
                    for number in range(first, newest + 1)
                )
            ]

        def met() -> bool:
            nonlocal newest
            if not deaf():
                return True
            newest = next(self._warm_up_numbers)
            for node in nodes:
                node.warm_up(newest)
            return False

        await until("every node hears every other", met, deaf)


class Stranger:
    """Sends raw bytes to a node, by default over a separate PUB."""

    def __init__(self, socket: zmq.SyncSocket, peer: Peer | None = None) -> None:
        self.peer = peer
        self._socket = socket

    def send(self, frame: bytes, to: Node) -> None:  # noqa: ARG002 - it cannot choose
        self._socket.send(frame)

    def close(self) -> None:
        self._socket.close()


class MemoryStranger(Stranger):
    """Puts raw bytes into a node's queues."""

    def __init__(self, network: MemoryNetwork) -> None:
        self.peer = None
        self._network = network

    def send(self, frame: bytes, to: Node) -> None:
        self._network.inject(frame, to.number)

    def close(self) -> None:
        """Nothing was opened."""


@contextlib.contextmanager
def memory() -> Iterator[Mesh]:
    """Buses in memory."""
    network = MemoryNetwork()
    yield Mesh(network.bus, lambda: MemoryStranger(network))


def _seal(codec: Codec, secret: bytes | None) -> Seal | None:
    return None if secret is None else Seal(codec, secret)


@contextlib.contextmanager
def direct(keys: Keys = NO_KEYS, secret: bytes | None = None) -> Iterator[Mesh]:
    """Every node connected to every other over real sockets; strangers have the keys too."""
    numbers = itertools.count(900)
    with contextlib.ExitStack() as stack:
        context = stack.enter_context(zmq.Context())

        def stranger() -> Stranger:
            socket = context.socket(zmq.PUB)
            socket.setsockopt(zmq.LINGER, 0)
            if keys:
                stack.callback(Authenticator(context, keys, BusCounts(), socket).close)
            port = socket.bind_to_random_port("tcp://127.0.0.1", 20_000, 32_000)
            return Stranger(socket, Peer(next(numbers), "stranger", f"tcp://127.0.0.1:{port}"))

        yield Mesh(
            lambda codec: DirectBus(codec, ANY_PORT, keys, seal=_seal(codec, secret)), stranger
        )


@contextlib.contextmanager
def forwarded(count: int, keys: Keys = NO_KEYS, secret: bytes | None = None) -> Iterator[Mesh]:
    """Nodes connected through real forwarders; strangers have the keys too."""
    with contextlib.ExitStack() as stack:
        forwarders = [stack.enter_context(running_forwarder(keys=keys)) for _ in range(count)]
        context = stack.enter_context(zmq.Context())

        def stranger() -> Stranger:
            socket = context.socket(zmq.PUB)
            socket.setsockopt(zmq.LINGER, 0)
            if keys:
                keys.configure_client(socket, 0)
            socket.connect(forwarders[0].xsub)
            return Stranger(socket)

        endpoints = [(forwarder.xsub, forwarder.xpub) for forwarder in forwarders]
        yield Mesh(
            lambda codec: ForwardedBus(codec, endpoints, keys, seal=_seal(codec, secret)),
            stranger,
            copies=count if secret is None else 1,
            follows=False,
        )


@contextlib.contextmanager
def running_forwarder(
    xsub: str = ANY_PORT,
    xpub: str = ANY_PORT,
    keys: Keys = NO_KEYS,
    peer_log: PeerLog | None = None,
) -> Iterator[ForwarderProxy]:
    """Run a forwarder in a thread; fail if it does not stop."""
    forwarder = ForwarderProxy(xsub, xpub, keys, peer_log)
    forwarder.bind()
    thread = threading.Thread(target=forwarder.run)
    thread.start()
    try:
        yield forwarder
    finally:
        forwarder.stop()
        thread.join(PATIENCE_S)
        assert not thread.is_alive(), "the forwarder did not stop"


Kind = Callable[[], contextlib.AbstractContextManager[Mesh]]
KINDS: dict[str, Kind] = {
    "memory": memory,
    "direct": direct,
    "one forwarder": lambda: forwarded(1),
    "two forwarders": lambda: forwarded(2),
}
# CURVE gives the same guarantees; a test that also uses these explains why.
KINDS_WITH_KEYS: dict[str, Kind] = {
    "direct with keys": lambda: direct(KEYS),
    "a forwarder with keys": lambda: forwarded(1, KEYS),
}
SEALED_KINDS: dict[str, Kind] = {
    "direct, sealed": lambda: direct(secret=SECRET),
    "a forwarder, sealed": lambda: forwarded(1, secret=SECRET),
}
