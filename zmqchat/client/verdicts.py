"""While a pong is late, asks the nodes whether the connection is lost.

Only such a *verdict* ends a connection before its timeout, so a slow network or a busy node keeps
it. The pages follow the same rules, which ``pages/client/verdicts.js`` explains;
``tests/client/failover_cases.json`` is run against both.
"""

import asyncio
import itertools
import math
from typing import NamedTuple

from zmqchat.client.rest import Rest, Route, random_via
from zmqchat.client.session import NodeSession
from zmqchat.errors import Refused, Unreachable

LATE_S = 1.0  # or two round trips
HEALTHY_PONGS = 2  # this many prompt ones in a row end a period
PERIOD_S = 30.0  # has at most one move, and at most this many questions:
MAX_QUESTIONS = 12
PAUSE = 0.2  # between questions, as a share of the time after which a pong is late


class Move(NamedTuple):
    """The WebSocket address of the node that gave a verdict, and how long its answer took."""

    address: str
    round_trip_s: float


class Verdicts:
    """Watches one session after another. The limits on questions and moves span them all."""

    def __init__(self, rest: Rest) -> None:
        self._rest = rest
        self._now = asyncio.get_running_loop().time
        self._period_start = -math.inf
        self._questions_left = 0

    async def watch(self, session: NodeSession) -> Move:
        """Send extra pings, until a node says that the connection is lost."""
        name = (await session.welcome()).session
        round_trip_s = 0.0  # a recent peak, so that a node that is often slow is seldom doubted
        prompt_count = 0
        while True:
            await session.wait_for_extra_ping(may_postpone=not self._is_in_period)
            start = self._now()
            late_s = max(LATE_S, 2 * round_trip_s)
            move: asyncio.Future[Move] = asyncio.get_running_loop().create_future()
            pong = session.expect_event()
            pinging = asyncio.create_task(session.ping())  # blocks if the node has stopped reading
            asking = asyncio.create_task(self._ask(session, name, late_s, move))
            try:
                await asyncio.wait((pong, move), return_when=asyncio.FIRST_COMPLETED)
            finally:
                pinging.cancel()
                asking.cancel()
            if not pong.done():
                self._start_period(questions=0)
                return move.result()
            wait_s = self._now() - start
            round_trip_s = max(wait_s, round_trip_s / 2)
            prompt_count = prompt_count + 1 if wait_s < LATE_S else 0
            if prompt_count >= HEALTHY_PONGS:
                self._period_start = -math.inf

    @property
    def _is_in_period(self) -> bool:
        return self._now() - self._period_start < PERIOD_S

    def _start_period(self, questions: int) -> None:
        self._period_start = self._now()
        self._questions_left = questions

    async def _ask(
        self, session: NodeSession, name: str, late_s: float, move: asyncio.Future[Move]
    ) -> None:
        """Ask the nodes once the pong is late. No question waits for an earlier one."""
        sent = session.sent_count  # includes the ping, whose task has started first
        await asyncio.sleep(late_s)
        if not self._is_in_period:
            self._start_period(MAX_QUESTIONS)
        urls = self._rest.nodes.in_order()  # the session's own is the first, and is asked last
        unanswered: set[int] = set()
        witness: Route | None = None  # a node that is about to suspect the silent one
        is_settled = False

        async def ask_one(turn: int, route: Route) -> None:
            nonlocal witness, is_settled
            start = self._now()
            unanswered.add(turn)
            try:
                verdict = await self._rest.verdict(route, name, sent)
            except (Refused, Unreachable) as error:
                is_settled |= isinstance(error, Refused)
            else:
                is_settled |= verdict.lost is not None
                witness = route if min(unanswered) < turn else None
                if verdict.lost is True and not move.done():
                    move.set_result(Move(verdict.data, self._now() - start))
            unanswered.remove(turn)

        async with asyncio.TaskGroup() as questions:
            for turn in itertools.count(1):
                if is_settled or not self._questions_left:
                    break
                self._questions_left -= 1
                route = witness or Route(urls[turn % len(urls)], random_via())
                questions.create_task(ask_one(turn, route))
                await asyncio.sleep(late_s * PAUSE * (2 if witness else 1))
