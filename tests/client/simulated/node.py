"""A node that answers as a real one does, unless a test scripts something else.

Each request has a *kind*. Over HTTP: ``login``, ``address``, ``verdict``, ``socket`` (the
handshake), ``history``, ``list`` and ``case``. Over the WebSocket: ``welcome``, ``ping``, ``send``,
``resume``, ``heads``, and ``other``.
"""

import asyncio
import collections
import dataclasses
import json
import re
from typing import NamedTuple

import msgspec
from aiohttp import WSMsgType, web

from tests.client.simulated.clock import elapsed_s
from tests.client.simulated.database import cursor_of
from tests.support.client import DESK
from zmqchat.chat.messages.resume import MAX_HEADS, MAX_MISSED
from zmqchat.errors import CloseCode, ErrorCode
from zmqchat.protocol.cases import Case, Status
from zmqchat.protocol.client_events import PROTOCOL_V1, Key, Message, iso_time
from zmqchat.protocol.server_events import Ack, Head, Welcome
from zmqchat.store.db.records import LOOK_BACK_MS

AGENTS = (DESK, "anna")
CASE = Case(Status.OPEN, None, None, 1, 0)
SILENCE = object()  # the request is never answered
DROP = object()  # the connection ends without a close frame
ROUTES = {
    "login": r"/api/(identity|sign-in|me)",
    "address": r"/chatMsg/getWebSocketAddress/(.+)",
    "socket": r"/websocket/mq/chat/(.+)",
    "history": r"/chatMsg/getHistoryChat/(.+)",
    "list": r"/api/(conversations)",
    "case": r"/api/conversations/(.+)/case",
}
EVENT_KINDS = {Key.PING: "ping", Key.MESSAGE: "send", Key.RESUME: "resume"}


class Late(NamedTuple):
    """The usual answer, after a delay."""

    delay_s: float


class Http(NamedTuple):
    """Any HTTP response, such as a proxy's."""

    status: int
    body: str = "<html>"
    retry_after: str | None = None


class Request(NamedTuple):
    """A request that has reached a node."""

    at_s: float
    node: str
    kind: str
    fields: dict  # the event's data, or the query and the headers


def refusal(code: ErrorCode, retry_after: str | None = None, **fields) -> Http:
    body = {"code": 0, "msg": code.text, "data": None, "error": code} | fields
    return Http(code.status, json.dumps(body), retry_after)


def _respond(answer: Http) -> web.Response:
    headers = {} if answer.retry_after is None else {"Retry-After": answer.retry_after}
    return web.Response(status=answer.status, text=answer.body, headers=headers)


def _succeed(data, **fields) -> web.Response:
    return web.Response(body=msgspec.json.encode({"code": 1, "msg": "ok", "data": data} | fields))


@dataclasses.dataclass(eq=False)
class Socket:
    """A user's WebSocket at a node."""

    user: str
    transport: asyncio.Transport
    outbox: asyncio.Queue = dataclasses.field(default_factory=asyncio.Queue)

    def push(self, key: int, data: object) -> None:
        self.outbox.put_nowait(msgspec.json.encode({"key": key, "data": data}).decode())

    def close(self, code: CloseCode) -> None:
        self.outbox.put_nowait(code)


