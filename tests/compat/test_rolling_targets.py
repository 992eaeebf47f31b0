"""Targets that change through a node of the last release, or by a command, reach the history."""

import functools

import pytest

from tests.compat.staff import add_staff
from tests.store.stores import TempSqlite
from tests.support.accounts import ask, data_of
from tests.support.client import until
from tests.support.cluster_processes import MESH_WITH_KEYS, ClusterProcesses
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
        return [rules_at(ms).deadline("u1", 0) // 1000 for ms in (*times, transactions.now_ms())]


async def test_a_new_node_records_the_changes_of_others(tmp_path, last_release):
    db, upgraded, times = TempSqlite(tmp_path), set(), []
    own_argv = by_release(last_release, upgraded)
    file = {"database": db.url, "mesh": MESH_WITH_KEYS, "auth": {"mode": "accounts"}}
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
