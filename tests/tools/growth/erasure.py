"""Measures how long an erasure delays chat messages, on a copy of a large SQLite database."""

import asyncio
import shutil
import time
from pathlib import Path
from typing import NamedTuple

from tests.support.accounts import PASSWORD, ask, data_of, sign_in
from tests.support.cluster_processes import ClusterProcesses
from tests.tools.growth import chat_delay
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

CUSTOMER = "old1"  # her messages are in the index's oldest segment
CUSTOMER_MESSAGES = 200
MAX_DELAY_S = 0.5


class Result(NamedTuple):
    """The delays of chat messages without and beside the erasure, and its duration."""

    alone_s: list[float]
    beside_s: list[float]
    erasure_s: float


def measure(store: Path, folder: Path) -> Result:
    cluster = ClusterProcesses(folder, nodes=1, auth={"mode": "accounts"})
    shutil.copyfile(store, cluster.database)
    with open_database(f"sqlite:///{cluster.database}", may_create=True) as transactions:
        accounts.add_user(transactions, "root", role=Role.ADMIN, password=PASSWORD)
    with cluster:
        return asyncio.run(_measure(cluster.urls[0]))


async def _measure(url: str) -> Result:
    admin, erasure_s = await sign_in(url, "root"), 0.0

    async def erase() -> None:
        nonlocal erasure_s
        started, path = time.monotonic(), f"{url}/api/customers/{CUSTOMER}/erasure"
        xsrf = {"X-XSRF-Token": admin.xsrf}
        while not data_of(await ask(path, admin, {"confirm": "erase"}, **xsrf))["done"]:
            pass  # each request waits
        erasure_s = time.monotonic() - started

    def rest() -> asyncio.Future[None]:
        return asyncio.ensure_future(asyncio.sleep(chat_delay.MIN_DURATION_S))

    alone_s = await chat_delay.measure_delays_s(url, admin, rest)
    beside_s = await chat_delay.measure_delays_s(url, admin, erase)
    return Result(alone_s, beside_s, erasure_s)
