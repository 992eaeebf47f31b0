"""Measures the cost of an attack, and other clients' latency while it is repeated."""

import asyncio
import contextlib
import itertools
import math
import statistics
import sys
import time
from collections.abc import Awaitable, Iterator
from pathlib import Path
from typing import NamedTuple

from tornado.httpclient import AsyncHTTPClient

from tests.support.accounts import PASSWORD, address_for, data_of, sign_in, visitor
from tests.support.client import DESK, V1, Event, V1Client, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.linux import require_linux
from tests.support.processes import ZMQCHAT, Process
from tests.tools.attacks.catalogue import ATTACKS, CONTROL, FILE, MESSAGE, WORD, Attack, Target
from tests.tools.attacks.connection import RawConnection
from tests.tools.attacks.watched import LoopTimes
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import open_database

LONG_MESSAGES = 100
CONVERSATIONS = 10_000
REPETITIONS = 5  # the median is reported
SETTLE_S = 0.01  # for work that continues after the response
RETRY_S = 0.5  # until a session may send more
BYSTANDERS = 3
PACE_S = 0.055  # per bystander; the limit is 20 messages per second
_addresses = (f"127.0.{n // 250 + 1}.{n % 250 + 1}" for n in itertools.count())


class Cost(NamedTuple):
    """Event loop time per request in milliseconds: total, and longest uninterrupted."""

    total_ms: float
    longest_ms: float


class Impact(NamedTuple):
    """The effect of an attack on the node and on other customers' ACK latency."""

    asked: int  # number of attack requests
    busy: float  # event loop utilisation
    p50_ms: float
    p99_ms: float
    grown_mib: float  # the node's memory


@contextlib.contextmanager
def watched_node(folder: Path, database: str = "") -> Iterator[tuple[ClusterProcesses, LoopTimes]]:
    """Run an instrumented node in accounts mode, with default limits; by default on SQLite."""
    require_linux()
    file = folder / "times"
    times = LoopTimes(file)
    watched = (sys.executable, "-m", "tests.tools.attacks.watched", str(file))
    with (
        ClusterProcesses(
            folder,
            nodes=1,
            auth={"mode": "accounts"},
            limits={"files_per_min": 1000},  # emulates many visitors at one address
            own_argv=lambda _, argv: (*watched, *argv[len(ZMQCHAT) :]),
            **({"database": database} if database else {}),
        ) as cluster
    ):
        yield cluster, times


