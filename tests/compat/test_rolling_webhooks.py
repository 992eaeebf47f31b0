"""Nodes of the last release and of this version share a webhook's settings and its queue."""

import pytest

from tests.compat.staff import add_staff
from tests.outbound.hooks import Hook
from tests.store.stores import TempSqlite, draft, opened, store_draft
from tests.support.accounts import ask, data_of
from tests.support.client import eventually, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.releases import by_release
from zmqchat.features.labels import queries as labels
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.db.events import Receiver
from zmqchat.store.outbound.deliveries import yaml_receiver_name

pytestmark = [pytest.mark.cluster, pytest.mark.long]


async def test_an_old_node_keeps_the_selection_and_delivers_the_queue(tmp_path, last_release):
    db, upgraded, hook = TempSqlite(tmp_path), set(), Hook(tmp_path)
    file = {"database": db.url, "auth": {"mode": "accounts"}}
    file["webhooks"] = [hook.settings()]
    with ClusterProcesses(tmp_path, own_argv=by_release(last_release, upgraded), **file) as cluster:
        root = (await add_staff(last_release, cluster))["root"]

        async def change(node, **changes):
            url = f"{cluster.url_of[node]}/api/settings/webhook/crm"
            data_of(await ask(url, root, {"changes": changes}, **{"X-XSRF-Token": root.xsrf}))

        async def read(node):
            cards = data_of(await ask(f"{cluster.url_of[node]}/api/settings", root))["cards"]
            values = [card["values"] for card in cards if card["item"] == "crm"]
            return [(one["events"], one["paused"]) for one in values]

        cluster.stop("n1")
        upgraded.add("n1")
        cluster.start("n1")
        await change("n1", url="https://crm.example/events", events=["edited", "case"])
        await eventually(lambda: read("n2"), [(["edited", "case"], False)])
        await change("n2", paused=True)
        await eventually(lambda: read("n1"), [(["edited", "case"], True)])

        cluster.stop("n1")
        kinds = frozenset({EventKind.MESSAGE, EventKind.CASE})
        async with hook.serving():
            async with opened(
                db, receivers=[Receiver(yaml_receiver_name(hook.url), kinds)]
            ) as store:
                await store_draft(store, draft("zoe", "It fails."))
                await store.write(
                    labels.apply, "zoe", [(await store.write(labels.create, "Bug")).id]
                )
                await store_draft(store, draft("zoe", "It still fails."))
            await until("the events", lambda: len(hook.taken) == 3, lambda: hook.taken)
    assert [event["kind"] for event in hook.taken] == ["message", "case", "message"]
