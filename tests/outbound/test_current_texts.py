"""Webhooks get texts as they are when the connection is open, not as they were queued."""

import asyncio

import msgspec
import pytest

from tests.outbound.hooks import Hook
from tests.outbound.senders import event_senders
from tests.outbound.slow_network import SlowNetwork
from tests.store.stores import draft, store_draft
from tests.support.client import DESK, until
from tests.web.one_node import one_node
from zmqchat.config import Webhook
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.messages import edits
from zmqchat.store.models import MessageTable


@pytest.mark.parametrize("is_erased", [False, True])
async def test_webhook(tmp_path, monkeypatch, is_erased):
    hook, network = Hook(tmp_path), SlowNetwork(monkeypatch)
    webhooks = [msgspec.convert(hook.settings(events=["message"]), Webhook)]
    async with hook.serving(), one_node(tmp_path, webhooks=webhooks) as node:
        store = node.services.store
        await asyncio.gather(*(store_draft(store, draft("zoe", "secret")) for _ in range(2)))
        await until("a connection", lambda: network.connections, lambda: None)
        await store.write(edits.change, "zoe", 1, "zoe", "edited")
        await store.write(edits.change, "zoe", 2, "zoe", None)
        if is_erased:
            await store.write(privacy.erase, DATA, "zoe", desk=DESK)
        network.resume.set()
        (sender,) = event_senders(node.services.outbound)
        await until(
            "the end",
            lambda: not sender._in_flight and (is_erased or len(hook.posts) == 2),
            lambda: hook.posts,
        )
    assert hook.texts("zoe") == ([] if is_erased else ["edited", "[withdrawn]"])


async def test_the_event_of_a_deleted_message_is_skipped(tmp_path, monkeypatch):
    def delete_first(transactions):
        with transactions.write():
            MessageTable.delete().where(MessageTable.seq == 1).execute(transactions.database)

    hook, network = Hook(tmp_path), SlowNetwork(monkeypatch)
    webhooks = [msgspec.convert(hook.settings(events=["message"]), Webhook)]
    async with hook.serving(), one_node(tmp_path, webhooks=webhooks) as node:
        for text in ("expired", "kept"):
            await store_draft(node.services.store, draft("zoe", text))
        await node.services.store.write(delete_first)
        network.resume.set()
        await until("a post", lambda: hook.posts, lambda: None)
    assert hook.texts("zoe") == ["kept"]
