"""The scenario ``channels``: one node serves the desk and two API channels."""

import asyncio
import contextlib
import itertools
import sqlite3
import tempfile
import time
from pathlib import Path

from tests.support.accounts import address_for
from tests.support.client import V1, Connection, Event, until
from tests.support.cluster_processes import NO_LIMITS, ClusterProcesses
from tests.support.mail_servers.shop import MailShop
from tests.support.messengers.api import MockBridge
from tests.support.messengers.service import Shown
from tests.tools.bench.load import Figures
from tests.tools.bench.relay import percentiles
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from tests.tools.bench.texts import texts
from zmqchat.client import Bridge, BridgeMessage, BridgeUser
from zmqchat.protocol.client_events import Key

IN_FLIGHT = 50
MESSAGES_PER_CUSTOMER = 10
MAX_INDEXING_S = 300
MAX_ANSWERS = 200
ANSWER_PAUSE_S = 0.02


def channels(settings: Settings, folder: Path) -> dict[str, Figures]:
    """Receive messages, and then send answers while another channel does not respond."""
    with (
        MockBridge("fast") as fast,
        MockBridge("slow") as slow,
        tempfile.TemporaryDirectory(dir=folder) as own,
        ClusterProcesses(
            Path(own),
            nodes=1,
            own_argv=lambda _name, argv: settings.build.command(argv[1:]),
            auth={"mode": "accounts"},
            limits=NO_LIMITS,
            messengers=[one.settings(Path(own))["messengers"][0] for one in (fast, slow)],
        ) as cluster,
    ):
        return asyncio.run(ChannelBench(settings, cluster).measure(fast, slow))


class CountingDesk(Connection):
    """Counts the messages that arrive."""

    count = 0

    def on_event(self, event: Event) -> None:
        self.count += event["key"] == Key.MESSAGE


class ChannelBench:
    """The measurements on a running node."""

    def __init__(self, settings: Settings, cluster: ClusterProcesses) -> None:
        self._count = min(settings.messages, settings.channel_messages)
        self._customers = max(1, self._count // MESSAGES_PER_CUSTOMER)
        self._texts = texts(self._count)
        self._cluster = cluster
        self._shop = MailShop(lambda: cluster.urls)
        self._desk = CountingDesk("anna")
        self._ids = map(str, itertools.count())

    async def measure(self, fast: MockBridge, slow: MockBridge) -> dict[str, Figures]:
        await self._shop.sign_in(f"sqlite:///{self._cluster.database}")
        await self._desk.open(await address_for(self._cluster.urls[0], self._shop.agent), V1)
        result = {
            "channel_messages": await self._receive(fast, self._count, IN_FLIGHT),
            "channel_messages_in_lists": await self._receive(fast, self._count, 1, IN_FLIGHT),
            "first_messages_one_by_one": await self._receive(fast, self._customers, 1),
            "answers_alone": await self._answer(fast),
        }
        await self._stall(slow)
        result["answers_beside_stalled_channel"] = await self._answer(fast)
        slow.stopped.set()
        await self._desk.close()
        return result

    def _message(self, customer: str, text: str) -> BridgeMessage:
        return BridgeMessage(BridgeUser(customer, f"Customer {customer}"), next(self._ids), text)

    async def _write(
        self, mock: MockBridge, count: int, in_flight: int = IN_FLIGHT, per_request: int = 1
    ) -> list[str]:
        """Write as new customers, and return the conversation of each message."""
        phase, conversations = next(self._ids), []
        pending = (
            self._message(f"{phase}-{number % self._customers}", text)
            for number, text in enumerate(self._texts[:count])
        )

        async def write(bridge: Bridge) -> None:
            while batch := list(itertools.islice(pending, per_request)):
                conversations.extend(one.conversation for one in await bridge.send_many(batch))

        async with Bridge.connect(self._cluster.urls, mock.account, mock.secrets["token"]) as one:
            await asyncio.gather(*(write(one) for _ in range(in_flight)))
        return conversations

    async def _receive(
        self, mock: MockBridge, count: int, in_flight: int, per_request: int = 1
    ) -> Figures:
        """Count the node's CPU time until the desk and the search index have every message."""
        node, expected = self._cluster.processes["n1"], self._desk.count + count
        cpu_s, began = node.cpu_s(), time.monotonic()
        await self._write(mock, count, in_flight, per_request)
        await until("all messages", lambda: self._desk.count >= expected, lambda: self._desk.count)
        duration_s = time.monotonic() - began
        await self._wait_for_index(expected)
        return {
            "messages_per_cpu_s": count / (node.cpu_s() - cpu_s),
            "messages_per_s": count / duration_s,
            "doubled": self._query("SELECT count(*) FROM message") - expected,
        }

    async def _wait_for_index(self, count: int) -> None:
        deadline = time.monotonic() + MAX_INDEXING_S
        while self._query("SELECT total(seq) FROM search_mark") < count:
            if time.monotonic() > deadline:
                raise BenchError(f"the search index is incomplete after {MAX_INDEXING_S} s")
            await asyncio.sleep(0.1)

    def _query(self, sql: str) -> int:
        with contextlib.closing(sqlite3.connect(self._cluster.database)) as connection:
            return int(connection.execute(sql).fetchone()[0])

    async def _answer(self, mock: MockBridge) -> Figures:
        """Measure the time from the agent's request until the bridge has the answer."""
        sent, arrived = {}, {}
        mock.fault_of = lambda answer: arrived.update({answer.text: time.monotonic()})
        for conversation in await self._write(mock, min(self._customers, MAX_ANSWERS)):
            text = next(self._ids)
            sent[text] = time.monotonic()
            await self._shop.answer(conversation, text)
            await asyncio.sleep(ANSWER_PAUSE_S)
        await until("all answers", lambda: len(arrived) == len(sent), lambda: len(arrived))
        return percentiles([arrived[text] - at for text, at in sent.items()])

    async def _stall(self, mock: MockBridge) -> None:
        """Queue answers for a bridge that reads its requests, but never responds."""

        def hang(_answer: Shown) -> None:
            mock.stopped.wait()

        mock.fault_of = hang
        for conversation in await self._write(mock, min(self._customers, MAX_ANSWERS)):
            await self._shop.answer(conversation, "Stalled")
        await until("a stalled request", lambda: mock.events, list)
