"""Kills, freezes and recovers nodes for the page and the terminal, one action at a time."""

import asyncio
import collections
import contextlib
import sys
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import Literal, Protocol

from zmqchat.client import Client
from zmqchat.client.logins import Login
from zmqchat.demo.failover.traffic import Tally, Traffic
from zmqchat.demo.relay import Backend, Peer, Relay
from zmqchat.errors import ZmqchatError

CUSTOMER = "Alex Morgan"  # the user of the page's chat
_QUESTION = "Hello! Is the Ridge 2 tent in stock?"
_RECONNECT_TIMEOUT_S = 30  # a closed tab never reconnects
_POLL_S = 0.05

Fault = Literal["killed", "frozen"]


class Node(Backend, Protocol):
    """One of the demo's own node processes."""

    async def keep_dead(self) -> str:
        """Kill the process, and describe how it has ended."""

    async def restart(self) -> None: ...

    async def freeze(self) -> None:
        """Stop the process with its sockets open, or raise `ActionRefusedError`."""

    def thaw(self) -> None: ...


class ActionRefusedError(Exception):
    """The action is not possible now; the text says why."""


@dataclass
class Outage:
    """The measurements of one kill or freeze. Times are in seconds."""

    node: str
    fault: Fault
    survivor: str
    peers: Sequence[Peer] = ()  # the node's screens, or its scripts if it had no screen
    moved: int = 0  # how many of them have reconnected
    takeover_s: float | None = None  # from the fault until the last of them was welcomed again
    messages: Tally | None = None
    problem: str = ""  # why no test messages were sent
    restart_s: float | None = None

    def describe(self) -> str:
        parts = []
        if self.takeover_s is not None:
            moved = f"{self.moved} of {len(self.peers)} connections"
            parts.append(f"{self.survivor} took over {moved} after {self.takeover_s:.2f} s.")
        if self.messages:
            parts.append(f"{self.messages.arrived} of {self.messages.sent} test messages arrived.")
        return " ".join([*parts, self.problem]).strip()


