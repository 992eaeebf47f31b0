"""One run: people write and read while faults happen, then everything is repaired and checked.

A fault begins ``every_s``, so several may be active at once. The seed decides which faults come,
what they break and for how long; it does not decide the timing of the cluster.
"""

import asyncio
import logging
import random
from collections.abc import Awaitable, Callable, Sequence
from typing import NamedTuple

from tests.tools.faults.checker import Verdict, check
from tests.tools.faults.clocks import STEP_CLOCK, Clocks
from tests.tools.faults.faults import FAULTS
from tests.tools.faults.forgetful_node import count_forgotten
from tests.tools.faults.held_locks import RECOVERY_S
from tests.tools.faults.history import History
from tests.tools.faults.people import PACES_S, Customer, Desk, Person
from tests.tools.faults.scene import Scene
from tests.tools.faults.silent_host import PRESENCE_WITHIN_S, SILENT_HOST
from tests.tools.faults.site import Site, Taken
from zmqchat.chat.messages.recovery import RECHECK_S
from zmqchat.store.db.records import LOOK_BACK_MS

READY_S = 30.0  # timeout for all clients to connect
QUIET_S = 60.0  # timeout for all clients to catch up after the last repair
POLL_S = 0.2
TRIES = 5  # attempts to find a fault with an unclaimed target


class Plan(NamedTuple):
    """The settings of a run; ``faults`` are names of `FAULTS`."""

    seed: int
    seconds: float
    every_s: float = 5.0
    customers: int = 60
    burst: int = 200
    faults: Sequence[str] = tuple(FAULTS)
    forget_after_s: float | None = None  # the nodes' `FORGET_AFTER_S`, if it is shortened

    @property
    def paces_s(self) -> Sequence[tuple[float, float]]:
        """Some customers pause until about the poll that forgets them."""
        if self.forget_after_s is None:
            return PACES_S
        earliest_s = max(self.forget_after_s, LOOK_BACK_MS / 1000)
        return (*PACES_S, (earliest_s, earliest_s + 4 * RECHECK_S))


class Broken(NamedTuple):
    """A fault that happened; times in seconds of the event loop's clock."""

    fault: str
    victim: str
    began: float
    ended: float


class Outcome(NamedTuple):
    """The results of a run."""

    plan: Plan
    history: History
    verdict: Verdict
    broken: list[Broken]
    caught_up_s: float | None  # after the last fault was repaired; None: not within `QUIET_S`
    began: float

    @property
    def is_presence_late(self) -> bool:
        return (self.history.presence_after_s or 0) > PRESENCE_WITHIN_S

    @property
    def good(self) -> bool:
        """Whether every promise was kept."""
        is_held_up = max(self.history.held_up_s, default=0) > RECOVERY_S
        is_late = self.caught_up_s is None or is_held_up or self.is_presence_late
        return self.verdict.clean and not is_late and self.history.forgotten != 0


class Warnings(logging.Handler):
    """Collects client warnings, such as duplicate messages. There must be none."""

    def __init__(self, history: History) -> None:
        super().__init__(logging.WARNING)
        self._history = history

    def emit(self, record: logging.LogRecord) -> None:
        self._history.refused.append((record.name, record.getMessage()))