async def populate(cluster: ClusterProcesses, database: str = "") -> Target:
    """Fill a new node with as much data as anonymous clients can store."""
    (url,) = cluster.urls
    someone = await visitor(url)
    with open_database(database or f"sqlite:///{cluster.database}") as transactions:
        accounts.add_user(transactions, "anna", role=Role.AGENT, password=PASSWORD)
        with transactions.write():
            _fill(transactions.database, someone.user)
    agent = await sign_in(url, "anna")
    file = await AsyncHTTPClient().fetch(
        f"{url}/api/files/{someone.user}",
        method="POST",
        body=b"a text " * (FILE // 7),
        headers={**someone.headers, "Content-Type": "text/plain", "X-File-Name": "a"},
    )
    return Target(url, someone, agent, f"/api/files/{someone.user}/{data_of(file)['id']}")


def _fill(database: Database, user: str) -> None:
    """Store long messages of one user, and many users with a message and a long name."""
    now_ms = int(time.time() * 1000)
    text = WORD + CONTROL * (MESSAGE - len(WORD))
    names = [f"{n:064}" for n in range(CONVERSATIONS)]
    heads = [(1, user, LONG_MESSAGES, 0, 0, now_ms)]
    heads += [(n, name, 1, 0, 0, now_ms - n) for n, name in enumerate(names, 2)]
    messages = [(n, 1, n, user, user, text) for n in range(1, LONG_MESSAGES + 1)]
    messages += [(LONG_MESSAGES + n, n, 1, name, name, "hi") for n, name in enumerate(names, 2)]
    cursor, six = database.cursor(), ", ".join([database.param] * 6)
    cursor.executemany(
        "INSERT INTO conversation"
        f" (id, customer, last_seq, customer_read_seq, desk_read_seq, updated_at) VALUES ({six})",
        heads,
    )
    cursor.executemany(
        "INSERT INTO message (id, conversation_id, seq, author, sender, msg,"
        " kind, audience, receiver, create_time)"
        f" VALUES ({six}, 'text', 0, '{DESK}', {now_ms})",
        messages,
    )


async def cost(
    target: Target, attack: Attack, times: LoopTimes, repetitions: int = REPETITIONS
) -> Cost:
    """Send the request several times in sequence, and return its median cost."""
    found: list[tuple[float, float]] = []
    sent = attack.make(target)
    address = next(_addresses)
    while len(found) < repetitions:
        async with RawConnection(target.url, address) as connection:
            if attack.answered_by:
                await connection.upgrade(attack.person(target))
            await asyncio.sleep(SETTLE_S)
            times.take()
            is_answered = await _once(connection, attack, sent)
            await asyncio.sleep(SETTLE_S)
            if is_answered:
                found.append(times.take())
            else:
                await asyncio.sleep(RETRY_S)
    total, longest = (1000 * statistics.median(one) for one in zip(*found, strict=True))
    return Cost(total, longest)


async def _once(connection: RawConnection, attack: Attack, sent: bytes) -> bool:
    """Return False if a WebSocket has sent too much."""
    if not attack.answered_by:
        await connection.request(sent)
        return True
    await connection.send(sent)
    return await connection.answered(attack.answered_by)


def flood(target: Target, number: int, connections: int, seconds: float) -> int:
    """Repeat a request on several connections from one address; return the count.

    Run it in a separate process, so that it does not distort the measurement.
    """
    return asyncio.run(
        _flood(target, ATTACKS[number], f"127.1.1.{number + 1}", connections, seconds)
    )


async def _flood(
    target: Target, attack: Attack, address: str, connections: int, seconds: float
) -> int:
    end = time.monotonic() + seconds
    sent = attack.make(target)
    asked = itertools.count()

    async def one() -> None:
        while time.monotonic() < end:
            with contextlib.suppress(OSError, EOFError):  # it was refused, and closed
                async with RawConnection(target.url, address) as connection:
                    if attack.answered_by:
                        await connection.upgrade(attack.person(target))
                    while time.monotonic() < end:
                        await _once(connection, attack, sent)
                        next(asked)
                        await asyncio.sleep(PACE_S if attack.answered_by else 0)
            await asyncio.sleep(SETTLE_S)

    await asyncio.gather(*(one() for _ in range(connections)))
    return next(asked)


class _Bystander(V1Client):
    """A customer who writes, and times each message until its ACK."""

    def __init__(self, user: str) -> None:
        super().__init__(user)
        self.took: list[float] = []
        self._sent: dict[str, float] = {}

    @property
    def waits(self) -> bool:
        return bool(self._sent)

    async def write(self, number: int) -> None:
        self._sent[str(number)] = time.perf_counter()
        await self.say("hello", client_id=str(number))

    def on_event(self, event: Event) -> None:
        if event["key"] == Key.ACK:
            now = time.perf_counter()
            self.took.append(now - self._sent.pop(event["data"]["clientId"]))
        super().on_event(event)


async def _bystander(url: str) -> _Bystander:
    person = await visitor(url)
    customer = _Bystander(person.user)
    await customer.open(await address_for(url, person), V1)
    await customer.wait_for(Key.WELCOME)
    return customer


async def impact(url: str, node: Process, work: Awaitable[int], times: LoopTimes) -> Impact:
    """Measure the bystanders' latency until the work completes."""
    customers = [await _bystander(url) for _ in range(BYSTANDERS)]
    before = most = node.rss_kib()
    times.take()
    start = time.perf_counter()
    working = asyncio.ensure_future(work)
    for number in itertools.count():
        for customer in customers:
            await customer.write(number)
            await asyncio.sleep(PACE_S / BYSTANDERS)
        most = max(most, node.rss_kib())
        if working.done():
            break
    asked = await working
    busy = times.take()[0] / (time.perf_counter() - start)
    await until("all are stored", lambda: not any(one.waits for one in customers), lambda: "")
    for customer in customers:
        await customer.close()
    took = sorted(1000 * took for customer in customers for took in customer.took)
    return Impact(
        asked,
        busy,
        statistics.median(took),
        took[math.ceil(0.99 * len(took)) - 1],
        (most - before) / 1024,
    )