class Failover:
    """The test messages go through the address ``chat``, from ``customer`` to ``agent``."""

    def __init__(
        self,
        nodes: Sequence[Node],
        relay: Relay,
        report: Callable[[str], None],
        *,
        chat: str,
        customer: Login,
        agent: Login,
    ) -> None:
        self.nodes = {node.name: node for node in nodes}
        self.relay = relay
        self.outage: Outage | None = None  # the latest
        self.idle = asyncio.Event()
        self.idle.set()
        self.on_action: Callable[[], None] = lambda: None
        self._report = report
        self._chat = chat
        self._customer = customer
        self._agent = agent
        self._actions: asyncio.Queue[Callable[[], Awaitable[None]]] = asyncio.Queue()

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Perform actions in a task of their own, which a closed page does not cancel."""
        async with asyncio.TaskGroup() as tasks:
            worker = tasks.create_task(self._perform_actions())
            yield
            worker.cancel()

    async def start_conversation(self) -> None:
        """Create the conversation that the page opens."""
        async with Client.connect([self._chat], self._customer) as customer:
            await customer.send(_QUESTION)

    @property
    def failed_node(self) -> Node | None:
        return next((one for one in self.nodes.values() if one.state in ("killed", "frozen")), None)

    @property
    def desk_node(self) -> Node:
        """The node of the newest desk, or the first node if no desk is open."""
        names = [session.node for session in self.relay.sessions if session.peer.kind == "desk"]
        return self.nodes[names[-1]] if names else next(iter(self.nodes.values()))

    def kill(self, node: Node) -> None:
        """Start to kill a node, or raise `ActionRefusedError`."""
        self._start_outage(node, "killed")

    def freeze(self, node: Node) -> None:
        """Start to freeze a node, or raise `ActionRefusedError`."""
        if sys.platform != "linux":  # elsewhere, it would outlive a killed demo
            raise ActionRefusedError("Freezing a node needs Linux.")
        self._start_outage(node, "frozen")

    def restart(self, node: Node) -> None:
        """Start to restart a killed node, or raise `ActionRefusedError`."""
        self._check_recovery(node, "killed")
        self._start(lambda: self._restart(node))

    def thaw(self, node: Node) -> None:
        """Start to thaw a frozen node, or raise `ActionRefusedError`."""
        self._check_recovery(node, "frozen")
        self._start(lambda: self._thaw(node))

    def _start_outage(self, node: Node, fault: Fault) -> None:
        self._check_idle()
        self._check_both_running(node)
        self.outage = outage = Outage(node.name, fault, self._other(node).name)
        self._start(lambda: self._measure(node, outage))

    def _check_recovery(self, node: Node, fault: Fault) -> None:
        self._check_idle()
        if node.state != fault:
            raise ActionRefusedError(f"{node.name} is {node.state}, not {fault}.")

    def _check_idle(self) -> None:
        if not self.idle.is_set():
            raise ActionRefusedError("The previous action has not finished.")

    def _check_both_running(self, node: Node) -> None:
        if node.state != "running":
            raise ActionRefusedError(f"{node.name} is not running.")
        if self._other(node).state != "running":
            raise ActionRefusedError(f"{node.name} is the last running node.")

    def _other(self, node: Node) -> Node:
        return next(other for other in self.nodes.values() if other is not node)

    def _start(self, action: Callable[[], Awaitable[None]]) -> None:
        self.idle.clear()
        self.on_action()
        self._actions.put_nowait(action)

    async def _perform_actions(self) -> None:
        while True:
            action = await self._actions.get()
            await action()
            self.idle.set()

    async def _measure(self, node: Node, outage: Outage) -> None:
        async with contextlib.AsyncExitStack() as stack:
            clients = []
            try:
                for login in (self._customer, self._agent):
                    with self.relay.preferring(node):
                        connection = Client.connect([self._chat], login)
                        clients.append(await stack.enter_async_context(connection))
            except ZmqchatError as error:  # a blocked customer or a changed password, for example
                outage.problem = f"No test messages were sent: {error}"
                await self._fail(node, outage)
            else:
                outage.messages = await Traffic(*clients).run(lambda: self._fail(node, outage))
        self._report(outage.describe())

    async def _fail(self, node: Node, outage: Outage) -> None:
        peers = [session.peer for session in self.relay.sessions if session.node == node.name]
        outage.peers = peers = [peer for peer in peers if peer.kind != "script"] or peers
        failed_at = time.monotonic()
        try:
            self._check_both_running(node)  # a node may have crashed since the request
            if outage.fault == "frozen":
                await node.freeze()
                ending = "was frozen by SIGSTOP"
            else:
                ending = await node.keep_dead()
        except ActionRefusedError as error:
            outage.peers, outage.problem = (), f"No node was {outage.fault}: {error}"
            return
        self._report(f"{node.name} {ending}. Keep writing: {outage.survivor} takes over.")
        while outage.moved < len(peers) and time.monotonic() < failed_at + _RECONNECT_TIMEOUT_S:
            await asyncio.sleep(_POLL_S)
            times = self._list_reconnects(peers, failed_at)
            outage.moved, outage.takeover_s = len(times), max(times, default=None)

    def _list_reconnects(self, peers: Sequence[Peer], failed_at: float) -> list[float]:
        """Return the seconds after which each of ``peers`` had a new session, if it has one."""
        missing = collections.Counter((peer.user, peer.kind) for peer in peers)
        times = []
        for peer, _, since in self.relay.sessions:
            if since > failed_at and missing[peer.user, peer.kind]:
                missing[peer.user, peer.kind] -= 1
                times.append(since - failed_at)
        return times

    async def _restart(self, node: Node) -> None:
        self._report(f"Restarting {node.name} ...")
        started = time.monotonic()
        await node.restart()
        if self.outage:
            self.outage.restart_s = time.monotonic() - started
        self._report(f"{node.name} is back.")

    async def _thaw(self, node: Node) -> None:
        node.thaw()
        self._report(f"{node.name} is back.")
