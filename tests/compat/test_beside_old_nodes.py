"""This release refuses to migrate or start while a node before the previous release responds.

Such a node is its stored database, and a server that repeats its response to ``/readyz``.
"""

import contextlib
import http.server
import json
import sqlite3
import sys
import threading
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.cli import runner
from tests.compat.write_stores import restore
from tests.store.stores import TempSqlite
from tests.support.cluster_processes import ClusterProcesses
from tests.support.releases import RELEASES, V0_6, by_release, unpack
from zmqchat import config
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.upgrade import ServerUpgrade
from zmqchat.errors import StartError
from zmqchat.node import running
from zmqchat.store.db.migrate import inspect_database
from zmqchat.store.db.release_levels import PREVIOUS_LEVEL
from zmqchat.web.monitoring.release_check import refuse_old_nodes

pytestmark = [pytest.mark.cluster, pytest.mark.long]

REFUSAL = "nodes of a release before"

run = runner.run  # a fixture


def last_release_node(folder, upgraded=(), **settings):
    unpack(folder / "source")
    own_argv = by_release(folder / "source", upgraded)
    return ClusterProcesses(folder, nodes=1, own_argv=own_argv, **settings)


def write_config(file, database):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(f"{runner.NODES}database: sqlite:///{database}\n")
    return file


def execute(database, sql, *values):
    with contextlib.closing(sqlite3.connect(database, isolation_level=None)) as connection:
        connection.execute(sql, values)


@contextlib.contextmanager
def responding(body):
    """Yield a server's URL, and the paths that were requested from it."""
    paths = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            paths.append(self.path)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", paths
        finally:
            server.shutdown()
            thread.join()


@contextlib.contextmanager
def old_node(release, folder, *, tells_identity=True):
    restore(db := TempSqlite(folder), release)
    data = {"node": "n1", "database": db.url} if tells_identity else "ready"
    with responding({"code": 1, "msg": "ok", "data": data}) as (url, _):
        address = url.removeprefix("http://")
        execute(db.path, "UPDATE node SET http = ?, url = ? WHERE name = 'n1'", address, url)
        yield SimpleNamespace(folder=folder, database=db.path, url=url)


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    """The newest release whose database is sure to have pending migrations."""
    with old_node(V0_6, tmp_path_factory.mktemp("old")) as node:
        yield node


@pytest.fixture
def copy(old, tmp_path):
    """A copy of the old node's database, in which that node is registered as running."""
    execute(old.database, "VACUUM INTO ?", str(tmp_path / "copy.db"))
    write_config(tmp_path / "nodes.yaml", tmp_path / "copy.db")
    return tmp_path / "copy.db"


@pytest.mark.usefixtures("copy")
@pytest.mark.parametrize("command", ["db migrate", "token create bot", "restore --yes copy.db"])
def test_commands_refuse_before_migrating(old, run, tmp_path, command):
    write_config(tmp_path / "nodes.yaml", old.database)
    result = run(*command.split())
    assert result.code == 1
    assert f"are running (n1 at {old.url}); nothing was changed. Stop them" in result.err[-1]
    assert not inspect_database(f"sqlite:///{old.database}").is_current


async def test_a_node_refuses_before_migrating(old, tmp_path):
    loaded = config.load(write_config(tmp_path / "nodes.yaml", old.database))
    with pytest.raises(StartError, match=REFUSAL):
        async with running(loaded, loaded.nodes[0]):
            pass
    assert not inspect_database(loaded.database).is_current


def test_a_server_upgrade_does_not_begin(old, tmp_path):
    layout = ServerLayout(tmp_path)
    write_config(layout.config, old.database)
    new = layout.release_link.with_name("new")
    new.mkdir(parents=True)
    (new / "bin").symlink_to(Path(sys.executable).parent)
    layout.release_link.symlink_to(old.folder)
    with pytest.raises(StartError, match=REFUSAL):
        ServerUpgrade(layout, new).check()


def test_a_copy_is_migrated_and_restored_while_the_original_is_in_use(copy, run, tmp_path):
    assert run("db", "migrate").code == 0
    write_config(tmp_path / "nodes.yaml", tmp_path / "restored.db")
    assert run("restore", str(copy)).code == 0
    assert run("db", "migrate").code == 0


def test_another_program_on_the_port_does_not_block(copy, run):
    with responding({"code": 1, "msg": "ok"}) as (url, paths):
        execute(copy, "UPDATE node SET url = ?", url)
        assert run("db", "migrate").code == 0
        assert paths == ["/readyz"]


def test_a_crashed_node_does_not_block_its_successor(tmp_path, db):
    """Without operators, the old node does not say who it is, as from another machine."""
    upgraded = set()
    cluster = last_release_node(tmp_path, upgraded, keep_ports=True, database=db.url, operators=[])
    cluster.await_all_joined = lambda: None  # it has no peers, and its metrics are for operators
    with cluster:
        ((incarnation,),) = db.run("SELECT incarnation FROM node")
        too_old = f"{incarnation} {PREVIOUS_LEVEL - 1}"
        db.run(f"UPDATE setting SET value = '{too_old}' WHERE `key` LIKE 'feature_level_%'")
        loaded = config.load(cluster.config_file)
        with pytest.raises(StartError, match=REFUSAL):
            refuse_old_nodes(loaded)
        cluster.kill("n1")
        refuse_old_nodes(loaded)
        upgraded.add("n1")
        cluster.start("n1")


def test_the_previous_release_may_run(tmp_path):
    with last_release_node(tmp_path) as cluster:
        refuse_old_nodes(config.load(cluster.config_file))


@pytest.mark.parametrize("tells_identity", [True, False])
@pytest.mark.parametrize("release", RELEASES[1:-1])
def test_earlier_releases_are_recognised(tmp_path, release, tells_identity):
    with old_node(release, tmp_path, tells_identity=tells_identity) as node:
        loaded = config.load(write_config(tmp_path / "nodes.yaml", node.database))
        with pytest.raises(StartError, match=REFUSAL):
            refuse_old_nodes(loaded)
