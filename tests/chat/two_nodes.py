"""Two nodes without sockets: two stores on one database, and a lossy bus."""

import asyncio
import contextlib
import json
import random
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any

from tests.support import jobs
from tests.support.client import DESK, identity_of, until
from tests.support.memory_bus import MemoryBus, MemoryNetwork
from tests.support.template_database import copy_template
from zmqchat.chat.chat import Chat
from zmqchat.chat.sessions.hub import Session
from zmqchat.cluster.cluster import Cluster
from zmqchat.config import Config, SessionRules
from zmqchat.errors import CloseCode
from zmqchat.mesh.bus import Bus
from zmqchat.protocol.client_events import Send
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, DatabaseChanged, Header, ProbeAck
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.live import RELOAD_JOB, LiveSettings
from zmqchat.settings.merging import SettingsSources, read_file_secrets
from zmqchat.store.database import Store
from zmqchat.store.db import nodes
from zmqchat.store.db.records import NodeRecord
from zmqchat.tasks import PeriodicTask, Tasks

NUMBERS = (1, 2)
SECRET = bytes(32)
MANY = Config(nodes=[], sessions=SessionRules(customer="many", agent="many"))


class Client:
    """Records the events of a session; like a socket, it reads once per event-loop iteration."""

    def __init__(
        self,
        number: int,
        user: str,
        *,
        agent: bool | None = None,
        v1: bool = True,
        **proof: Any,
    ) -> None:
        self.events: list[dict[str, Any]] = []
        self.ended_with: CloseCode | None = None
        self.proof: str | None = None  # lets its page continue the login
        self.leave: Callable[[], None] = lambda: None
        self.session = Session(
            number,
            identity_of(user, agent=agent)._replace(**proof),
            v1=v1,
            wake=self._wake,
            drain=lambda: None,
            end=self._end,
        )

    def _wake(self) -> None:
        asyncio.get_running_loop().call_soon(self._take)

    def _end(self, code: CloseCode) -> None:
        self.ended_with = code
        self._take(self.session.final_event)
        self.leave()

    def _take(self, final_event: bytes = b"") -> None:
        piece = self.session.outbox.take() + final_event
        while piece:
            size, start = piece[1], 2
            if size == 126:
                size, start = int.from_bytes(piece[2:4], "big"), 4
            elif size == 127:
                size, start = int.from_bytes(piece[2:10], "big"), 10
            self.events.append(json.loads(piece[start : start + size]))
            piece = piece[start + size :]

    def of(self, key: int) -> list[Any]:
        """The data of all events with this key that the node has pushed."""
        self._take()
        return [event.get("data", event) for event in self.events if event["key"] == key]

    async def wait_for(self, key: int, count: int = 1) -> list[Any]:
        await until(f"{count} of {key!r}", lambda: len(self.of(key)) >= count, lambda: self.events)
        return self.of(key)

    async def wait_closed(self, code: CloseCode) -> None:
        await until(f"{code!r}", lambda: self.ended_with is code, lambda: self.ended_with)

    def texts(self) -> list[str]:
        """The received messages, in order."""
        return [event["data"]["msg"] for event in self.events if event["key"] == 3]

    async def shows(self, texts: list[str]) -> None:
        """Wait until it has received these messages."""
        await until(f"{texts}", lambda: self.texts() == texts, self.texts)


class QuietCluster(Cluster):
    """A cluster without gossip: tests set its partition state and its remote audiences."""

    is_partitioned = False

    def __init__(self, store: Store, bus: Bus, record: NodeRecord) -> None:
        super().__init__(store, bus, record, [], random.Random(1))
        self.nowhere: set[tuple[str, Audience]] = set()

    def may_have_remote_recipients(self, conversation: str, audience: Audience) -> bool:
        """True unless a test has excluded the audience."""
        return (conversation, audience) not in self.nowhere


