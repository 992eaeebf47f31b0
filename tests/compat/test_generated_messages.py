"""Release 0.4 does not know the field `generated`, and must still deliver such messages."""

import asyncio

import pytest

from tests.compat.releases import V0_4, by_release, unpack
from tests.outbound.hooks import Hook
from tests.support.accounts import ask, data_of
from tests.support.client import DESK, V1Client, until
from tests.support.cluster_processes import ClusterProcesses

pytestmark = [pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def hook(tmp_path):
    return Hook(tmp_path)


@pytest.fixture
def cluster(tmp_path, db, hook):
    """n1 runs release 0.4, and n2 this version."""
    unpack(V0_4, source := tmp_path / "source")
    file = {"database": db.url, "webhooks": [hook.settings(events=["message"])]}
    with ClusterProcesses(tmp_path, own_argv=by_release(source, {"n2"}), **file) as started:
        yield started


async def post(url, path, **body):
    return data_of(await ask(f"{url}/api/{path}", body={"sender": DESK, **body}))


async def test_old_node_delivers_generated_messages(cluster, hook, db):
    (old, new), answer = cluster.urls, {"receiver": "zoe", "generated": True}
    hook.answer = lambda _: 503  # the events stay queued until only the old node is left
    async with hook.serving():
        zoe = await V1Client("zoe").start(old)
        await post(new, "messages", msg="Live", **answer)
        await until("the answer", lambda: "'Live'" in str(zoe.events), lambda: zoe.events)
        await zoe.close()
        await post(new, "messages", msg="Held", clientId="a", holdMs=600_000, **answer)
        await asyncio.to_thread(cluster.stop, "n2")

        hook.answer = lambda _: 200
        await post(old, "messages/scheduled/a", act="deliver")
        await post(old, "messages", msg="Direct", **answer)
        await until("all events", lambda: len(hook.texts("zoe")) == 3, lambda: hook.taken)
    assert hook.texts("zoe") == ["Live", "Held", "Direct"]
    await post(old, "conversations/zoe/messages/1", act="edit", msg="Edited")
    assert list(db.run("SELECT msg FROM message WHERE is_generated")) == [("Edited",)]
