"""Faults that freeze a node inside a transaction, until the other nodes accept messages again.

The node is frozen just before a statement reaches the server, so it gets the lock and cannot
release it. Another node then receives one message for every conversation.
"""

import asyncio
import functools
import itertools
import json
from collections.abc import Awaitable, Callable
from signal import SIGCONT, SIGSTOP

from tornado.httpclient import AsyncHTTPClient

from tests.tools.faults.scene import DATABASE, Fault, Scene

RECOVERY_S = 15.0  # other nodes must accept messages again within this time
MAX_FREEZE_S = 20.0
TRIGGER_S = 20.0  # timeout for the node to send the statement
MAX_SKIPPED = 100  # statements before a random freeze

Provocation = Callable[[Scene, str], Awaitable[object]]  # starts a transaction on a node


async def _send_message(scene: Scene, url: str) -> None:
    await scene.rng.choice(scene.customers).burst(1, url)


def _post(path: str, body: object) -> Provocation:
    async def post(_: Scene, url: str) -> None:
        await AsyncHTTPClient().fetch(
            url + path,
            method="POST",
            body=json.dumps(body),
            headers={"Content-Type": "application/json"},
            request_timeout=TRIGGER_S + MAX_FREEZE_S,
            raise_error=False,  # a request may fail if its transaction has expired
        )

    return post


# Each kind of transaction, with a part of its locking statement.
KINDS: dict[str, tuple[bytes, Provocation]] = {
    "batch": (b"INTO message ", _send_message),
    "write": (b"UPDATE `conversation`", _post("/api/conversations/u01/case", {"act": "urgent"})),
    "serialized": (b"'serialized_lock' FOR UPDATE", _post("/api/labels", {"name": "frozen"})),
    "exclusive": (b"'erase_key' FOR UPDATE", _post("/api/conversations/x/case", {"act": "block"})),
}


async def freeze_in(kind: str, scene: Scene) -> str:
    statement, provoke = KINDS[kind]
    return await _freeze_when(scene, lambda data: statement in data, provoke)


async def freeze_at_random(scene: Scene) -> str:
    """Freeze a node at a random statement, while it runs all kinds of transactions."""
    statements, last = itertools.count(), scene.rng.randrange(MAX_SKIPPED)

    async def provoke_all(scene: Scene, url: str) -> None:
        await asyncio.gather(*(provoke(scene, url) for _, provoke in KINDS.values()))

    return await _freeze_when(scene, lambda _: next(statements) == last, provoke_all)


async def _freeze_when(scene: Scene, is_due: Callable[[bytes], bool], provoke: Provocation) -> str:
    site, loop = scene.site, asyncio.get_running_loop()
    with (
        scene.claim(DATABASE),
        scene.some_node() as name,
        site.claim(scene.rng, site.cluster.nodes) as other,
    ):
        is_frozen = asyncio.Event()

        def on_statement(data: bytes) -> None:  # in the links' thread
            if is_due(data):
                link.tap(None)
                site.cluster.send(name, SIGSTOP)
                loop.call_soon_threadsafe(is_frozen.set)

        link = site.database_links[name]
        link.tap(on_statement)
        provoking = asyncio.ensure_future(provoke(scene, site.cluster.url_of[name]))
        try:
            await asyncio.wait_for(is_frozen.wait(), TRIGGER_S)
            frozen_at, url = loop.time(), site.cluster.url_of[other]
            await asyncio.gather(*(one.burst(1, url, MAX_FREEZE_S) for one in scene.customers))
            scene.history.held_up_s.append(loop.time() - frozen_at)
        finally:
            link.tap(None)
            site.cluster.send(name, SIGCONT)
            await provoking
        return name


LOCK_FAULTS: dict[str, Fault] = {
    **{f"freeze-in-{kind}": functools.partial(freeze_in, kind) for kind in KINDS},
    "freeze-at-random": freeze_at_random,
}
