"""The command line of ``scripts/promises``: measures how fast lost messages are recovered.

Two nodes and two forwarders; a customer writes on n1, and the desk is on n2. Times run from the
acknowledgement until the desk has the message. Links can be cut and can drop single frames.
"""

import asyncio
import itertools
import re
import tempfile
from collections.abc import AsyncIterator, Callable, Coroutine
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Any

import click
from rich.console import Console
from rich.table import Table

from tests.support.client import DESK, Event, V1Client, fetch, until
from tests.tools.faults.databases import SqliteFile
from tests.tools.faults.site import INWARD, OUTWARD, Site
from zmqchat.chat.messages.recovery import QUICK_RECHECK_S
from zmqchat.protocol.client_events import Key

CHAT = b"m/"
IN_FLIGHT = 200  # messages, when a forwarder dies

Measure = Callable[[Site], Coroutine[Any, Any, float]]

_users = (f"customer{number}" for number in itertools.count(1))


class Timed(V1Client):
    """A client that records the arrival time of each message and acknowledgement."""

    def __init__(self, user: str) -> None:
        super().__init__(user)
        self.shown_at: dict[str, float] = {}  # by text
        self.acked_at: dict[str, float] = {}

    def on_event(self, event: Event) -> None:
        super().on_event(event)
        now = asyncio.get_running_loop().time()
        if event["key"] == Key.MESSAGE:
            self.shown_at.setdefault(event["data"]["msg"], now)
        elif event["key"] == Key.ACK:
            self.acked_at.setdefault(event["data"]["clientId"], now)

    async def write(self, text: str) -> float:
        """Send a message, and return the time of its acknowledgement."""
        await self.say(text, client_id=text)
        await until(f"{text} acknowledged", lambda: text in self.acked_at, lambda: self.events)
        return self.acked_at[text]

    async def shows(self, text: str) -> float:
        """Wait for a message, and return its arrival time."""
        await until(f"{text} shown", lambda: text in self.shown_at, lambda: self.events[-3:])
        return self.shown_at[text]

    def shown_of(self, user: str) -> list[str]:
        """A user's messages in order of arrival, without the user's name."""
        return [text.removeprefix(f"{user} ") for text in self.shown_at if text.startswith(user)]


@asynccontextmanager
async def pair(site: Site) -> AsyncIterator[tuple[Timed, Timed]]:
    """Repair the site, connect a customer to n1 and the desk to n2, and check both forwarders."""
    await site.repair()
    customer = await Timed(next(_users)).start(site.cluster.url_of["n1"])
    desk = await Timed(DESK).start(site.cluster.url_of["n2"])
    try:
        await _both_ways_carry(site, customer)
        await desk.shows(f"{customer.user} first")
        yield customer, desk
    finally:
        await customer.close()
        await desk.close()


async def _both_ways_carry(site: Site, customer: Timed) -> None:
    """Send messages until n2 is reached through each forwarder.

    This also gets past an origin's first frames, which trigger a recheck that would recover the
    message under test too early.
    """
    links = site.links(["n2"], ends=[INWARD])
    before = [link.carried[CHAT] for link in links]
    for number in itertools.count():
        await customer.write(f"{customer.user} first" + f" {number}" * (number > 0))
        for _ in range(20):
            await asyncio.sleep(0.01)
            if all(link.carried[CHAT] > old for link, old in zip(links, before, strict=True)):
                return


async def _lose(site: Site, customer: Timed, text: str) -> float:
    """Send a message, drop both copies to n2, and return the time of its acknowledgement."""
    links = site.links(["n2"], ends=[INWARD])
    before = [link.lost for link in links]
    for link in links:
        link.lose(CHAT, text.encode())
    acked_at = await customer.write(text)
    await until(
        "both copies lost",
        lambda: all(link.lost > count for link, count in zip(links, before, strict=True)),
        lambda: [link.lost for link in links],
    )
    return acked_at


async def lost_in_the_middle(site: Site) -> float:
    """Drop a message that another one follows; timed from the second one's acknowledgement."""
    async with pair(site) as (customer, desk):
        await _lose(site, customer, f"{customer.user} lost")
        followed_at = await customer.write(f"{customer.user} next")
        await desk.shows(f"{customer.user} next")
        assert desk.shown_of(customer.user)[-2:] == ["lost", "next"]
        return await desk.shows(f"{customer.user} lost") - followed_at


