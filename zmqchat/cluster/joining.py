"""Joining the cluster: a starting node accepts sessions once its links work in both directions.

- Control and chat frames have separate connections, so both are probed until the other node has
  answered. That node's heartbeat and complete session log are also required: otherwise the first
  agents would see an incomplete list of customers.
- Probes are repeated, since the first ones are sent before the links are up. They carry this node's
  incarnation number, which changes at each start, so that late replies to old probes are ignored.
- The node stops waiting after `TIMEOUT_S`, since a crashed peer may still be registered.
"""

import asyncio
import contextlib
import enum
from collections.abc import Callable, Iterable

from zmqchat import backoff
from zmqchat.mesh.bus import Bus
from zmqchat.protocol.mesh_frames import (
    Control,
    Delta,
    Header,
    Heartbeat,
    Probe,
    ProbeAck,
    Snapshot,
)

TIMEOUT_S = 3.0
INITIAL_DELAY_S = 0.02  # initial delay between probe rounds; doubles each time
MAX_DELAY_S = 0.2


class JoinReply(enum.Enum):
    """The replies that each node must send, in addition to its list of sessions (session log)."""

    HEARTBEAT = "heartbeat"
    CONTROL_ACK = "control ack"
    CHAT_ACK = "chat ack"


class JoinState:
    """Tracks which nodes have not answered yet. Replies must echo the probe's ``number``."""

    def __init__(self, number: int, now: float) -> None:
        self.next_due = now  # when to probe again
        self._probes = {
            JoinReply.CONTROL_ACK: Probe(number),
            JoinReply.CHAT_ACK: Probe(number, via_chat_link=True),
        }
        self._reply_by_ack = {
            ProbeAck(probe.number, probe.via_chat_link): reply
            for reply, probe in self._probes.items()
        }
        self.deadline = now + TIMEOUT_S
        self._rounds = 0
        self._expected: frozenset[int] = frozenset()
        self._out_of_sync: frozenset[int] = frozenset()
        self._received: dict[int, set[JoinReply]] = {}
        self._incarnations: dict[int, int] = {}

    def expect(self, nodes: Iterable[int], out_of_sync: Iterable[int] = ()) -> None:
        """Set the nodes to wait for. Replies that have already arrived still count.

        ``out_of_sync`` lists the nodes whose session logs are incomplete.
        """
        self._expected = frozenset(nodes)
        self._out_of_sync = frozenset(out_of_sync)

    def on_control(self, header: Header, control: Control) -> bool:
        """Handle a frame from any node; return whether it is a reply that was still missing."""
        reply = JoinReply.HEARTBEAT if isinstance(control, Heartbeat) else None
        if isinstance(control, ProbeAck):
            reply = self._reply_by_ack.get(control)
        if reply is None or reply in (received := self._replies_from(header)):
            return False
        received.add(reply)
        return True

    def missing(self) -> list[int]:
        return sorted(
            node
            for node in self._expected
            if node in self._out_of_sync or len(self._received.get(node, ())) < len(JoinReply)
        )

    def is_done(self, now: float) -> bool:
        return now >= self.deadline or not self.missing()

    def due_probes(self, now: float) -> list[tuple[Probe, int]]:
        """Return the (probe, target node) pairs that are due."""
        if now < self.next_due:
            return []
        delay_s = backoff.exponential(self._rounds, INITIAL_DELAY_S, MAX_DELAY_S)
        self.next_due = min(now + delay_s, max(now, self.deadline))
        self._rounds += 1
        return [
            (probe, node)
            for node in self.missing()
            for reply, probe in self._probes.items()
            if not self._has_answered(node, reply)
        ]

    def _has_answered(self, node: int, reply: JoinReply) -> bool:
        """The chat probe also asks for a heartbeat, which is dropped if it overtakes the acks."""
        needed = {reply, JoinReply.HEARTBEAT} if reply is JoinReply.CHAT_ACK else {reply}
        return needed <= self._received.get(node, set())

    def _replies_from(self, header: Header) -> set[JoinReply]:
        """Return the replies received from a node's newest incarnation; older ones do not count."""
        newest = self._incarnations.setdefault(header.node, header.incarnation)
        if header.incarnation < newest:
            return set()
        if header.incarnation > newest:
            self._incarnations[header.node] = header.incarnation
            self._received.pop(header.node, None)
        return self._received.setdefault(header.node, set())


class JoinHandshake:
    """Probes the expected nodes until they have all answered.

    ``get_expected`` lists the nodes, and is called in each round. ``is_in_sync`` returns whether a
    node's session log is complete.
    """

    def __init__(
        self,
        bus: Bus,
        incarnation: int,
        get_expected: Callable[[], Iterable[int]],
        is_in_sync: Callable[[int], bool],
    ) -> None:
        self._loop = asyncio.get_running_loop()
        self._state = JoinState(incarnation, self._loop.time())
        self._bus = bus
        self._get_expected = get_expected
        self._is_in_sync = is_in_sync
        self._progress = asyncio.Event()
        self._is_finished = False

    def missing(self) -> list[int]:
        return self._state.missing()

    def on_control(self, header: Header, control: Control) -> None:
        if not self._is_finished and (
            self._state.on_control(header, control) or isinstance(control, Delta | Snapshot)
        ):
            self._progress.set()

    async def finish(self) -> list[int]:
        """Probe until all nodes have answered or `TIMEOUT_S` elapses; return the missing ones."""
        self._state.deadline = self._loop.time() + TIMEOUT_S
        while True:
            expected = list(self._get_expected())
            self._state.expect(expected, (node for node in expected if not self._is_in_sync(node)))
            now = self._loop.time()
            if self._state.is_done(now):
                break
            for probe, node in self._state.due_probes(now):
                self._bus.publish_control(probe, node)
            await self._wait()
        self._is_finished = True
        return self._state.missing()

    async def _wait(self) -> None:
        self._progress.clear()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout_at(self._state.next_due):
                await self._progress.wait()
