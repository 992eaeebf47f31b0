"""Test messages from a customer to an agent, counted where they arrive.

The agent's script sends none: the desk would ask to confirm an answer that is being typed.
"""

import asyncio
import contextlib
import time
from collections.abc import Callable, Coroutine, Mapping, Sequence
from typing import NamedTuple

from zmqchat.client import Client, Message
from zmqchat.errors import ZmqchatError

_MESSAGES = 10
_SENT_BEFORE_FAULT = 3
_INTERVAL_S = 0.2
_TIMEOUT_S = 60  # a message that takes longer counts as missing


class Arrival(NamedTuple):
    """A received message, with its monotonic time."""

    text: str
    time: float


class Tally(NamedTuple):
    """The result. ``slowest_s`` is the longest time from sending to arrival."""

    sent: int
    arrived: int
    duplicates: int
    in_order: bool
    slowest_s: float


def tally(sent: Mapping[str, float], received: Sequence[Arrival]) -> Tally:
    """``sent`` has each text's send time, in order. Other received texts are ignored."""
    arrivals = [arrival for arrival in received if arrival.text in sent]
    first_times: dict[str, float] = {}
    for arrival in arrivals:
        first_times.setdefault(*arrival)
    return Tally(
        sent=len(sent),
        arrived=len(first_times),
        duplicates=len(arrivals) - len(first_times),
        in_order=list(first_times) == [text for text in sent if text in first_times],
        slowest_s=max((at - sent[text] for text, at in first_times.items()), default=0),
    )


class Traffic:
    """One run of test messages between two connected clients."""

    def __init__(self, customer: Client, agent: Client) -> None:
        self._customer = customer
        self._agent = agent
        self._sent: dict[str, float] = {}
        self._received: list[Arrival] = []
        self._acknowledged_seq = 0
        self._received_seq = 0
        self._progress = asyncio.Event()

    async def run(self, fail: Callable[[], Coroutine[None, None, None]]) -> Tally:
        """Send at a steady rate, and call ``fail`` while a message is under way."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(_TIMEOUT_S), asyncio.TaskGroup() as tasks:
                receiver = tasks.create_task(self._receive())
                sends = []
                for number in range(1, _MESSAGES + 1):
                    text = f"Test message {number} of {_MESSAGES}"
                    sends.append(tasks.create_task(self._send(text)))
                    if number == _SENT_BEFORE_FAULT:
                        tasks.create_task(fail())
                    await asyncio.sleep(_INTERVAL_S)
                await asyncio.wait(sends)
                await self._wait_for_arrivals()
                receiver.cancel()
        return tally(self._sent, self._received)

    async def _send(self, text: str) -> None:
        self._sent[text] = time.monotonic()
        with contextlib.suppress(ZmqchatError):  # it counts as missing, unless it arrives anyway
            self._acknowledged_seq = (await self._customer.send(text)).seq

    async def _receive(self) -> None:
        conversation = self._customer.welcome.user
        with contextlib.suppress(ZmqchatError):  # signed out at the desk, for example
            async for event in self._agent:
                if isinstance(event, Message) and event.conversation == conversation:
                    self._received.append(Arrival(event.msg, time.monotonic()))
                    self._received_seq = event.seq
                    self._progress.set()

    async def _wait_for_arrivals(self) -> None:
        """Wait by ``seq``, so that a message that was stored twice is also received twice."""
        while self._received_seq < self._acknowledged_seq:
            self._progress.clear()
            await self._progress.wait()
