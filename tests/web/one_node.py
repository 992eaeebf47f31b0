"""One node inside the test's own event loop: real sockets, a real SQLite file."""

import contextlib
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import msgspec

from tests.support.cluster_processes import NO_LIMITS
from tests.support.jobs import running
from tests.support.template_database import copy_template
from zmqchat.config import Auth, Config, Limits, Node
from zmqchat.running_node import RunningNode
from zmqchat.web.server.tls import load_certificate

GENEROUS = msgspec.convert(NO_LIMITS, Limits)


def config_of(folder: Path, **settings: Any) -> Config:
    """A cluster of one node on free ports, with additional nodes.yaml settings."""
    config = Config(
        nodes=[Node(name="n1", http="127.0.0.1:0")],
        database=f"sqlite:///{folder}/chat.db",
        auth=Auth(mode="open"),
        allowed_origins=["https://shop.example"],
    )
    return msgspec.structs.replace(config, **settings)


@contextlib.asynccontextmanager
async def one_node(folder: Path, **settings: Any) -> AsyncIterator[RunningNode]:
    """Run a node while the block runs."""
    config = config_of(folder, **settings)
    if "database" not in settings:
        copy_template(folder / "chat.db")
    async with running(config, config.nodes[0], load_certificate(config.tls)) as node:
        await node.join()
        yield node
