"""Targets that change through a node of the last release, or by a command, reach the history."""

import functools

import pytest

from tests.compat.staff import add_staff
from tests.store.stores import TempSqlite
from tests.support.accounts import ask, bearer, data_of
from tests.support.client import until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.releases import by_release, run
from zmqchat.config import Config
from zmqchat.config.targets import DeadlineRules
from zmqchat.store.db.transactions import open_database
from zmqchat.store.settings import past_rules

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def read_targets(db, *times):
    """Return the chat's target at these times, and now."""
    with open_database(db.url) as transactions:
        rules_at = past_rules.read(transactions.database, DeadlineRules(Config(nodes=[])))
        return [
            rules_at(ms).deadline("u1", 0, team=None) // 1000
            for ms in (*times, transactions.now_ms())
        ]


async def test_a_new_node_records_the_changes_of_others(tmp_path, last_release):
    db, upgraded, times = TempSqlite(tmp_path), set(), []
    own_argv = by_release(last_release, upgraded)
    file = {"database": db.url, "auth": {"mode": "accounts"}}
    with ClusterProcesses(tmp_path, own_argv=own_argv, **file) as cluster:
        root = (await add_staff(last_release, cluster))["root"]

        async def change_on_old_node(chat_s):
            url = f"{cluster.url_of['n2']}/api/settings/desk/-"
            body = {"changes": {"targets.chat_s": chat_s}}
            data_of(await ask(url, root, body, **{"X-XSRF-Token": root.xsrf}))

        async def await_target(chat_s):
            read = functools.partial(read_targets, db)
            await until("the record", lambda: read() == [chat_s], read)
            with open_database(db.url) as transactions:
                times.append(transactions.now_ms())

        await change_on_old_node(300)
        cluster.stop("n1")
        upgraded.add("n1")
        cluster.start("n1")
        assert read_targets(db, 1) == [300, 300]
        await await_target(300)
        await change_on_old_node(600)
        await await_target(600)
        (settings := tmp_path / "settings.yaml").write_text("desk: {targets: {chat_s: 900}}")
        command = ("settings", "import", str(settings), f"--config={cluster.config_file}")
        run(last_release, "-m", "zmqchat", *command)
        await await_target(900)
    assert read_targets(db, *times) == [300, 600, 900, 900]


async def test_an_old_node_keeps_a_team_with_fields_and_targets(tmp_path, last_release):
    db, upgraded = TempSqlite(tmp_path), set()
    file = {"database": db.url, "auth": {"mode": "accounts"}}
    with ClusterProcesses(tmp_path, own_argv=by_release(last_release, upgraded), **file) as cluster:
        staff = await add_staff(last_release, cluster)
        cluster.stop("n1")
        upgraded.add("n1")
        cluster.start("n1")

        async def call(node, path, body=None, who="root"):
            url, person = cluster.url_of[node] + path, staff[who]
            return data_of(await ask(url, person, body, **{"X-XSRF-Token": person.xsrf}))

        new_keys = {"fields": ["Plan = Enterprise"], "targets.chat_s": 900}
        await call("n1", "/api/settings/team/vip", {"changes": {"name": "VIP"} | new_keys})
        routing = {"visibility": "teams", "default_team": "vip"}
        await call("n1", "/api/settings/routing/-", {"changes": routing})
        await call("n2", "/api/settings/team/vip", {"changes": {"name": "Key accounts"}})

        granted = data_of(
            await ask(f"{cluster.url_of['n2']}/api/identity", body={"displayName": "Zoe"})
        )
        staff["zoe"] = bearer(granted["user"], granted["token"])
        await call("n2", "/api/messages", {"msg": "It is down"}, "zoe")
        for node in "n1", "n2":
            (row,) = await call(node, "/api/conversations")
            assert row["case"]["team"] == "vip"
            assert await call(node, "/api/conversations", who="anna") == []
        await call("n2", "/api/messages", {"msg": "On it", "receiver": granted["user"]})
        card = await call("n1", "/api/settings/team/vip", {"changes": {"offered": False}})
        assert (new_keys | {"name": "Key accounts"}).items() <= card["values"].items()
