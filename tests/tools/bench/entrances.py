"""How load clients connect to each kind of server, and its frame format.

Every text begins with the customer's number and a counter, so that a receiver detects lost,
duplicated and reordered messages by slicing bytes, without parsing JSON.
"""

import asyncio
import json
import secrets
import time
from typing import ClassVar
from urllib.parse import quote, urlsplit

from tests.support.client import DESK, V1, socket_address
from tests.tools.bench.shop import AGENT
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.tokens import Purpose, Ticket, Tokens, UserToken
from zmqchat.store.db.records import NodeRecord

CUSTOMER_DIGITS = 5
COUNTER_DIGITS = 8
_TOKEN_S = 3600
_TICKET_S = 30


class Entrance:
    """A node that trusts names, as in open mode."""

    headers: ClassVar[dict[str, str]] = {"Sec-WebSocket-Protocol": V1}
    message: ClassVar[bytes] = b'{"key":3,'
    ack: ClassVar[bytes] = b'{"key":5,'
    error: ClassVar[bytes] = b'{"key":6,'
    welcome: ClassVar[bytes] = b""  # a client waits for this before sending

    def __init__(self, url: str) -> None:
        self.url = url

    async def address(self, user: str) -> str:
        return socket_address(self.url, user)

    def for_visits(self) -> Visits:
        return Visits(self.url, None)

    def reply(self, _user: str, _payload: bytes) -> bytes | None:
        """The required reply to a frame that is not an event."""
        return None

    def template(self, user: str, number: int, client_ids: str) -> bytes:
        """A message with ``%`` placeholders: the counter ``n``, a random ``r``, the text ``t``."""
        fields = f'"msg":"{_text(number)}","sender":"{user}","receiver":"{DESK}"'
        return f"{{{fields}{_client_id(number, client_ids)}}}".encode()


class Tickets(Entrance):
    """A node with accounts. The tickets are signed here, since a node may issue one for a peer."""

    def __init__(self, node: NodeRecord, tokens: Tokens) -> None:
        super().__init__(node.url)
        self._node = node
        self._tokens = tokens

    async def address(self, user: str) -> str:
        node, expiry_s = self._node, int(time.time()) + _TICKET_S
        nonce = secrets.token_hex()
        ticket = Ticket(user, _role(user), user, expiry_s, nonce, node.number, node.incarnation)
        return f"{await super().address(user)}?ticket={self._tokens.make(Purpose.TICKET, ticket)}"

    def for_visits(self) -> Visits:
        return Visits(self.url, self._tokens)


class Visits(Entrance):
    """A node from which clients request their WebSocket address, as the pages do.

    All requests share one connection. ``tokens`` authenticate them.
    """

    def __init__(self, url: str, tokens: Tokens | None) -> None:
        super().__init__(url)
        self._tokens = tokens
        self._turn = asyncio.Lock()
        self._connection: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    async def address(self, user: str) -> str:
        headers = "" if self._tokens is None else f"Authorization: Bearer {self._token(user)}\r\n"
        place = urlsplit(self.url).netloc
        path = f"/chatMsg/getWebSocketAddress/{quote(user, safe='')}"
        request = f"GET {path} HTTP/1.1\r\nHost: {place}\r\n{headers}\r\n".encode()
        async with self._turn:
            return await self._ask(request)

    async def _ask(self, request: bytes) -> str:
        if self._connection is None:
            parts = urlsplit(self.url)
            self._connection = await asyncio.open_connection(parts.hostname, parts.port)
        reader, writer = self._connection
        writer.write(request)
        head = await reader.readuntil(b"\r\n\r\n")
        length = head.lower().partition(b"content-length:")[2].split()[0]
        return str(json.loads(await reader.readexactly(int(length)))["data"])

    def _token(self, user: str) -> str:
        assert self._tokens is not None
        now_s = int(time.time())
        return self._tokens.make(
            Purpose.IDENTITY, UserToken(user, _role(user), user, now_s, now_s + _TOKEN_S)
        )


class SocketIo(Entrance):
    """A node of ``socketio/server.js``."""

    headers: ClassVar[dict[str, str]] = {}
    message = b'42["message"'
    ack = b"43"
    error = b"44"
    welcome = b'40{"sid"'

    async def address(self, _user: str) -> str:
        return f"{self.url.replace('http', 'ws', 1)}/socket.io/?EIO=4&transport=websocket"

    def reply(self, user: str, payload: bytes) -> bytes | None:
        if payload.startswith(b"0"):
            return b"40" + json.dumps({"user": user, "agent": user == DESK}).encode()
        return b"3" if payload == b"2" else None

    def template(self, _user: str, number: int, client_ids: str) -> bytes:
        event = f'{{"msg":"{_text(number)}","receiver":"{DESK}"{_client_id(number, client_ids)}}}'
        wants_ack = "" if client_ids == "none" else "%(n)d"
        return f'42{wants_ack}["message",{event}]'.encode()


def first_word(number: int, counter: int) -> str:
    """The word that identifies a message."""
    return f"{number:0{CUSTOMER_DIGITS}d}{counter:0{COUNTER_DIGITS}d}"


def _role(user: str) -> Role:
    return Role.AGENT if user in (DESK, AGENT) or user.startswith("agent") else Role.CUSTOMER


def _text(number: int) -> str:
    return f"{number:0{CUSTOMER_DIGITS}d}%(n)0{COUNTER_DIGITS}d %(t)s"


def _client_id(number: int, kind: str) -> str:
    """A client id of UUID length: time-ordered as in the pages, or random."""
    first = {"none": "", "growing": "%(n)08x", "random": "%(r)08x"}[kind]
    return f',"clientId":"{first}-0000-4000-8000-{number:012d}"' if first else ""
