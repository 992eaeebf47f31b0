"""A node on a simulated machine, whose jobs run by simulated timers."""

import asyncio
import contextvars
import time

from tests.model.clocks.machines import Machine, current_machine
from tests.support.jobs import running
from tests.support.processes import PATIENCE_S
from zmqchat.client import Client, Name
from zmqchat.config import Config, Node
from zmqchat.running_node import RunningNode
from zmqchat.tasks import PeriodicTask

TIMED_STEPS = 5  # per tick; the timed worker repeats at once while it has work


class SimulatedNode:
    """A node that can be restarted, and keeps its URL."""

    def __init__(self, config: Config, entry: Node) -> None:
        self.name, self.url = entry.name, f"http://{entry.http}"
        self.machine = Machine()
        self.running: RunningNode
        self._config, self._entry = config, entry
        self._life: asyncio.Task[None] | None = None
        self._stopping = asyncio.Event()
        self._ran_at: dict[PeriodicTask, float] = {}

    async def start(self) -> None:
        self._stopping, ready = asyncio.Event(), asyncio.get_running_loop().create_future()
        self._life = self._on_machine(self._live(ready))
        await asyncio.wait([self._life, ready], return_when=asyncio.FIRST_COMPLETED)
        if self._life.done():
            self._life.result()

    async def stop(self) -> None:
        self._stopping.set()
        if (life := self._life) is not None:
            self._life = None
            await life

    async def tick(self) -> None:
        """Run the tasks that were woken, or whose interval has passed."""
        await self._on_machine(self._run_due_tasks())
        node = self.running
        ends = (node.failed, node.replaced, node.services.store.outdated, self._stopping)
        assert not any(end.is_set() for end in ends), f"{self.name} would restart"

    async def call(self, work):
        return await self._on_machine(work)

    def client(self, user: str):
        return Client.connect(self.url, Name(user), timeout=PATIENCE_S)

    def _on_machine(self, work) -> asyncio.Task[None]:
        context = contextvars.copy_context()
        context.run(current_machine.set, self.machine)
        return asyncio.create_task(work, context=context)

    async def _live(self, ready: asyncio.Future[None]) -> None:
        async with running(self._config, self._entry, None, self._stopping) as self.running:
            await self.running.join()
            self._ran_at = dict.fromkeys(self.running.jobs.tasks, time.monotonic())
            ready.set_result(None)
            await self._stopping.wait()

    async def _run_due_tasks(self) -> None:
        for task in list(self.running.jobs.tasks):
            now = time.monotonic()
            if task._wake.is_set() or now >= self._ran_at.setdefault(task, now) + task.interval_s():
                self._ran_at[task] = now
                await task.run_once()
                for _ in range(TIMED_STEPS):
                    if task.name == "run timed jobs" and task.interval_s() < 1:
                        await task.run_once()