async def lost_at_the_end(site: Site, quiet_s: float = 0) -> float:
    """Drop the last message, so that only the next heartbeat reveals the gap."""
    async with pair(site) as (customer, desk):
        await asyncio.sleep(quiet_s)  # a recheck that is still pending would find the message first
        acked_at = await _lose(site, customer, f"{customer.user} last")
        return await desk.shows(f"{customer.user} last") - acked_at


async def never_published(site: Site) -> float:
    """The node dies between commit and publishing: only the database knows of the message."""
    async with pair(site) as (customer, desk):
        for link in site.links(["n1"], ends=[OUTWARD]):
            link.cut()
        acked_at = await customer.write(f"{customer.user} unheard")
        site.cluster.kill("n1")
        return await desk.shows(f"{customer.user} unheard") - acked_at


async def without_forwarders(site: Site) -> float:
    """The slowest of five messages, sent at different times between two rechecks."""
    async with pair(site) as (customer, desk):
        site.cluster.kill(*site.cluster.forwarders)
        delays = []
        for number in range(5):
            text = f"{customer.user} without {number}"
            acked_at = await customer.write(text)
            delays.append(await desk.shows(text) - acked_at)
            await asyncio.sleep(0.1)
        return max(delays)


async def one_forwarder_dies(site: Site, victim: str) -> int:
    """Kill a forwarder under load, check the order, and return the number of recovered messages."""
    async with pair(site) as (customer, desk):
        before = await _recovered(site)
        for number in range(IN_FLIGHT):
            await customer.say(f"{customer.user} {number}", client_id=f"{number}")
            if number == IN_FLIGHT // 2:
                site.cluster.kill(victim)
            await asyncio.sleep(0.002)
        await desk.shows(f"{customer.user} {IN_FLIGHT - 1}")
        assert desk.shown_of(customer.user)[-IN_FLIGHT:] == list(map(str, range(IN_FLIGHT)))
        return await _recovered(site) - before


async def _recovered(site: Site) -> int:
    """How many messages n2 has read from the database since it started."""
    metrics = (await fetch(f"{site.cluster.url_of['n2']}/metrics")).body.decode()
    match = re.search(r"^zmqchat_recovered_messages(?:_total)? ([0-9.]+)$", metrics, re.MULTILINE)
    assert match is not None, metrics
    return int(float(match[1]))


# Each failure, its measurement, and its limit in seconds.
PROMISES: tuple[tuple[str, Measure, float], ...] = (
    ("a frame that another follows, timed from the second", lost_in_the_middle, 0.15),
    ("the frame of the last message", partial(lost_at_the_end, quiet_s=2 * QUICK_RECHECK_S), 1.0),
    ("a node, between commit and publishing", never_published, 7.5),
    ("every forwarder: the slowest of five", without_forwarders, 1.0),
)


@click.command()
@click.option("--runs", default=3, show_default=True, type=click.IntRange(1))
def main(runs: int) -> None:
    """Drop messages in a local cluster, and measure the time to recover them.

    Exits with 1 if a limit is exceeded.
    """
    table = Table(title="Seconds from the acknowledgement until the other node's client has it")
    for name in ("failure", "there after", "promised"):
        table.add_column(name)
    broken = False
    with tempfile.TemporaryDirectory(prefix="promises-") as folder:
        database = SqliteFile(Path(folder), small_disk=False)
        with Site(Path(folder), database, nodes=2, lossy=True) as site:
            for what, measure, most_s in PROMISES:
                took_s = [asyncio.run(measure(site)) for _ in range(runs)]
                table.add_row(what, ", ".join(f"{one:.3f}" for one in took_s), f"{most_s:g}")
                broken |= max(took_s) > most_s
            victims = [site.cluster.forwarders[number % 2] for number in range(runs)]
            recovered = [asyncio.run(one_forwarder_dies(site, victim)) for victim in victims]
            read = ", ".join(map(str, recovered))
            table.add_row("one of two forwarders", f"read from the database: {read}", "none")
    Console().print(table)
    if broken or any(recovered):
        raise SystemExit(1)


if __name__ == "__main__":
    main()
