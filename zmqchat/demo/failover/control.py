"""Kills and restarts nodes for the page and the terminal, one action at a time."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass
from typing import Protocol

from zmqchat.client import Client
from zmqchat.client.logins import Login
from zmqchat.demo.failover.traffic import Tally, Traffic
from zmqchat.demo.relay import Backend, Peer, Relay
from zmqchat.errors import ZmqchatError

CUSTOMER = "Alex Morgan"  # the user of the page's chat
_QUESTION = "Hello! Is the Ridge 2 tent in stock?"
_RETRIES = 20
_RECONNECT_TIMEOUT_S = 30  # a closed tab never reconnects
_POLL_S = 0.05


class Node(Backend, Protocol):
    """One of the demo's own node processes."""

    async def keep_dead(self) -> str:
        """Kill the process, and describe how it has ended."""

    async def restart(self) -> None: ...


class ActionRefusedError(Exception):
    """The action is not possible now; the text says why."""


@dataclass
class Outage:
    """The measurements of one kill. Times are in seconds."""

    killed: str
    survivor: str
    peers: Sequence[Peer] = ()  # connected to the killed node
    moved: int = 0  # how many of them have reconnected
    takeover_s: float | None = None  # from the kill until the last of them was welcomed again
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
        async with Client.connect([self._chat], self._customer, retries=_RETRIES) as customer:
            await customer.send(_QUESTION)

    @property
    def killed_node(self) -> Node | None:
        return next((node for node in self.nodes.values() if node.state == "killed"), None)

    @property
    def desk_node(self) -> Node:
        """The node of the newest desk, or the first node if no desk is open."""
        names = [session.node for session in self.relay.sessions if session.peer.kind == "desk"]
        return self.nodes[names[-1]] if names else next(iter(self.nodes.values()))

    def kill(self, node: Node) -> None:
        """Start to kill a node, or raise `ActionRefusedError`."""
        self._check_idle()
        self._check_kill(node)
        self.outage = outage = Outage(node.name, self._other(node).name)
        self._start(lambda: self._measure_kill(node, outage))

    def restart(self, node: Node) -> None:
        """Start to restart a killed node, or raise `ActionRefusedError`."""
        self._check_idle()
        if node.state != "killed":
            raise ActionRefusedError(f"{node.name} is {node.state} already.")
        self._start(lambda: self._restart(node))

    def _check_idle(self) -> None:
        if not self.idle.is_set():
            raise ActionRefusedError("The previous action has not finished.")

    def _check_kill(self, node: Node) -> None:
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

    async def _measure_kill(self, node: Node, outage: Outage) -> None:
        async with contextlib.AsyncExitStack() as stack:
            clients = []
            try:
                with self.relay.preferring(node):
                    for login in (self._customer, self._agent):
                        connection = Client.connect([self._chat], login, retries=_RETRIES)
                        clients.append(await stack.enter_async_context(connection))
            except ZmqchatError as error:  # a blocked customer or a changed password, for example
                outage.problem = f"No test messages were sent: {error}"
                await self._kill(node, outage)
            else:
                outage.messages = await Traffic(*clients).run(lambda: self._kill(node, outage))
        self._report(outage.describe())

    async def _kill(self, node: Node, outage: Outage) -> None:
        try:
            self._check_kill(node)  # a node may have crashed since the request
        except ActionRefusedError as error:
            outage.problem = f"No node was killed: {error}"
            return
        peers = [session.peer for session in self.relay.sessions if session.node == node.name]
        outage.peers = peers
        killed_at = time.monotonic()
        ending = await node.keep_dead()
        self._report(f"{node.name} {ending}. Keep writing: {outage.survivor} takes over.")
        while outage.moved < len(peers) and time.monotonic() < killed_at + _RECONNECT_TIMEOUT_S:
            await asyncio.sleep(_POLL_S)
            times = self._list_reconnects(peers, killed_at)
            outage.moved, outage.takeover_s = len(times), max(times, default=None)

    def _list_reconnects(self, peers: Sequence[Peer], killed_at: float) -> list[float]:
        """Return the seconds after which each of ``peers`` had a new session, if it has one."""
        missing = collections.Counter((peer.user, peer.kind) for peer in peers)
        times = []
        for peer, _, since in self.relay.sessions:
            if since > killed_at and missing[peer.user, peer.kind]:
                missing[peer.user, peer.kind] -= 1
                times.append(since - killed_at)
        return times

    async def _restart(self, node: Node) -> None:
        self._report(f"Restarting {node.name} ...")
        started = time.monotonic()
        await node.restart()
        if self.outage:
            self.outage.restart_s = time.monotonic() - started
        self._report(f"{node.name} is back.")
