"""Only nodes before the previous release are outdated."""

import asyncio

from zmqchat.store.database import Store
from zmqchat.store.db import nodes


async def test_nodes_before_the_previous_release_are_listed(tmp_path, monkeypatch):
    store = Store.open(f"sqlite:///{tmp_path}/chat.db", asyncio.get_running_loop())
    try:
        for name, level in (("new", nodes.RELEASE_LEVEL), ("previous", 20), ("older", 19)):
            monkeypatch.setattr(nodes, "RELEASE_LEVEL", level)
            await store.register(name, http="127.0.0.1:1", url="", mesh="")
        assert await store.read(nodes.list_outdated) == ["older"]
    finally:
        await store.close()


def test_this_release_has_a_level_of_its_own():
    """The next release needs it to tell this one from the previous one."""
    assert nodes.RELEASE_LEVEL > nodes.PREVIOUS_LEVEL