class ScriptedNode:
    """One node. Give it another ``database`` to let it contradict the others."""

    def __init__(self, cluster, name: str) -> None:
        self.name = name
        self.url = f"http://{name}.test"
        self.database = cluster.database
        self.is_alive = True
        self.recommended = self  # the node in its WebSocket addresses, unless they are pinned
        self.max_missed = MAX_MISSED
        self.max_heads = MAX_HEADS
        self.verdict = {"lost": None}  # the fields of its answer to a question
        self.usual: dict[str, object] = {}  # by kind, the answer if no script has one
        self.sockets: list[Socket] = []
        self._cluster = cluster
        self._scripts = collections.defaultdict(collections.deque)
        self._transports: list[asyncio.Transport] = []
        self._awake = asyncio.Event()
        self._awake.set()

    # What a test does.

    def script(self, kind: str, *answers: object) -> None:
        """Set the answers to the next requests of a kind.

        An answer is None for the usual one, `Late`, `SILENCE`, `DROP` or an `ErrorCode`. HTTP also
        takes `Http`. The WebSocket also takes a `CloseCode`, or a function of the `Socket`.
        """
        self._scripts[kind].extend(answers)

    def freeze(self) -> None:
        """Accept connections, but answer nothing until `recover`."""
        self._awake.clear()

    def die(self) -> None:
        """Drop all connections, and refuse new ones until `recover`."""
        self.is_alive = False
        self.drop()

    def recover(self) -> None:
        self.is_alive = True
        self._awake.set()

    def drop(self) -> None:
        """End all connections without a close frame."""
        while self._transports:
            self._transports.pop().abort()

    def close(self, code: CloseCode) -> None:
        for socket in self.sockets:
            socket.close(code)

    def push(self, key: int, data: object) -> None:
        """Send an event to all users."""
        for socket in self.sockets:
            socket.push(key, data)

    def publish(self, message: Message) -> None:
        for socket in self.sockets:
            if socket.user in (*AGENTS, message.conversation):
                socket.push(Key.MESSAGE, message)

    # Connections.

    async def accept(self, sock) -> None:
        server = web.Server(self._serve, handler_cancellation=True, access_log=None)
        transport, _ = await asyncio.get_running_loop().connect_accepted_socket(server, sock)
        self._transports.append(transport)

    async def _next_answer(self, kind: str, fields: dict) -> object:
        self._cluster.log.append(Request(elapsed_s(), self.name, kind, fields))
        answer = self._scripts[kind].popleft() if self._scripts[kind] else self.usual.get(kind)
        if isinstance(answer, Late):
            await asyncio.sleep(answer.delay_s)
            answer = None
        await self._awake.wait()
        return answer

    # HTTP.

    async def _serve(self, request: web.BaseRequest) -> web.StreamResponse:
        kind, name = next(
            (kind, found[1])
            for kind, pattern in ROUTES.items()
            if (found := re.fullmatch(pattern, request.path))
        )
        kind = "verdict" if "session" in request.query else kind
        answer = await self._next_answer(kind, {**request.query, **request.headers, "name": name})
        if answer is DROP:
            request.transport.abort()
        if answer in (SILENCE, DROP):
            await asyncio.Event().wait()  # the end of the connection cancels this
        if answer is None and kind != "socket" and name not in ("identity", "sign-in"):
            answer = self._check_login(request)
        if answer is not None:
            return _respond(refusal(answer) if isinstance(answer, ErrorCode) else answer)
        return await getattr(self, f"_serve_{kind}")(request, name)

    def _check_login(self, request: web.BaseRequest) -> ErrorCode | None:
        if (bearer := request.headers.get("Authorization")) is not None:
            return None if bearer in self._cluster.bearers else ErrorCode.UNAUTHENTICATED
        if request.cookies.get("login") == self.name:
            is_proven = request.method == "GET" or request.headers.get("X-XSRF-Token") == self.name
            return None if is_proven else ErrorCode.FORBIDDEN
        return None if self._cluster.is_open else ErrorCode.UNAUTHENTICATED

    async def _serve_login(self, request, way):
        if way == "me":
            return _succeed({"user": self._cluster.bearers[request.headers["Authorization"]]})
        body = await request.json()
        if way == "sign-in":
            response = _succeed({"user": body["name"], "xsrf": self.name})
            response.set_cookie("login", self.name)
            return response
        user = body.get("token") or f"visitor{len(self._cluster.log)}"  # a site's token is its user
        return _succeed({"user": user, "token": self._cluster.issue_token(user)})

    async def _serve_address(self, request, user, **fields):
        node = self if "via" in request.query else self.recommended
        return _succeed(f"ws://{node.name}.test/websocket/mq/chat/{user}?ticket=secret", **fields)

    async def _serve_verdict(self, request, user):
        return await self._serve_address(request, user, **self.verdict)

    async def _serve_history(self, request, conversation):
        messages = self.database.conversations.get(conversation, [])
        limit = int(request.query["limit"])
        if "after" in request.query:
            messages = messages[int(request.query["after"]) :]
            return _succeed(messages[:limit], hasMore=len(messages) > limit)
        if "before" in request.query:
            messages = messages[: int(request.query["before"]) - 1]
        return _succeed(messages[-limit:], hasMore=len(messages) > limit)

    async def _serve_list(self, request, _):
        before = request.query["before"]
        limit = int(request.query["limit"])
        rows = [
            {
                "conversation": last.conversation,
                "lastSeq": last.seq,
                "updatedAt": last.create_time,
                "cursor": cursor_of(last),
                "lastMessage": last,
            }
            for last in self.database.newest_messages()
            if not before or cursor_of(last) < before
        ]
        return _succeed(rows[:limit], hasMore=len(rows) > limit)

    async def _serve_case(self, *_):
        return _succeed({"case": CASE})

    # The WebSocket.

    async def _serve_socket(self, request, user):
        websocket = web.WebSocketResponse(protocols=[PROTOCOL_V1], autoclose=False, compress=False)
        await websocket.prepare(request)
        socket = Socket(user, request.transport)
        writer = asyncio.create_task(self._write(socket, websocket))
        try:
            await self._answer(socket, "welcome", {})
            self.sockets.append(socket)
            while (frame := await websocket.receive()).type is WSMsgType.TEXT:
                event = json.loads(frame.data)
                kind = EVENT_KINDS.get(event["key"], "other")
                await self._answer(
                    socket, "heads" if "since" in event["data"] else kind, event["data"]
                )
            await self._awake.wait()
            await websocket.close()
        finally:
            writer.cancel()
            self.sockets = [other for other in self.sockets if other is not socket]
        return websocket

    async def _write(self, socket: Socket, websocket: web.WebSocketResponse) -> None:
        while True:
            frame = await socket.outbox.get()
            await self._awake.wait()
            if websocket.closed or socket.transport.is_closing():
                return
            if isinstance(frame, CloseCode):
                await websocket.close(code=frame, message=frame.reason.encode())
            else:
                await websocket.send_str(frame)

    async def _answer(self, socket: Socket, kind: str, data: dict) -> None:
        answer = await self._next_answer(kind, data)
        if answer is None:
            getattr(self, f"_answer_{kind}")(socket, data)
        elif answer is DROP:
            socket.transport.abort()
        elif isinstance(answer, CloseCode):
            socket.close(answer)
        elif isinstance(answer, ErrorCode):
            failure = {"code": answer, "msg": answer.text, "retryable": answer.retryable}
            socket.push(Key.ERROR, failure | {"clientId": data.get("clientId")})
        elif answer is not SILENCE:
            answer(socket)

    def _answer_welcome(self, socket, _):
        cluster = self._cluster
        session = f"{self.name}-{len(cluster.requests('welcome'))}"
        is_agent = socket.user in AGENTS
        others = [node.url for node in cluster.nodes if node is not self and node.is_alive]
        welcome = Welcome(
            node=self.name,
            nodes=[self.url, *others],
            session=session,
            continue_=f"proof-{session}" if is_agent else None,
            user=socket.user,
            display_name=socket.user,
            role="agent" if is_agent else "customer",
            renewal=None,
            ping_interval_ms=cluster.ping_interval_s * 1000,
            database_epoch=str(self.database.epoch),
            time=self.database.time_ms,
        )
        socket.push(Key.WELCOME, msgspec.structs.replace(welcome, **cluster.welcome_fields))

    def _answer_ping(self, socket, _):
        socket.push(Key.PING, {})

    def _answer_other(self, *_):
        pass

    def _answer_send(self, socket, data):
        sender, client_id = data["sender"], data["clientId"]
        conversation = data["receiver"] if sender == DESK else sender
        count = len(self.database.conversations.get(conversation, []))
        message = self.database.append(
            conversation, data["msg"], sender=sender, client_id=client_id
        )
        is_duplicate = message.seq <= count
        if not is_duplicate:
            self._cluster.publish(message)
        if client_id is not None:
            ack = Ack(client_id, message.id, message.seq, message.create_time, is_duplicate)
            socket.push(Key.ACK, ack)

    def _answer_resume(self, socket, data):
        conversation, after = data["conversation"], data["after"]
        messages = self.database.conversations.get(conversation, [])
        newest = data.get("newest") or {"seq": 0}
        if len(messages) < newest["seq"] or (
            "id" in newest and messages[newest["seq"] - 1].id != newest["id"]
        ):
            response = {"conversation": conversation, "upTo": after, "complete": False}
            socket.push(Key.RESUME, response | {"contradicted": True})
            return
        is_complete = 0 <= len(messages) - after <= self.max_missed
        for message in messages[after:] if is_complete else []:
            socket.push(Key.MESSAGE, message)
        up_to = len(messages) if is_complete else after
        socket.push(
            Key.RESUME, {"conversation": conversation, "upTo": up_to, "complete": is_complete}
        )

    def _answer_heads(self, socket, data):
        time_ms = self.database.time_ms
        heads = [
            Head(
                last.conversation,
                last.seq,
                0,
                0,
                last.create_time,
                CASE,
                last.id,
            )
            for last in self.database.newest_messages()
            if last.create_time >= iso_time(max(0, data["since"] - LOOK_BACK_MS))
        ]
        is_complete = len(heads) <= self.max_heads and data["since"] <= time_ms + LOOK_BACK_MS
        heads = heads if is_complete else []
        socket.push(Key.RESUME, {"heads": heads, "time": time_ms, "complete": is_complete})
