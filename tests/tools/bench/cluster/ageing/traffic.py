"""A bot that answers and closes every conversation, its visitors, and the desks that watch."""

import asyncio
import collections
import contextlib
import itertools
import json
from collections.abc import AsyncIterator, Iterator, Sequence
from typing import Self

import aiohttp

from tests.support.accounts import Person, address_for
from tests.support.client import DESK, V1, Connection, Event, until
from tests.support.processes import PATIENCE_S
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.servers import BenchError
from tests.tools.bench.texts import texts
from zmqchat.client.events import encode
from zmqchat.protocol.client_events import Key, Send

STAYING_AGENT, PASSING_AGENT = "agent0", "agent1"
_AT_ONCE = 50  # conversations; they share commits, which keeps the run short
_RETURN_EVERY = 10
_PER_SHIFT = 500  # conversations, after which the passing desk is replaced
_LISTS = {"rows": True, "checkpoints": True}


class StaffSocket(Connection):
    """Counts its events. It is raw, because a client library would hide repeated messages."""

    def __init__(self, user: str) -> None:
        super().__init__(user)
        self.counts: collections.Counter[str] = collections.Counter()
        self._seqs: dict[str, int] = {}

    @contextlib.asynccontextmanager
    async def connected(self, address: str) -> AsyncIterator[Self]:
        await self.open(address, V1)
        try:
            await until("WELCOME", lambda: self.counts["events"] > 0, lambda: self.close_code)
            yield self
            if self._reader is None or self._reader.done():
                raise BenchError(f"{self.user} was disconnected with {self.close_code}")
        finally:
            await self.close()

    async def catch_up(self) -> None:
        """Wait for the events that the node has already queued."""
        pings = self.counts["pings"]
        await self.send_raw(json.dumps({"key": Key.PING, "data": {}}))
        await until("PING", lambda: self.counts["pings"] > pings, lambda: self.counts)

    def on_event(self, event: Event) -> None:
        key, data = event["key"], event.get("data", {})
        self.counts["events"] += 1
        self.counts["pings"] += key == Key.PING
        self.counts["errors"] += key == Key.ERROR
        self.counts["cases"] += key == Key.CASE or (key == Key.LISTS and "row" in data)
        if key == Key.MESSAGE:
            name, seq = data["conversation"], data["seq"]
            last = self._seqs.get(name, seq - 1)
            self.counts["messages" if seq > last else "doubled"] += 1
            self.counts["out_of_order"] += seq > last + 1
            self._seqs[name] = max(seq, last)


class Traffic:
    """Remembers the visitors across restarts of the nodes."""

    def __init__(self, bot: Person) -> None:
        self.conversations = 0
        self.returns = 0
        self._bot_account = bot
        self._texts = itertools.cycle(texts(2000))
        self._recent: list[tuple[str, int]] = []  # visitors, each with the last seq
        self._forgotten: collections.deque[tuple[str, int]] = collections.deque()

    @contextlib.asynccontextmanager
    async def connected(self, nodes: Sequence[Entrance]) -> AsyncIterator[None]:
        """The bot stays on one node and a desk on the other, so both follow everything."""
        self._nodes = nodes
        self._shifts = itertools.cycle(nodes)
        self._sent = 0
        address = await address_for(nodes[0].url, self._bot_account)
        other = next(one for one in nodes if f"{one.url.removeprefix('http')}/" not in address)
        async with (
            aiohttp.ClientSession() as self._http,
            StaffSocket("bot").connected(address) as self._bot,
            _open_desk(other, STAYING_AGENT) as self.desk,
        ):
            yield

    async def talk(self, count: int) -> None:
        """Hold this many conversations, and wait until the staff has all their messages."""
        end = self.conversations + count
        for first in range(self.conversations, end, _PER_SHIFT):
            numbers = iter(range(first, min(first + _PER_SHIFT, end)))
            async with _open_desk(next(self._shifts), PASSING_AGENT), asyncio.TaskGroup() as group:
                for _ in range(_AT_ONCE):
                    group.create_task(self._work(numbers))
        await until(
            f"{self._sent} messages for the bot and the desk",
            lambda: self._bot.counts["messages"] == self.desk.counts["messages"] == self._sent,
            lambda: (self._bot.counts, self.desk.counts),
        )

    def allow_returns(self) -> None:
        """Call this once the nodes have forgotten all visitors so far."""
        self._forgotten.extend(self._recent)
        self._recent.clear()

    def count_faults(self) -> dict[str, float]:
        counts = self._bot.counts + self.desk.counts
        return {name: counts[name] for name in ("doubled", "out_of_order", "errors")}

    async def _work(self, numbers: Iterator[int]) -> None:
        for number in numbers:
            is_return = number % _RETURN_EVERY == 0 and bool(self._forgotten)
            user, seq = self._forgotten.popleft() if is_return else (f"visitor{number:07}", 0)
            node = self._nodes[number // _RETURN_EVERY % len(self._nodes)]
            async with asyncio.timeout(PATIENCE_S):
                await self._converse(node, user, seq)
            self._recent.append((user, seq + 2))
            self._sent += 2
            self.conversations += 1
            self.returns += is_return

    async def _converse(self, node: Entrance, user: str, seq: int) -> None:
        async with self._http.ws_connect(await node.address(user), protocols=[V1]) as socket:
            await socket.send_str(encode(Send(next(self._texts), user, DESK, f"q{seq}")))
            await _expect_message(socket, seq + 1)
            await self._bot.send_raw(encode(Send(next(self._texts), DESK, user, f"{user}-{seq}")))
            await _expect_message(socket, seq + 2)
        url, body = f"{node.url}/api/conversations/{user}/case", {"act": "done", "seq": seq + 2}
        async with self._http.post(url, json=body, headers=self._bot_account.headers) as response:
            text = await response.text()
            if not response.ok:
                raise BenchError(f"the bot could not close a case: {text}")


@contextlib.asynccontextmanager
async def _open_desk(node: Entrance, user: str) -> AsyncIterator[StaffSocket]:
    async with StaffSocket(user).connected(f"{await node.address(user)}&batch=1") as desk:
        await desk.send_raw(json.dumps({"key": Key.LISTS, "data": _LISTS}))
        yield desk


async def _expect_message(socket: aiohttp.ClientWebSocketResponse, seq: int) -> None:
    while (event := await socket.receive_json())["key"] not in (Key.MESSAGE, Key.ERROR):
        pass
    if event["data"].get("seq") != seq:
        raise BenchError(f"a visitor expected message {seq}, and received {event}")
