"""The scenario ``threads``: the cost of one sender's 50th thread, and of the last one.

The node runs in this process, on SQLite. The CPU time covers it and the client, but not the parser.
SQLite's count of instructions shows a query that reads more rows, however busy the machine is.
"""

import asyncio
import contextlib
import sqlite3
import statistics
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest import mock

import msgspec

from tests.support.cluster_processes import NO_LIMITS
from tests.support.jobs import running
from tests.support.mail_servers.shop import MailShop
from tests.support.shop import Shop
from tests.tools.bench.load import Figures
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from zmqchat.config import Config, Limits, MailboxConfig, Node
from zmqchat.features.email.intake.intake import Intake
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import migrate

MAILBOX = MailboxConfig(
    "support", "support@shop.example", trusted_server="mx", conversation_per="thread"
)
HEADERS = (
    "Authentication-Results: mx; dmarc={} header.from=home.example\n"
    "From: Ann <ann@home.example>\nTo: support@shop.example\n"
)
EARLY = 50
SAMPLES = 21  # the threads up to the measured one, whose median counts
INSTRUCTIONS_PER_CALL = 100
DESK_READS = (
    "/chatMsg/getHistoryChat/{}",
    "/api/customers/{}?record=1",
    *(f"/api/conversations/{{}}/{part}" for part in ("entries", "delivery", "mails", "person")),
)


class Meter:
    """Counts the work of all SQLite connections that `connect` has opened."""

    def __init__(self) -> None:
        self.samples: dict[tuple[str, str], list[float]] = defaultdict(list)
        self._statements = self._instructions = 0
        self._connect = sqlite3.connect

    def connect(self, *arguments: Any, **options: Any) -> sqlite3.Connection:
        connection = self._connect(*arguments, **options)
        connection.set_trace_callback(self._count_statement)
        connection.set_progress_handler(self._count_instructions, INSTRUCTIONS_PER_CALL)
        return connection

    @contextlib.contextmanager
    def measuring(self, action: str) -> Iterator[None]:
        before = self._read()
        yield
        for unit, value in self._read().items():
            self.samples[action, unit].append(value - before[unit])

    def _read(self) -> Figures:
        return {
            "cpu_ms": time.process_time() * 1000,
            "statements": self._statements,
            "instructions": self._instructions,
        }

    def _count_statement(self, _sql: str) -> None:
        self._statements += 1

    def _count_instructions(self) -> None:
        self._instructions += INSTRUCTIONS_PER_CALL


def threads(settings: Settings, folder: Path) -> dict[str, Figures]:
    """Measure an unverified sender and a verified one, each in a new database."""
    result: dict[str, Figures] = defaultdict(dict)
    for sender, dmarc in (("unverified", "none"), ("verified", "pass")):
        meter = Meter()
        with (
            tempfile.TemporaryDirectory(dir=folder) as own,
            mock.patch.object(sqlite3, "connect", meter.connect),
        ):
            asyncio.run(_write_threads(Path(own), meter, settings.threads, dmarc))
        for (action, unit), samples in meter.samples.items():
            for end in (EARLY, settings.threads):
                measured = samples[:SAMPLES] if end == EARLY else samples[SAMPLES:]
                result[f"thread_{action}_{sender}"][f"{unit}_{end}"] = statistics.median(measured)
    return result


async def _write_threads(folder: Path, meter: Meter, count: int, dmarc: str) -> None:
    """Each thread is closed at once, since only a few of a contact may be open."""
    migrate(dialect_from_url(url := f"sqlite:///{folder}/chat.db"))
    own, limits = Node("n1", "127.0.0.1:0"), msgspec.convert(NO_LIMITS, Limits)
    config = Config(nodes=[own], database=url, mailboxes=[MAILBOX], limits=limits)
    async with running(config, own, None) as node:
        await node.join()
        staff = MailShop(lambda: [node.record.url])
        await staff.sign_in(url)
        shop = Shop(node, staff.agent)
        for number in range(1, count + 1):
            is_measured = any(0 <= end - number < SAMPLES for end in (EARLY, count))
            await _write_thread(shop, number, dmarc, meter if is_measured else None)


async def _write_thread(shop: Shop, number: int, dmarc: str, meter: Meter | None) -> None:
    measuring = meter.measuring if meter else contextlib.nullcontext
    intake = shop.services.component(Intake)
    headers, first_id = HEADERS.format(dmarc), f"<{number}@home.example>"
    first = f"{headers}Subject: Order {number}\nMessage-ID: {first_id}\n\nWhere is it?"
    reply = f"{headers}Subject: Re: Order {number}\nIn-Reply-To: {first_id}\n\nAny news?"
    with measuring("start"):
        await intake.receive(MAILBOX, first.encode())
    if meter:
        with measuring("reply"):
            await intake.receive(MAILBOX, reply.encode())
    rows = await shop.call("/api/conversations?list=waiting")
    if [row["lastSeq"] for row in rows] != [2 if meter else 1]:
        raise BenchError(f"thread {number} is not one new conversation")
    name = rows[0]["conversation"]
    with measuring("open"):
        for path in DESK_READS if meter else ():
            await shop.call(path.format(name))
    with measuring("close"):
        await shop.call(
            f"/api/conversations/{name}/case", {"act": "done", "seq": rows[0]["lastSeq"]}
        )
