"""A node with its clients, to be run under cachegrind; see `instructions`.

The clients share the node's event loop and send in the same iteration, so that every batch has the
same size. Periodic tasks don't run by the clock, but are counted separately.
"""

import asyncio
import gc
import json
import os
import sys
import time
from collections.abc import Iterator

import msgspec

from tests.support.client import DESK
from tests.support.cluster_processes import DEFAULTS
from tests.tools.bench.clients import TEXT, Client
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.texts import texts
from zmqchat import node, node_process
from zmqchat.config import Config
from zmqchat.features.search.service import Search
from zmqchat.web.rest.services import Services

CUSTOMERS = 100
BATCH = 20
WARM_UP = 400  # messages


class _Session(Client):
    def __init__(self, frames: asyncio.Semaphore) -> None:
        super().__init__()
        self._frames = frames

    def on_message(self, _payload: bytes) -> None:
        self._frames.release()

    def on_ack(self) -> None:
        self._frames.release()


class _Load:
    """Customers who write to one desk session."""

    def __init__(self, users: list[str], messages: int) -> None:
        self._frames = asyncio.Semaphore(0)
        self._sessions = {user: _Session(self._frames) for user in (DESK, *users)}
        self._events = iter(list(self._prepare(users, messages)))

    def _prepare(self, users: list[str], messages: int) -> Iterator[tuple[_Session, bytes]]:
        now_ms = time.time_ns() // 1_000_000
        for number, text in enumerate(texts(messages, seed=1)):
            user, client_id = users[number % len(users)], f"{now_ms:012x}{number:020d}"
            event = {"msg": text, "sender": user, "receiver": DESK, "clientId": client_id}
            yield self._sessions[user], json.dumps(event).encode()

    async def connect(self, url: str) -> None:
        for user, session in self._sessions.items():
            await session.connect(Entrance(url), user)

    async def send(self, messages: int) -> None:
        for _ in range(messages // BATCH):
            for _ in range(BATCH):
                session, event = next(self._events)
                session.transport.send(TEXT, event)
            for _ in range(3 * BATCH):  # the echo, the ACK and the desk's copy
                await self._frames.acquire()


async def _index(services: Services) -> None:
    indexer = services.component(Search).indexer
    while await services.store._threads.run(indexer.step):
        indexer._sweep_cursor = None  # the check of old conversations is part of starting


def _snapshot(name: str) -> None:
    """Have cachegrind write its count so far, which a forked process inherits."""
    if (pid := os.fork()) == 0:
        os._exit(0)
    os.waitpid(pid, 0)
    print(name, pid, flush=True)


async def _main(path: str, conversations: int, messages: int) -> None:
    own = {"database": f"sqlite:///{path}", "nodes": [{"name": "n1", "http": "127.0.0.1:0"}]}
    config = msgspec.convert(DEFAULTS | own, Config)
    apart = conversations // CUSTOMERS
    users = [f"old{1 + n * apart}" if apart else f"new{n:06}" for n in range(CUSTOMERS)]
    load = _Load(users, WARM_UP + messages)
    async with node.running(config, config.nodes[0], has_timers=False) as running:
        await running.join()
        tasks = [task for task in running.jobs.tasks if task.name != "index messages"]
        for task in running.jobs.tasks:  # an event must not wake one during the count
            await running.jobs.remove(task)
        store = running.services.store
        await load.connect(running.record.url)
        await load.send(WARM_UP)
        await _index(running.services)
        for task in tasks:
            await task.run_once()
        gc.freeze()
        batches = store.counts.batches
        _snapshot("start")
        await load.send(messages)
        _snapshot("delivery")
        assert store.counts.batches - batches == messages // BATCH, "the batch sizes varied"
        await _index(running.services)
        _snapshot("indexing")
        for task in tasks:
            await task.run_once()
        _snapshot("periodic")
        os._exit(0)  # stopping takes long, and is not counted


if __name__ == "__main__":
    gc.set_threshold(*node_process.GC_THRESHOLDS)
    with asyncio.Runner(loop_factory=node_process.new_event_loop) as runner:
        runner.run(_main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3])))
