"""A node is outdated only for the features that its release lacks."""

from __future__ import annotations

import asyncio

from zmqchat.store.database import Store
from zmqchat.store.db import nodes


async def test_nodes_below_a_level_are_listed(tmp_path, monkeypatch):
    store = Store.open(f"sqlite:///{tmp_path}/chat.db", asyncio.get_running_loop())
    try:
        for name, level in (("new", nodes.FEATURE_LEVEL), ("of-0.3", 3), ("older", 2)):
            monkeypatch.setattr(nodes, "FEATURE_LEVEL", level)
            await store.register(name, http="127.0.0.1:1", url="", mesh="")
        assert await store.read(nodes.list_outdated, 3) == ["older"]
        assert await store.read(nodes.list_outdated, 4) == ["of-0.3", "older"]
    finally:
        await store.close()


def test_this_release_has_a_level_of_its_own():
    """The next release needs it to tell this one from the previous one."""
    assert nodes.FEATURE_LEVEL > nodes.PREVIOUS_LEVEL
