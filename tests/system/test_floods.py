"""Under floods, well-behaved clients are still served and node memory stays bounded."""

import asyncio
import contextlib
import math
import re
import shutil
import socket
import ssl
import time
import urllib.request
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

import pytest

from tests.support.accounts import PASSWORD, Person, ask, connected, sign_in, visitor
from tests.support.certificates import make_authority
from tests.support.client import DESK, V1Client, fetch, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.linux import require_linux
from tests.support.processes import PATIENCE_S, Process, unverified_tls
from tests.web.raw_sockets import frame
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database
from zmqchat.web.limits.proxies import FORWARDED_FOR

pytestmark = [pytest.mark.cluster, pytest.mark.large]

PACE_S = 0.02  # interval between a customer's messages
CUSTOMERS = 3
QUIET_S = 1.0
HEADER_TIMEOUT_S = 10.0  # enough for a slow machine to open all connections of a flood
MAX_P99_S = 1.0  # several times the usual latency
MAX_SLOWDOWN = 10  # allowed multiple of the idle latency, for slow machines
MAX_GROWTH_KIB = 64 * 1024


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ClusterProcesses]:
    """Two nodes with default limits, except for one timeout."""
    limits = {"header_timeout_s": HEADER_TIMEOUT_S, "customer": {"messages_per_s": 100}}
    folder = tmp_path_factory.mktemp("floods")
    with ClusterProcesses(folder, shared=True, limits=limits) as running:
        yield running


class Seen(NamedTuple):
    """The service that well-behaved clients received during a period."""

    p99_s: float
    growth_kib: dict[str, int]  # per node


def metric(url: str, name: str) -> float:
    """Read one metric of a node."""
    with urllib.request.urlopen(
        f"{url}/metrics", timeout=PATIENCE_S, context=unverified_tls()
    ) as answer:
        match = re.search(rf"^{re.escape(name)} ([0-9.e+]+)$", answer.read().decode(), re.MULTILINE)
    assert match is not None, name
    return float(match[1])


class Watch:
    """Customers on one node who write to a desk on the other, and the memory of both nodes."""

    def __init__(self, cluster: ClusterProcesses, connect: Connect) -> None:
        self._cluster = cluster
        self._connect = connect
        self._sent: dict[str, float] = {}
        self._took: list[float] = []
        self._rss: dict[str, int] = {}
        self._desk: V1Client | None = None
        self._customers: list[V1Client] = []

    async def during(self, work: Awaitable[object]) -> Seen:
        """Watch until some work is done."""
        processes = {name: self._cluster.processes[name] for name in self._cluster.nodes}
        before = {name: process.rss_kib() for name, process in processes.items()}
        self._took.clear()
        self._rss = dict(before)
        working = asyncio.ensure_future(work)
        while not working.done():
            for customer in self._customers:
                await self._write(customer)
            await asyncio.sleep(PACE_S)
            for name, process in processes.items():
                self._rss[name] = max(self._rss[name], process.rss_kib())
        await working
        await until("all came", lambda: not self._sent, lambda: len(self._sent))
        took = sorted(self._took)
        p99_s = took[math.ceil(len(took) * 0.99) - 1]
        return Seen(p99_s, {name: self._rss[name] - before[name] for name in before})

    async def _write(self, customer: V1Client) -> None:
        text = f"{customer.user} {len(self._took)} {len(self._sent)}"
        self._sent[text] = asyncio.get_running_loop().time()
        await customer.say(text)

    def _on_event(self, event: dict[str, object]) -> None:
        data = event.get("data")
        if event["key"] == 3 and isinstance(data, dict):
            sent = self._sent.pop(data["msg"], None)
            if sent is not None:
                self._took.append(asyncio.get_running_loop().time() - sent)

    async def __aenter__(self) -> Watch:
        self._desk, *self._customers = await self._connect(self._cluster)
        self._desk.on_event = self._on_event  # type: ignore[method-assign]
        return self

    async def __aexit__(self, *_: object) -> None:
        assert self._desk is not None
        for client in (*self._customers, self._desk):
            await client.close()


Connect = Callable[[ClusterProcesses], Awaitable[list[V1Client]]]  # a desk, then customers


async def by_name(cluster: ClusterProcesses) -> list[V1Client]:
    """Connect in open mode: customers to the first node, the desk to the second."""
    first, second = cluster.urls
    customers = [await V1Client(f"writer {number}").start(first) for number in range(CUSTOMERS)]
    return [await V1Client(DESK).start(second), *customers]


async def by_proof(cluster: ClusterProcesses) -> list[V1Client]:
    """Connect an agent and visitors in accounts mode, each to the node it is assigned."""
    (url,) = cluster.urls
    visitors = [await visitor(url) for _ in range(CUSTOMERS)]
    return [await connected(url, one) for one in (await sign_in(url, "anna"), *visitors)]