class Node(Chat):
    """One of two nodes that share a database; tests start its periodic tasks."""

    def __init__(self, config: Config, store: Store, bus: MemoryBus, record: NodeRecord) -> None:
        self.quiet = QuietCluster(store, bus, record)
        sources = SettingsSources(config, read_file_secrets(config), SecretCipher(SECRET))
        settings = LiveSettings(
            sources, store, lambda: bus.publish_control(DatabaseChanged(RELOAD_JOB))
        )
        now_ms = store.time.now_ms
        super().__init__(settings, store, bus, self.quiet, SECRET, random.Random(1), now_ms=now_ms)
        self.settings = settings
        self.store = store
        self.bus = bus
        self._record = record
        self._loops = Tasks()
        self.tasks: list[PeriodicTask] = []  # those that `repeat` has started
        self._sessions = 0

    def repeat(self, part: PeriodicTask, *, has_timer: bool = False) -> None:
        """Start a periodic task. It needs its timer only in a test of that timer."""
        part.has_timer = has_timer
        self._loops.spawn(jobs.repeat(lambda: [part]))
        self._loops.spawn(part.run())
        self.tasks.append(part)

    async def finish_jobs(self) -> None:
        """Wait until no job is woken or running, so that only a new wake-up starts one."""
        while any(task._wake.is_set() or task._one_run.locked() for task in self.tasks):
            await jobs.finish_woken_jobs(self)
        await asyncio.sleep(0)  # clients read in the next iteration

    @property
    def header(self) -> Header:
        return Header(self._record.number, self._record.incarnation, 0)

    def forge(self, frame: ChatFrame) -> bytes:
        """Encode a frame with this node's origin, which it has not published."""
        return Codec("test", self._record.number, self._record.incarnation).encode_chat(frame)

    def codec_of_copy(self) -> Codec:
        """Return the codec of a node that was started from a copy of this one's disk."""
        return Codec("test", self._record.number, self._record.incarnation + 1)

    def take_beat(self, other: Node) -> None:
        """Learn from the other's beat how many chat frames it has published."""
        record = other._record
        self.recovery.on_heartbeat(record.number, record.incarnation, other.bus.chat_oseq)

    async def end(self) -> None:
        """Stop all tasks."""
        await self._loops.cancel()
        await self.stop()
        await self.store.close()
        self.bus.close()

    async def enter(
        self,
        user: str,
        *,
        agent: bool | None = None,
        v1: bool = True,
        proof: str | None = None,
        **identity: Any,
    ) -> Client:
        """Open a session; ``identity`` sets further fields of the user's identity."""
        self._sessions += 1
        client = Client(self._sessions, user, agent=agent, v1=v1, **identity)
        client.proof = await self.open(client.session, proof, lambda: client.ended_with is not None)
        client.leave = lambda: self.close(client.session)
        if client.ended_with is not None:
            client.leave()
        return client

    async def say(self, client: Client, text: str, client_id: str | None = None) -> None:
        """Send a message of a customer and wait until it is stored and published."""
        before = self.store.counts.stored + self.store.counts.duplicates
        frames = self.bus.chat_oseq
        self.on_event(client.session, Send(text, client.session.user, DESK, client_id))
        counts = self.store.counts
        await until("stored", lambda: counts.stored + counts.duplicates > before, lambda: text)
        # The writer's thread counts the message before the event loop learns of it.
        await until("published", lambda: self.bus.chat_oseq > frames, lambda: text)
        await asyncio.sleep(0)  # a link without a delay delivers in the next iteration


@contextlib.asynccontextmanager
async def two_nodes(
    folder: Path, config: Config = MANY
) -> AsyncIterator[tuple[Node, Node, MemoryNetwork]]:
    """Two connected nodes."""
    network = MemoryNetwork()
    loop = asyncio.get_running_loop()
    copy_template(folder / "chat.db")
    both = []
    for number in NUMBERS:
        store = Store.open(f"sqlite:///{folder}/chat.db", loop)
        record = await store.register(f"n{number}", http="h:1", url="http://h:1", mesh="")
        bus = network.bus(Codec("test", number, record.incarnation))
        await store.write(
            nodes.update_addresses, number, record.incarnation, http=record.http, mesh=bus.endpoint
        )
        both.append(Node(config, store, bus, record))
    for node in both:
        node.bus.start(node)
        await node.cluster.peers.refresh()
    for node, other in (both, both[::-1]):  # as if each had answered the other's probe
        proof = ProbeAck(node._record.incarnation)
        assert node.cluster.admits(other.header, proof)
    try:
        yield both[0], both[1], network
    finally:
        for node in both:
            await node.end()
