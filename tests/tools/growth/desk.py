"""Measures how quickly the desk responds, on a copy of a large store."""

import asyncio
import contextlib
import shutil
import sqlite3
import statistics
from collections import defaultdict
from collections.abc import AsyncIterator, Iterator
from email import policy, utils
from email.message import EmailMessage
from pathlib import Path

import click
from aiosmtpd.handlers import Sink
from aiosmtpd.smtp import SMTP
from playwright.async_api import Browser, BrowserContext, async_playwright

from tests.support.accounts import PASSWORD, ask, data_of, sign_in
from tests.support.browser import ARGUMENTS
from tests.support.cluster_processes import ClusterProcesses
from tests.support.isolation import locate
from tests.support.ports import free_ports
from tests.support.processes import PATIENCE_S
from tests.tools.bench.servers import BenchError
from tests.tools.growth import chat_delay, desk_steps, history
from tests.tools.growth.slow_line import HOST, SlowLine

AGENT = "ben"  # sees only his team, which gets new chats and mail
METERS = {"ms": desk_steps.time_ms, "trips": desk_steps.count_trips}
ROWS = {
    ("open", "trips"): "open a mail, sequential trips",
    ("open", "ms"): "  ms",
    ("next", "trips"): "Send and done to the next mail, trips",
    ("next", "ms"): "  ms",
    ("start", "trips"): "until a returning agent can work, trips",
    ("start", "ms"): "  ms",
    ("start kB", "ms"): "data at that start, kB",
    ("chat", "added"): "four yearly reports add to the chat's p99, ms",
    ("chat", "alone"): "  p99 without them",
    ("chat", "beside"): "  p99 beside them",
}

Samples = dict[tuple[str, str], list[float]]  # by the keys of `ROWS`, with one value per run


class _MeasuredDesk:
    """A node, and an agent's browser."""

    def __init__(self, url: str, line: SlowLine, context: BrowserContext) -> None:
        self.samples: Samples = defaultdict(list)
        self._url = url
        self._line = line
        self._context = context
        self._answered = 0

    async def prepare(self, database: Path, runs: int) -> None:
        """Put enough mails at the top of the queue, and fill the browser's cache."""
        self._admin = await sign_in(self._url, history.ADMIN)
        self._agent = await sign_in(self._url, AGENT)
        mailbox = f"{self._url}/api/mailboxes/support"
        xsrf = {"X-XSRF-Token": self._admin.xsrf}
        token = data_of(await ask(f"{mailbox}/token", self._admin, {}, **xsrf))["token"]
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"}
        send = self._context.request.post
        for number in range(runs * len(METERS) + 2):
            mail = _compose(number)
            await send(f"{mailbox}/mail", data=mail, headers=headers, fail_on_status_code=True)
            _move_to_top(database, number)
        credentials = {"name": AGENT, "password": PASSWORD}
        await send(f"{self._url}/api/sign-in", data=credentials, fail_on_status_code=True)
        await self._answer(desk_steps.time_ms)

    async def run(self) -> None:
        for unit, meter in METERS.items():
            for step, value in (await self._answer(meter)).items():
                self.samples[step, unit].append(value)

    async def run_chat(self) -> None:
        alone = await chat_delay.measure_p99_ms(self._url, self._agent, self._admin, reports=0)
        beside = await chat_delay.measure_p99_ms(self._url, self._agent, self._admin, reports=4)
        self.samples["chat", "alone"].append(alone)
        self.samples["chat", "beside"].append(beside)
        self.samples["chat", "added"].append(beside - alone)

    async def _answer(self, meter: desk_steps.Meter) -> dict[str, float]:
        figures = await desk_steps.answer_mail(self._context, self._line, self._answered, meter)
        self._answered += 1
        return figures


def _compose(number: int) -> bytes:
    mail = EmailMessage(policy.SMTP)
    mail["From"] = f"buyer{number}@home.example"
    mail["To"] = "support@shop.example"
    mail["Subject"] = desk_steps.mail_text(number)
    mail["Date"] = utils.formatdate()
    mail["Message-ID"] = f"<parcel{number}@home.example>"
    mail.set_content(desk_steps.mail_text(number))
    return mail.as_bytes()


def _move_to_top(path: Path, number: int) -> None:
    """Make a mail urgent, and older than the generated queue, so that a mail follows a mail."""
    with contextlib.closing(sqlite3.connect(path, timeout=PATIENCE_S)) as database, database:
        database.execute(
            "UPDATE conversation SET is_urgent = 1, waiting_since = waiting_since - ?"
            " WHERE customer IN (SELECT customer FROM channel_address WHERE subject = ?)",
            (30 * history.DAY_MS, desk_steps.mail_text(number)),
        )


@contextlib.asynccontextmanager
async def _open_desk(
    store: Path, folder: Path, browser: Browser, runs: int
) -> AsyncIterator[_MeasuredDesk]:
    port, node_port, smtp_port = free_ports(3)
    line = SlowLine(port, node_port)
    node = {"name": "n1", "http": f"{HOST}:{node_port}", "url": line.url}
    async with contextlib.AsyncExitStack() as stack:
        loop = asyncio.get_running_loop()
        smtp = await loop.create_server(lambda: SMTP(Sink(), hostname="sink"), HOST, smtp_port)
        stack.callback(smtp.close)
        cluster = ClusterProcesses(
            folder,
            nodes=1,
            own_config=lambda _, config: config | {"nodes": [node]},
            **history.settings(smtp_port),
        )
        shutil.copyfile(store, cluster.database)
        await stack.enter_async_context(line.listening())
        # Starting asks the node through the line, which needs the event loop.
        await asyncio.to_thread(stack.enter_context, cluster)
        context = await stack.enter_async_context(await browser.new_context(locale="en-GB"))
        desk = _MeasuredDesk(f"http://{node['http']}", line, context)
        await desk.prepare(cluster.database, runs)
        yield desk


async def measure(store: Path, folder: Path, runs: int) -> Samples:
    program = locate("chromium")
    if program is None:
        raise BenchError("Chromium is missing; scripts/test --long installs it")
    async with async_playwright() as playwright:
        browser = await playwright.chromium.launch(executable_path=program, args=ARGUMENTS)
        async with _open_desk(store, folder, browser, runs) as desk:
            # The chats come last, since their customers would change the queue.
            for name, run in (("desk", desk.run), ("chat", desk.run_chat)):
                for number in range(runs):
                    click.echo(f"run {number + 1}: {name}", err=True)
                    await run()
    return desk.samples


def format_table(samples: Samples) -> Iterator[str]:
    yield f"{'median (range)':>72}"
    for key, label in ROWS.items():
        yield f"{label:46}{_summarise(samples[key]):>26}"


def _summarise(values: list[float]) -> str:
    return f"{statistics.median(values):,.0f} ({min(values):,.0f} to {max(values):,.0f})"