async def endure(
    cluster: ClusterProcesses,
    flood: Callable[[str], Awaitable[None]],
    connect: Connect = by_name,
) -> None:
    """Flood the first node; check that others are served meanwhile, and that memory is bounded."""
    async with Watch(cluster, connect) as watch:
        quiet = await watch.during(asyncio.sleep(QUIET_S))
        seen = await watch.during(flood(cluster.urls[0]))
    assert all(grown < MAX_GROWTH_KIB for grown in seen.growth_kib.values()), seen
    assert seen.p99_s < max(MAX_P99_S, MAX_SLOWDOWN * quiet.p99_s), (quiet, seen)


async def test_ten_thousand_messages_in_a_second(cluster: ClusterProcesses) -> None:
    """The session is closed after exceeding the limit by ten bursts; few messages are stored."""
    codes: list[int] = []

    async def flood(url: str) -> None:
        text = b'{"msg":"flood %d","sender":"flooder","receiver":"super_admin"}'
        messages = b"".join(frame(text % number) for number in range(10_000))
        parts = urlsplit(url)
        reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
        writer.write(
            b"GET /websocket/chat/flooder HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\n"
            b"Connection: Upgrade\r\nSec-WebSocket-Key: aaaaaaaaaaaaaaaaaaaaaa==\r\n"
            b"Sec-WebSocket-Version: 13\r\n\r\n"
        )
        await reader.readuntil(b"\r\n\r\n")
        writer.write(messages)
        received = b""
        with contextlib.suppress(ConnectionResetError):
            while data := await reader.read(65536):
                received += data
        writer.close()
        with contextlib.suppress(OSError):
            await writer.wait_closed()
        closing = received.rfind(b"\x88")
        codes.append(int.from_bytes(received[closing + 2 : closing + 4], "big"))

    await endure(cluster, flood)
    assert codes == [CloseCode.FLOODING]
    url = cluster.urls[0]
    assert metric(url, 'zmqchat_limited_total{limit="messages_per_s"}') == 600
    written = (await fetch(f"{url}/chatMsg/getHistoryChat/flooder")).body.count(b'"seq"')
    assert 60 <= written < 2000


async def half_open(
    address: tuple[str, int], source: str, count: int, *beginnings: bytes
) -> list[socket.socket]:
    """Open connections from one address that each send one of these prefixes and then stall."""
    require_linux()
    loop = asyncio.get_running_loop()
    made = []
    for number in range(count):
        one = socket.socket()
        one.setblocking(False)
        one.bind((source, 0))
        await loop.sock_connect(one, address)
        with contextlib.suppress(OSError):
            await loop.sock_sendall(one, beginnings[number % len(beginnings)])
        made.append(one)
        await asyncio.sleep(0)  # the measuring clients share this loop
    return made


