"""How long a customer's messages take to reach an agent, with and without yearly reports."""

import asyncio
import datetime
import time
from collections.abc import Awaitable, Callable
from urllib.parse import urlsplit

from tests.support.accounts import Person, address_for, ask, connected_at, data_of, visitor
from tests.support.client import V1, Event, V1Client, until
from tests.tools.bench.relay import percentiles
from zmqchat.protocol.client_events import Key

MESSAGES_PER_S = 50
MIN_DURATION_S = 3.0


class _Receiver(V1Client):
    def __init__(self, user: str) -> None:
        super().__init__(user)
        self.sent_at: dict[str, float] = {}  # of the messages under way, by text
        self.delays_s: list[float] = []

    def on_event(self, event: Event) -> None:
        super().on_event(event)
        if event["key"] == Key.MESSAGE and event["data"]["msg"] in self.sent_at:
            self.delays_s.append(time.monotonic() - self.sent_at.pop(event["data"]["msg"]))


async def measure_p99_ms(url: str, agent: Person, admin: Person, reports: int) -> float:
    """Send at a fixed rate until the last report has finished."""

    def load() -> Awaitable[object]:
        reporting = (_request_reports(url, admin) for _ in range(reports))
        return asyncio.gather(asyncio.sleep(MIN_DURATION_S), *reporting)

    return percentiles(await measure_delays_s(url, agent, load))["p99_ms"]


async def measure_delays_s(
    url: str, agent: Person, start_load: Callable[[], Awaitable[object]]
) -> list[float]:
    """Send at a fixed rate until the load has finished."""
    receiver = _Receiver(agent.user)
    await receiver.open(await _direct_address(url, agent), V1)
    await receiver.wait_for(Key.WELCOME)
    person = await visitor(url)
    customer = await connected_at(await _direct_address(url, person), person)
    await customer.say("Hello")  # creating the conversation is not measured
    await receiver.wait_for(Key.MESSAGE)
    load = asyncio.ensure_future(start_load())
    count = 0
    while not load.done():
        count += 1
        text = f"message {count}"
        receiver.sent_at[text] = time.monotonic()
        await customer.say(text)
        await asyncio.sleep(1 / MESSAGES_PER_S)
    await load
    await until("all messages", lambda: not receiver.sent_at, lambda: len(receiver.sent_at))
    await customer.close()
    await receiver.close()
    return receiver.delays_s


async def _direct_address(url: str, person: Person) -> str:
    """The node's public address leads through the slow line."""
    address = urlsplit(await address_for(url, person))
    return address._replace(netloc=urlsplit(url).netloc).geturl()


async def _request_reports(url: str, admin: Person) -> None:
    first_day = datetime.datetime.now(datetime.UTC).date() - datetime.timedelta(364)
    end = time.monotonic() + MIN_DURATION_S
    while time.monotonic() < end:
        data_of(await ask(f"{url}/api/numbers/overview?from={first_day}&step=7", admin))
