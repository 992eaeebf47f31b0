"""The loads that come from desks and their customers. Every build gets the same work."""

import asyncio
import itertools
import random
from collections.abc import Awaitable, Callable, Collection

from tests.support.mail_servers import Account
from tests.tools.bench.cluster.installation import Installation
from tests.tools.bench.cluster.people import ChatCustomer
from tests.tools.bench.cluster.turns import Load
from tests.tools.bench.servers import BenchError

KINDS = ("mail", "new", "returning", "new")  # conversations arrive in this order
_OFFLINE_S = 6  # until the desks have learnt that a customer has left
_LATE_S = 0.5  # for delayed read marks, and the jobs that a change wakes
_DONE = "SELECT count(*) FROM conversation WHERE is_done AND customer IN ({})"


def _check_closed(installation: Installation, conversations: Collection[str]) -> None:
    closed = installation.query(_DONE.format(", ".join(map(repr, conversations))))
    if count := len(conversations) - closed:
        raise BenchError(f"{count} conversations were not closed")


class PacedLoad(Load):
    """Starts ``count`` units at ``rate`` per second, without waiting for earlier ones."""

    def __init__(self, installation: Installation, count: int, rate: float) -> None:
        super().__init__(installation)
        self._count = count
        self._rate = rate
        self._random = random.Random(installation.build.name)  # or their starts would collide

    async def _pace(self, work: Callable[[int], Awaitable[None]]) -> int:
        async def start(number: int) -> None:
            await asyncio.sleep((number + self._random.random()) / self._rate)
            await work(number)

        await asyncio.gather(*map(start, range(self._count)))
        return self._count


class Conversations(PacedLoad):
    """Customers arrive, get their answers from the agent who has been free longest, and leave."""

    async def warm_up(self) -> None:
        shape, earlier = self.installation.shape, self.installation.earlier
        teams = range(shape.teams)
        self._teams = itertools.cycle(teams)
        self._earlier = [itertools.cycle(earlier[team :: shape.teams]) for team in teams]
        self._free = [asyncio.Queue[int]() for _ in teams]
        for agent in range(shape.agents):
            self._free[agent % shape.teams].put_nowait(agent)
        self._senders: list[Account] = []
        self._served: set[str] = set()
        await asyncio.gather(*map(self._serve, range(len(KINDS))))

    async def run(self) -> int:
        return await self._pace(self._serve)

    async def finish(self) -> None:
        await asyncio.sleep(_OFFLINE_S)
        while self._senders:
            await asyncio.to_thread(self._senders.pop().await_mails)
        await asyncio.sleep(_LATE_S)
        await super().finish()
        _check_closed(self.installation, self._served)

    async def _serve(self, number: int) -> None:
        kind = KINDS[number % len(KINDS)]
        team = 0 if kind == "mail" else next(self._teams)
        agent = await self._free[team].get()
        desk = self.installation.desks[agent]
        if kind == "mail":
            self._served.add(await self.people.mail(desk, self._add_sender()))
        else:
            returning = next(self._earlier[team]) if kind == "returning" else None
            self._served.add(await self.people.chat(desk, agent, returning))
        self._free[team].put_nowait(agent)

    def _add_sender(self) -> Account:
        assert self.installation.mail is not None
        self._senders.append(self.installation.mail.account())
        return self._senders[-1]


class MailQueue(Load):
    """One agent answers waiting mails with *Send and done*, which opens the next.

    A mail's cost includes its answer's draft and delivery, but not its own arrival.
    """

    def __init__(self, installation: Installation, count: int, runs: int) -> None:
        super().__init__(installation)
        self._count = count
        self._total = count * runs + 2  # one warms up, and the last is only opened
        self._desk = installation.desks[0]
        self._waiting: dict[str, tuple[str, Account]] = {}  # by the mail's reference
        self._answered: dict[str, Account] = {}  # by conversation

    async def warm_up(self) -> None:
        await asyncio.gather(*(self._add_mail() for _ in range(self._total)))
        self._open = min(self._waiting)
        await self._desk("open", self._waiting[self._open][0])
        await self._desk("see", "log", self._open)
        await self._desk("settle")
        await self._answer()

    async def run(self) -> int:
        for _ in range(self._count):
            await self._answer()
        return self._count

    async def finish(self) -> None:
        for sender in self._answered.values():
            await asyncio.to_thread(sender.await_mails)
        await asyncio.sleep(_LATE_S)
        await super().finish()
        _check_closed(self.installation, self._answered)

    async def _add_mail(self) -> None:
        assert self.installation.mail is not None
        sender = self.installation.mail.account()
        conversation, reference = await self.people.begin_mail(self._desk, sender)
        self._waiting[reference] = conversation, sender

    async def _answer(self) -> None:
        conversation, sender = self._waiting.pop(self._open)
        self._open = await self.people.answer_and_advance(self._desk, list(self._waiting))
        self._answered[conversation] = sender


class OpenChats(PacedLoad):
    """Each agent has a chat open, and they take a step in turn."""

    def __init__(self, installation: Installation, count: int, rate: float) -> None:
        super().__init__(installation, count, rate)
        self._customers: list[ChatCustomer] = []
        self._busy = [asyncio.Lock() for _ in installation.desks]

    async def warm_up(self) -> None:
        desks = self.installation.desks
        agents = range(len(desks))
        self._customers = await asyncio.gather(
            *map(self.people.begin_chat, desks, agents, strict=False)
        )
        await asyncio.gather(*map(self._step_when_free, agents))

    async def run(self) -> int:
        return await self._pace(self._step_when_free)

    async def finish(self) -> None:
        await asyncio.sleep(_LATE_S)
        await super().finish()
        for customer in self._customers:
            customer.check()

    async def close(self) -> None:
        for customer in self._customers:
            await customer.close()

    async def _step_when_free(self, number: int) -> None:
        lap, agent = divmod(number, len(self._busy))
        async with self._busy[agent]:
            await self._step(agent, lap)

    async def _step(self, agent: int, lap: int) -> None:
        raise NotImplementedError


class Notes(OpenChats):
    """The agents write notes."""

    async def _step(self, agent: int, _lap: int) -> None:
        await self.people.note(self.installation.desks[agent])


class Messages(OpenChats):
    """Agents and customers alternately type, send and read."""

    async def _step(self, agent: int, lap: int) -> None:
        write = self.people.ask if (agent + lap) % 2 else self.people.answer
        await write(self.installation.desks[agent], self._customers[agent])
