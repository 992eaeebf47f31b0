"""The scenario ``waiting``: REST requests for the first page of a long queue.

The node runs in this process, so the CPU time covers the client, the node and the database.
"""

import asyncio
import dataclasses
import random
import statistics
import tempfile
import time
from collections.abc import Awaitable, Callable
from pathlib import Path

import msgspec

from tests.support import databases
from tests.support.accounts import connected, visitor
from tests.support.cluster_processes import NO_LIMITS
from tests.support.jobs import running
from tests.support.mail_servers.shop import MailShop
from tests.support.shop import Shop
from tests.support.waits import StoredWait, store_waits
from tests.tools.bench.load import Figures
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from zmqchat.config import Config, Limits, Node
from zmqchat.config.sections.support import Hours, Support
from zmqchat.protocol.channels import Capabilities
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import migrate

FIRST_PAGE = "/api/conversations?list=waiting&order=queue&limit=200"
SPAN_MS = 14 * 86_400_000
IDLE_CPU_SHARE = 0.05
SHARES = {"v-email-": 80, "v-": 10, "v-whatsapp-": 5, "v-telegram-": 5}


def waiting(settings: Settings, folder: Path) -> dict[str, Figures]:
    """Measure on SQLite, and on MariaDB if it is installed."""
    with tempfile.TemporaryDirectory(dir=folder) as name:
        own = Path(name)
        result = asyncio.run(
            _measure(settings, f"sqlite:///{own}/chat.db", time.process_time, "sqlite")
        )
        if databases.is_installed():
            with databases.MariaServer(own / "server") as server:

                def cpu_s() -> float:
                    return time.process_time() + server.cpu_s()

                result |= asyncio.run(_measure(settings, server.fresh(), cpu_s, "mariadb"))
    return result


def _make_waits(count: int, now_ms: int) -> list[StoredWait]:
    rng, waits = random.Random(1), []
    for prefix in rng.choices(list(SHARES), list(SHARES.values()), k=count):
        name, since = f"{prefix}{rng.getrandbits(64):016x}@shop", now_ms - rng.randrange(SPAN_MS)
        waits.append(StoredWait(name, since, since, is_urgent=rng.random() < 0.002))
    return waits


async def _measure(
    settings: Settings, url: str, cpu_s: Callable[[], float], label: str
) -> dict[str, Figures]:
    migrate(dialect_from_url(url))
    support = Support(hours=Hours("Europe/Berlin", "9:00-17:00"))
    own, limits = Node("n1", "127.0.0.1:0"), msgspec.convert(NO_LIMITS, Limits)
    config = Config(nodes=[own], database=url, support=support, limits=limits)
    async with running(config, own, None) as node:
        await node.join()
        staff = MailShop(lambda: [node.record.url])
        await staff.sign_in(url)
        shop = Shop(node, staff.agent)
        now_ms, person = shop.services.clock.now_ms(), await visitor(shop.url)
        customer = await connected(shop.url, person)
        waits = [*_make_waits(settings.waiting, now_ms), StoredWait(person.user, now_ms, now_ms)]
        await shop.store.write(store_waits, waits)
        shop.store.rules = dataclasses.replace(
            shop.store.rules, messengers={"whatsapp": Capabilities(window_s=86_400)}
        )

        async def read_page() -> None:
            if (await shop.call(FIRST_PAGE))[0]["conversation"] != person.user:
                raise BenchError("the visitor is not the first row")

        await _settle(cpu_s)
        page = await _time(cpu_s, read_page, 20)
        complete = await _time(cpu_s, lambda: shop.services.chat.queue.read(now_ms), 3)
        await customer.close()
    return {f"waiting_page_{label}": page, f"waiting_all_{label}": complete}


async def _settle(cpu_s: Callable[[], float]) -> None:
    """Wait, for at most a minute, until the background work on the new rows has ended."""
    for _ in range(60):
        before_s = cpu_s()
        await asyncio.sleep(1)
        if cpu_s() - before_s < IDLE_CPU_SHARE:
            return


async def _time(
    cpu_s: Callable[[], float], run: Callable[[], Awaitable[object]], count: int
) -> Figures:
    cpu_before_s, seconds = cpu_s(), []
    for _ in range(count):
        began = time.perf_counter()
        await run()
        seconds.append(time.perf_counter() - began)
    mean_s = (cpu_s() - cpu_before_s) / count
    return {"cpu_ms": mean_s * 1000, "p50_ms": statistics.median(seconds) * 1000}
