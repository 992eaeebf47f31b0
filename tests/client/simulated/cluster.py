"""Scripted nodes with one database, and the programs that connect to them."""

import asyncio
import contextlib
import secrets
import socket

from aiohttp import BaseConnector

from tests.client.simulated.database import Database
from tests.client.simulated.node import Request, ScriptedNode
from zmqchat.client import Client, Message, Name, Welcome


class Program:
    """Reads the events of a client, and records them."""

    def __init__(self, client: Client) -> None:
        self.client = client
        self.events = []
        self.error: Exception | None = None  # what has ended ``async for``

    async def read(self) -> None:
        try:
            async for event in self.client:
                self.events.append(event)
        except Exception as error:  # noqa: BLE001 - checked when the block ends
            self.error = error

    def seen(self, kind: type) -> list:
        return [event for event in self.events if isinstance(event, kind)]

    @property
    def texts(self) -> list[str]:
        return [message.msg for message in self.seen(Message)]

    @property
    def nodes(self) -> list[str]:
        """The node of each connection so far."""
        return [welcome.node for welcome in self.seen(Welcome)]


class Cluster:
    """The nodes ``n1``, ``n2`` and ``n3``."""

    def __init__(self) -> None:
        self.database = Database()
        self.nodes = [ScriptedNode(self, name) for name in ("n1", "n2", "n3")]
        self.n1, self.n2, self.n3 = self.nodes
        self.log: list[Request] = []
        self.is_open = True  # whether a request needs no login
        self.bearers: dict[str, str] = {}  # each valid Authorization header, and its user
        self.ping_interval_s = 10
        self.welcome_fields = {}  # replace those of each WELCOME

    def keep_only(self, node: ScriptedNode) -> ScriptedNode:
        for other in self.nodes:
            if other is not node:
                other.die()
        return node

    def issue_token(self, user: str) -> str:
        token = secrets.token_hex(8)
        self.bearers[f"Bearer {token}"] = user
        return token

    def write(self, conversation: str, *texts: str) -> None:
        """Store a customer's messages, and publish them."""
        for text in texts:
            self.publish(self.database.append(conversation, text))

    def write_unseen(self, conversation: str, *texts: str) -> None:
        """Store a customer's messages, which no node publishes."""
        for text in texts:
            self.database.append(conversation, text)

    def publish(self, message: Message) -> None:
        for node in self.nodes:
            if node.database is self.database:
                node.publish(message)

    def requests(self, *kinds: str) -> list[Request]:
        return [request for request in self.log if request.kind in kinds]

    @contextlib.asynccontextmanager
    async def connect(self, login="ann", nodes=None, **options):
        """Yield a `Program` that knows only ``n1``, by default. A string logs in by name.

        If an error has ended its events, leaving the block raises that error.
        """
        login = Name(login) if isinstance(login, str) else login
        urls = [node.url for node in nodes or [self.n1]]
        async with Client.connect(urls, login, **options) as client:
            program = Program(client)
            reader = asyncio.create_task(program.read())
            await asyncio.sleep(0.001)  # the first backfill ends
            yield program
        await reader
        if program.error is not None:
            raise program.error


class Connector(BaseConnector):
    """Connects aiohttp to scripted nodes by socket pairs, which deliver at once, unlike TCP."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(force_close=True)  # aiohttp repeats a request if a reused connection fails
        self._nodes = {node.url: node for node in cluster.nodes}

    async def _create_connection(self, req, *_):
        node = self._nodes[f"http://{req.url.host}"]
        if not node.is_alive:
            raise ConnectionRefusedError("connection refused")
        near, far = socket.socketpair()
        await node.accept(far)
        _, protocol = await asyncio.get_running_loop().create_connection(self._factory, sock=near)
        return protocol
