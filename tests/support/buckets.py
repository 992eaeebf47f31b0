"""A bucket for ``files.store``, in Garage on the loopback address."""

import asyncio
import contextlib
import functools
import os
import secrets
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.backups.targets import GARAGE, s3_server
from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, Files
from zmqchat.features.file_store.mover import Mover
from zmqchat.store.database import Store
from zmqchat.store.objects.bucket import Bucket, open_bucket
from zmqchat.store.objects.pointers import Direction, set_direction


class Garage:
    """An empty prefix in a running server."""

    def __init__(self, pid: int, target: str, variables: dict[str, str]) -> None:
        self._pid = pid
        self._target = target
        self.variables = variables
        self.files = {"store": f"{target}-{secrets.token_hex(4)}", "move_after_days": 0}
        self.config = Config(nodes=[], files=Files(**self.files))

    @functools.cached_property
    def bucket(self) -> Bucket:
        return open_bucket(self.config, self.variables)

    def another(self) -> Garage:
        return Garage(self._pid, self._target, self.variables)

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        os.kill(self._pid, signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, self._pid, os.WSTOPPED)
            yield
        finally:
            os.kill(self._pid, signal.SIGCONT)

    async def move(self, database_url: str, direction: Direction = Direction.BUCKET) -> None:
        """Move all sent files, as a node would. Running nodes must have this bucket."""
        store = Store.open(database_url, asyncio.get_running_loop())
        try:
            await store.write(set_direction, direction)
            await Mover(store, self.bucket, 0).run()
        finally:
            await store.close()


@contextlib.contextmanager
def running_garage(folder: Path) -> Iterator[Garage]:
    with s3_server(folder) as (server, target, credentials):
        variables = dict(zip(STORE_VARIABLES, credentials.values(), strict=True))
        yield Garage(server.pid, target, variables)


@pytest.fixture(scope="session")
def garage_server(tmp_path_factory) -> Iterator[Garage]:
    if not GARAGE:
        pytest.skip("needs Garage")
    with running_garage(tmp_path_factory.mktemp("bucket") / "garage") as server:
        yield server


@pytest.fixture
def garage(garage_server, monkeypatch) -> Garage:
    for name, value in garage_server.variables.items():
        monkeypatch.setenv(name, value)
    return garage_server.another()