class Run:
    """A run on a site that has started."""

    def __init__(self, site: Site, plan: Plan, clocks: Clocks | None = None) -> None:
        self.history = History()
        self._site = site
        self._plan = plan
        self._clocks = clocks
        self._broken: list[Broken] = []
        chance = random.Random(f"people {plan.seed}")

        def rng() -> random.Random:
            return random.Random(chance.random())

        self._desk = Desk(self.history, site.urls, rng())
        self._customers = [
            Customer(f"u{number:02}", self.history, site.urls, rng(), plan.paces_s)
            for number in range(1, plan.customers + 1)
        ]
        self._people: list[Person] = [self._desk, *self._customers]

    async def outcome(self) -> Outcome:
        warnings, logger = Warnings(self.history), logging.getLogger("zmqchat.client")
        logger.addHandler(warnings)
        try:
            return await self._judged()
        finally:
            logger.removeHandler(warnings)

    async def _judged(self) -> Outcome:
        now = asyncio.get_running_loop().time
        began = now()
        async with asyncio.TaskGroup() as group:
            staying = [group.create_task(one.stay_connected()) for one in self._people]
            await _until(self._all_connected, READY_S)
            writing = [group.create_task(one.write()) for one in self._customers]
            async with asyncio.TaskGroup() as faults:
                await self._inject_faults(faults)
                if self._plan.forget_after_s:  # counted now, while the customers still return
                    self.history.forgotten = count_forgotten(self._site.cluster)
                # The last messages are sent while a fault is still active.
                for task in writing:
                    task.cancel()
                self._desk.answering = False
            repaired = now()
            caught_up = await _until(self._all_shown, QUIET_S)
            caught_up_s = now() - repaired if caught_up else None
            for task in staying:
                task.cancel()
        rows = await asyncio.to_thread(self._site.database.rows)
        verdict = check(self.history, rows)
        return Outcome(self._plan, self.history, verdict, self._broken, caught_up_s, began)

    async def _inject_faults(self, faults: asyncio.TaskGroup) -> None:
        """Start faults until the time is up. A silent host comes before that time, and alone."""
        scene = Scene(
            self._site,
            self.history,
            self._customers,
            self._plan.burst,
            random.Random(f"faults {self._plan.seed}"),
        )
        if SILENT_HOST in self._plan.faults:
            await self._inject_fault(scene, [SILENT_HOST])
        names = [name for name in self._plan.faults if name != SILENT_HOST]
        loop = asyncio.get_running_loop()
        over = loop.time() + self._plan.seconds
        if self._clocks is not None:
            faults.create_task(self._step_clocks(self._clocks, over))
        while names and loop.time() < over:
            faults.create_task(self._inject_fault(scene, names))
            await asyncio.sleep(min(self._plan.every_s, max(0.0, over - loop.time())))

    async def _step_clocks(self, clocks: Clocks, over: float) -> None:
        """Step one clock after another. Their own generator leaves a seed's faults as they are."""
        now, rng = asyncio.get_running_loop().time, random.Random(f"clocks {self._plan.seed}")
        while (began := now()) < over:
            victim = await clocks.step(rng)
            self._broken.append(Broken(STEP_CLOCK, victim, began, now()))
            await asyncio.sleep(min(rng.uniform(0.0, self._plan.every_s), over - now()))

    async def _inject_fault(self, scene: Scene, names: Sequence[str]) -> None:
        """Inject one fault; choose another if its targets are claimed."""
        now = asyncio.get_running_loop().time
        for _ in range(TRIES):
            name = scene.rng.choice(names)
            began = now()
            try:
                victim = await FAULTS[name](scene)
            except Taken:
                continue
            self._broken.append(Broken(name, victim, began, now()))
            return

    async def _all_connected(self) -> bool:
        return all(one.node for one in self._people)

    async def _all_shown(self) -> bool:
        """Whether all messages are acknowledged and all clients have caught up."""
        if not await self._all_connected() or any(one.unsent for one in self._people):
            return False
        heads = await asyncio.to_thread(self._site.database.heads)
        return all(
            one.observer.view(name).last >= head
            for one in self._people
            for name, head in heads.items()
            if one.observer.follows(name)
        )


async def _until(done: Callable[[], Awaitable[bool]], within_s: float) -> bool:
    """Wait for a condition; return False on timeout."""
    give_up_at = asyncio.get_running_loop().time() + within_s
    while not (is_done := await done()):
        if asyncio.get_running_loop().time() > give_up_at:
            break
        await asyncio.sleep(POLL_S)
    return is_done
