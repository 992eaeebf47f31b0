"""The clients of a run: customers, and the desk that answers them.

Each uses `zmqchat.client`, which must not lose, duplicate or reorder messages under any fault.
"""

import asyncio
import contextlib
import datetime
import functools
import random
from collections.abc import Callable, Iterator, Mapping, Sequence

from tests.support.client import DESK, V1, socket_address
from tests.tools.faults.history import Entry, History
from zmqchat.client import Client, Closed, Message, Name, Receipt
from zmqchat.client.connection import Connection
from zmqchat.client.events import decode, encode
from zmqchat.protocol.client_events import Send
from zmqchat.protocol.server_events import Ack

PACES_S = ((0.5, 1.5), (4.0, 16.0))  # message intervals of busy and of quiet customers
ANSWERED = 3  # the desk answers every third message
BEGINNING = datetime.datetime.fromtimestamp(0, datetime.UTC)
BURST_S = 5.0  # unacknowledged messages are resent after this time
MAX_RETRIES = 1_000_000  # tries


class Running:
    """The URLs of the running nodes, unordered. A restarted node has a new URL."""

    def __init__(self, urls: Callable[[], Mapping[str, str]], rng: random.Random) -> None:
        self._urls = urls
        self._rng = rng

    def __iter__(self) -> Iterator[str]:
        urls = sorted(self._urls().values())
        return iter(self._rng.sample(urls, len(urls)))


class Person:
    """Base class of customers and the desk. ``urls`` lists the running nodes."""

    def __init__(
        self,
        user: str,
        history: History,
        urls: Callable[[], Mapping[str, str]],
        rng: random.Random,
        *,
        sees: str | None,
    ) -> None:
        self.user = user
        self.observer = history.observer(user, sees)
        self.unsent: set[str] = set()  # not acknowledged yet
        self._history = history
        self._urls = urls
        self._rng = rng
        self._client: Client | None = None

    @property
    def node(self) -> str | None:
        """The node that this person is connected to."""
        client = self._client
        return client.welcome.node if client is not None and client.connected else None

    async def stay_connected(self) -> None:
        """Receive events until cancelled."""
        nodes = Running(self._urls, self._rng)
        login = Name(self.user)
        try:
            async with Client.connect(
                nodes, login, since=BEGINNING, retries=MAX_RETRIES
            ) as self._client:
                async for event in self._client:
                    if isinstance(event, Message):
                        self._take(event)
        except Closed as closed:
            self._history.refused.append((self.user, str(closed)))

    async def drop(self) -> None:
        if self._client is not None:
            await self._client.reconnect()

    def say(self, text: str, to: str | None = None, more: str = "") -> None:
        """Send a message, now or when connected again; ``more`` makes it longer."""
        self._note(text)
        self._send(text, to, more)

    def _note(self, text: str) -> None:
        self._history.send(text, self._now())
        self.unsent.add(text)

    def _send(self, text: str, to: str | None = None, more: str = "") -> None:
        assert self._client is not None
        on_done = functools.partial(self._on_done, text)
        self._client.send_soon(f"{text} {more}".strip(), to=to, client_id=text, on_done=on_done)

    def on_shown(self, entry: Entry) -> None:
        """React to a delivered message."""

    def _take(self, message: Message) -> None:
        entry = Entry.of(message.conversation, message.seq, message.id, message.msg)
        if self.observer.view(entry.conversation).take(entry):
            self.observer.shown_at.setdefault(entry.text, self._now())
            self.on_shown(entry)

    def _on_done(self, text: str, outcome: Message | Receipt | Exception) -> None:
        if isinstance(outcome, Message):
            self._on_stored(Entry(outcome.conversation, outcome.seq, outcome.id, text))
        else:
            self._history.refused.append((text, str(outcome)))

    def _on_stored(self, ack: Entry) -> None:
        self.unsent.discard(ack.text)
        self._history.acknowledge(ack, self._now())

    def _now(self) -> float:
        return asyncio.get_running_loop().time()


class Customer(Person):
    """A customer, who writes now and then."""

    def __init__(
        self,
        user: str,
        history: History,
        urls: Callable[[], Mapping[str, str]],
        rng: random.Random,
        paces_s: Sequence[tuple[float, float]] = PACES_S,
    ) -> None:
        super().__init__(user, history, urls, rng, sees=user)
        self._count = 0
        self._pace_s = rng.choice(paces_s)

    async def write(self) -> None:
        """Send messages at this customer's pace, until cancelled.

        Long pauses test the recovery of a lost message when no later one reveals the gap.
        """
        while True:
            await asyncio.sleep(self._rng.uniform(*self._pace_s))
            self.say_next()

    def say_next(self, more: str = "") -> str:
        self._count += 1
        text = f"{self.user}-{self._count}"
        self.say(text, more=more)
        return text

    async def burst(self, count: int, url: str = "", within_s: float = BURST_S) -> None:
        """Send many messages at once, bypassing the client's wait for each ACK.

        They go to ``url``, or to any node.
        The client resends the unacknowledged ones with the same client ids.
        """
        texts = [f"{self.user}-{self._count + number}" for number in range(1, count + 1)]
        self._count += count
        for text in texts:
            self._note(text)
        url = url or self._rng.choice(sorted(self._urls().values()))
        with contextlib.suppress(OSError):
            line = await Connection.open(socket_address(url, self.user), V1)
            try:
                async with asyncio.timeout(within_s):
                    await self._write_at_once(line, texts)
            finally:
                await line.drop()
        for text in texts:
            if text in self.unsent:
                self._send(text)

    async def _write_at_once(self, line: Connection, texts: Sequence[str]) -> None:
        for text in texts:
            await line.send(encode(Send(text, self.user, DESK, text)))
        while not self.unsent.isdisjoint(texts) and (event := await line.receive()) is not None:
            if isinstance(ack := decode(event), Ack):
                self._on_stored(Entry(self.user, ack.seq, ack.id, ack.client_id))


class Desk(Person):
    """The desk, which sees everything and answers some of it while ``answering``."""

    def __init__(
        self,
        history: History,
        urls: Callable[[], Mapping[str, str]],
        rng: random.Random,
    ) -> None:
        super().__init__(DESK, history, urls, rng, sees=None)
        self.answering = True

    def on_shown(self, entry: Entry) -> None:
        """Answer every third message of a customer."""
        own = entry.text.startswith(DESK)
        if self.answering and not own and self._rng.randrange(ANSWERED) == 0:
            self.say(f"{DESK}-{entry.text}", entry.conversation)