@pytest.mark.parametrize(
    ("sources", "refused", "crowded_out", "late"), [(1, 1900, 0, 100), (10, 200, 1600, 200)]
)
async def test_two_thousand_half_open_handshakes(
    cluster: ClusterProcesses, sources: int, refused: int, crowded_out: int, late: int
) -> None:
    """Up to a hundred per address and two hundred in total stay open for a while."""
    timeouts = 0  # that passed, one after another

    async def flood(url: str) -> None:
        nonlocal timeouts
        started = time.monotonic()
        parts = urlsplit(url)
        address = (str(parts.hostname), int(parts.port or 0))
        made: list[socket.socket] = []
        try:
            for number in range(sources):
                source = "127.0.0.1" if sources == 1 else f"127.0.0.{number + 2}"
                beginnings = (b"", b"GET /websocket/chat/u HT")
                made += await half_open(address, source, 2000 // sources, *beginnings)
            await asyncio.sleep(HEADER_TIMEOUT_S)
            await until("all are closed", lambda: all(map(is_closed, made)), lambda: len(made))
            timeouts = int((time.monotonic() - started) / HEADER_TIMEOUT_S)
        finally:
            for one in made:
                one.close()

    url = cluster.urls[0]
    names = ("half_open_per_address", "half_open", "header_timeout_s")
    labels = [f'zmqchat_limited_total{{limit="{name}"}}' for name in names]
    before = [metric(url, label) for label in labels]
    await endure(cluster, flood)
    counted = [metric(url, label) - was for label, was in zip(labels, before, strict=True)]
    assert sum(counted) == 2000
    assert late <= counted[2] <= late * timeouts
    if timeouts == 1:  # on a slower machine, the first connections expire and make room for others
        assert counted == [refused, crowded_out, late]


def is_closed(one: socket.socket) -> bool:
    """Whether the other end has closed a connection."""
    try:
        return one.recv(1) == b""
    except BlockingIOError:
        return False
    except OSError:
        return True


def tls_prefixes() -> tuple[bytes, bytes]:
    """A ClientHello, and the start of the largest one that OpenSSL allocates memory for."""
    said = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        unverified_tls().wrap_bio(ssl.MemoryBIO(), said).do_handshake()
    record = b"\x16\x03\x01\x40\x00"  # announces a 16 KiB handshake record
    length = 131_000
    long = b"\x01" + length.to_bytes(3, "big") + bytes(length)
    parts = [long[start : start + 0x4000] for start in range(0, length - 0x4000, 0x4000)]
    return said.read(), b"".join(record + part for part in parts)


@pytest.mark.skipif(shutil.which("openssl") is None, reason="needs openssl")
@pytest.mark.parametrize("sources", [16, 40])
async def test_abandoned_tls_handshakes(tmp_path: Path, sources: int) -> None:
    """Memory is bounded for any number of addresses, and new clients are still served.

    Sixteen addresses send 87 MiB of unfinished handshakes, which is more than a node may keep.
    """
    make_authority(tmp_path, "server")
    tls = {"cert": f"{tmp_path}/server.pem", "key": f"{tmp_path}/server.key"}
    beginnings = tls_prefixes()

    async def flood(url: str, process: Process) -> list[int]:
        parts = urlsplit(url)
        address = (str(parts.hostname), int(parts.port or 0))
        grown, before = [], process.rss_kib()
        with contextlib.ExitStack() as stack:
            for number in range(sources):
                for one in await half_open(address, f"127.0.0.{number + 2}", 100, *beginnings):
                    stack.callback(one.close)
                assert await asyncio.to_thread(metric, url, "zmqchat_connections") <= 201
                grown.append(process.rss_kib() - before)
        return grown

    limits = {"header_timeout_s": 600}
    with ClusterProcesses(tmp_path, nodes=1, tls=tls, limits=limits) as cluster:
        (url,) = cluster.urls
        grown = await flood(url, cluster.processes["n1"])
        assert max(grown) < MAX_GROWTH_KIB, grown
        assert metric(url, 'zmqchat_limited_total{limit="half_open"}') >= 100 * sources - 200


async def test_password_guessing_does_not_lock_out_a_known_browser(tmp_path: Path) -> None:
    """A browser that has signed in before can do so from any address, even after a restart."""

    async def guess(url: str) -> None:
        """Guess until the account is throttled for several seconds."""
        body = {"name": "anna", "password": "a guess"}
        stranger = Person("stranger", {FORWARDED_FOR: "192.0.2.1"})
        wait_s = tries = 0
        while tries < 150 or wait_s < 4:
            answer = await ask(f"{url}/api/sign-in", stranger, body)
            assert answer.code in {401, 429}
            wait_s = int(answer.headers.get("Retry-After", 0))
            tries += 1

    async def sign_in_after_guesses(url: str, cookie: str) -> int:
        await guess(url)
        anna = Person("anna", {"Cookie": cookie, FORWARDED_FOR: "192.0.2.2"})
        body = {"name": "anna", "password": PASSWORD}
        return (await ask(f"{url}/api/sign-in", anna, body)).code

    auth, proxies = {"mode": "accounts"}, ["127.0.0.1"]
    with ClusterProcesses(tmp_path, nodes=1, auth=auth, trusted_proxies=proxies) as cluster:
        with open_database(f"sqlite:///{cluster.database}") as transactions:
            accounts.add_user(transactions, "anna", role=Role.AGENT, password=PASSWORD)
        cookie = (await sign_in(cluster.urls[0], "anna")).headers["Cookie"]
        assert await sign_in_after_guesses(cluster.urls[0], cookie) == 200
        cluster.stop("n1")
        cluster.start("n1")
        assert await sign_in_after_guesses(cluster.urls[0], cookie) == 200


@pytest.mark.parametrize("count", [300, 1000])
async def test_a_flood_of_sign_ins(tmp_path: Path, count: int) -> None:
    """Only the guessing client is throttled, and few passwords are checked at all."""
    limits = {"customer": {"messages_per_s": 100}}
    auth = {"mode": "accounts"}
    with ClusterProcesses(tmp_path, nodes=1, limits=limits, auth=auth) as cluster:
        with open_database(f"sqlite:///{cluster.database}") as transactions:
            accounts.add_user(transactions, "anna", role=Role.AGENT, password=PASSWORD)
        statuses: Counter[int] = Counter()

        async def guess(url: str, number: int) -> None:
            body = {"name": "anna" if number % 2 else f"name {number}", "password": "a guess"}
            statuses[(await ask(f"{url}/api/sign-in", body=body)).code] += 1

        async def flood(url: str) -> None:
            for start in range(0, count, 20):
                await asyncio.gather(*(guess(url, start + number) for number in range(20)))

        await endure(cluster, flood, by_proof)
        assert statuses.keys() <= {401, 429}
        assert statuses[429] > count - 100
