"""`zmqchat files`, with Garage."""

import asyncio
import json
import os
import shutil
import sys
from types import SimpleNamespace

import pytest
import yaml

from tests.cli.runner import NODES
from tests.store.stores import TempMysql, TempSqlite
from tests.support.providers import provider_before, s3_error
from tests.support.template_database import copy_template
from zmqchat.cli import files as commands
from zmqchat.cli.common import ERROR, SUCCESS, USAGE, load_config
from zmqchat.cli.diagnosis.checks import check_store_client
from zmqchat.config.sections.data import STORE_VARIABLES
from zmqchat.features.file_store import pruning
from zmqchat.features.file_store.mover import DAY_MS
from zmqchat.store.db import health, nodes
from zmqchat.store.db.transactions import open_database
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import FileChunkTable, FileTable
from zmqchat.store.objects import pointers
from zmqchat.store.objects.bucket import Bucket
from zmqchat.store.objects.pointers import Direction

pytestmark = pytest.mark.long

SIZE = 100_000
PRUNE = ("files", "prune", "--unused-for", "30d")


class Shop:
    """A database with the sent files 1, 2 and 3, and an empty bucket."""

    def __init__(self, run, folder, place, garage):
        self.run, self.folder, self.place, self.garage = run, folder, place, garage
        self.configure(garage.files)
        owner = {"conversation": "ann", "uploader": "ann", "name": "a", "type": "text/plain"}
        with open_database(place.url, may_create=True) as opened, opened.write():
            for row in (1, 2, 3):
                values = {"id": row, "key": f"{row:032}", "message": row, "created_at": 1}
                FileTable.insert(bytes=SIZE, **owner, **values).execute(opened.database)
                FileChunkTable.insert(file=row, number=0, data=bytes(SIZE)).execute(opened.database)

    def configure(self, files, reserve=0):
        config = {
            "database": self.place.url,
            "files": files,
            "daily_backup_folder": str(self.folder),
            "limits": {"free_disk_bytes": reserve},
        }
        (self.folder / "nodes.yaml").write_text(yaml.safe_dump(config) + NODES)

    def status(self):
        return json.loads(self.run("files", "status", "--json").out)

    def move(self):
        asyncio.run(self.garage.move(self.place.url, Direction(self.status()["direction"])))

    def objects(self):
        return {name for name, _ in self.garage.bucket.list_objects()}

    def delete(self, row, days_ago):
        ((name,),) = self.place.run(f"SELECT object FROM file WHERE id = {row}")
        self.place.run(f"DELETE FROM file WHERE id = {row}")
        with open_database(self.place.url) as opened:
            pointers.mark_unused(opened)
        earlier = f"unused_since - {days_ago * DAY_MS}"
        self.place.run(f"UPDATE file_object SET unused_since = {earlier} WHERE name = '{name}'")
        return name


@pytest.fixture
def shop(run, tmp_path, garage):
    place = TempSqlite(tmp_path)
    copy_template(place.path)
    return Shop(run, tmp_path, place, garage)


def test_without_a_store(run, shop):
    shop.configure({})
    status = run("files", "status")
    assert (status.code, "0.3 MB  3 files in the database" in status.out) == (SUCCESS, True)
    for command in (("files", "check"), ("files", "move", "--to", "bucket"), PRUNE):
        refused = run(*command)
        assert (refused.code, "files.store: not set" in refused.err[0]) == (USAGE, True)


def check_out_back_and_prune(run, shop):
    waiting = run("files", "status", "--wait")
    assert waiting.code == ERROR
    assert "to the bucket: 3 files (0.3 MB)\nproblem: nothing moves until a node" in waiting.out
    shop.move()
    assert shop.status()["in_bucket"] == {"count": 3, "bytes": 3 * SIZE}
    assert "3 moved files: no object is missing" in run("files", "check").out
    shop.delete(1, days_ago=31)
    assert "to the database: 2 files" in run("files", "move", "--to", "database").out
    shop.move()
    assert "files.store can be removed" in run("files", "status").out
    assert "deleted 1 of 1 object" in run(*PRUNE, "--yes").out
    assert shop.status()["unused"]["count"] == len(shop.objects()) == 2
    assert "to the bucket: 2 files" in run("files", "move", "--to", "bucket").out


def test_out_back_and_prune(run, shop):
    check_out_back_and_prune(run, shop)


def test_out_back_and_prune_on_database_server(run, tmp_path, garage, server):
    check_out_back_and_prune(run, Shop(run, tmp_path, TempMysql(server), garage))


def test_status_names_unready_node_and_waits_for_the_move(run, shop, monkeypatch):
    with open_database(shop.place.url) as opened:
        node, _ = nodes.register(opened, "n1", http="127.0.0.1:0", url="", mesh="")
    assert "this files.store: n1; restart" in run("files", "status").out
    with open_database(shop.place.url) as opened:
        pointers.admit_node(opened, node, shop.garage.bucket.address)
    monkeypatch.setattr(commands, "time", SimpleNamespace(sleep=lambda _: shop.move()))
    waited = run("files", "status", "--wait")
    assert (waited.code, "done: " in waited.out) == (SUCCESS, True)


def test_status_explains_that_all_files_are_too_new(run, shop):
    shop.configure(shop.garage.files | {"move_after_days": 36_500})
    status = run("files", "status", "--wait")
    assert (status.code, "nothing to move yet" in status.out) == (SUCCESS, True)


def test_status_reports_files_that_will_never_move(run, shop):
    shop.place.run("DELETE FROM file_chunk WHERE file_id = 1")
    assert "cannot move" not in run("files", "status").out
    shop.move()
    assert "cannot move" in run("files", "status").out


def test_status_reports_an_outage_without_asking_the_bucket(run, shop):
    shop.move()
    with open_database(shop.place.url) as opened:
        service = health.ServiceId(health.ServiceKind.FILE_STORE)
        health.store_result(opened, service, health.Stage.CONNECTION, "timeout")
    with shop.garage.frozen():
        status = run("files", "status")
    assert (status.code, "a node reports: timeout" in status.out) == (ERROR, True)


def test_wrong_bucket_credentials_or_full_disk_change_nothing(run, shop, monkeypatch):
    def refusal():
        refused = run("files", "move", "--to", "database")
        assert (refused.code, len(refused.err), shop.status()["direction"]) == (ERROR, 1, "bucket")
        return refused.err[0]

    shop.move()
    shop.configure({"store": shop.garage.files["store"].replace("/shop/", "/shoq/")})
    assert "the bucket does not exist" in refusal()
    shop.configure(shop.garage.another().files)
    assert "lacks 3 of 3 moved files" in refusal()
    assert "but files were moved to" in shop.status()["problems"][0]
    shop.configure(shop.garage.files, reserve=10**9)
    with monkeypatch.context() as patch:
        patch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=10**8))
        assert "the files need 0.3 MB" in refusal()
    shop.configure(shop.garage.files)
    monkeypatch.setenv(STORE_VARIABLES[1], "a-wrong-secret")
    assert "access denied" in refusal()
    assert "access denied" in run("files", "check").err[0]


def test_lost_objects_are_named_and_do_not_block_the_way_back(run, shop):
    shop.move()
    missing, short, intact = shop.objects()
    shop.garage.bucket.delete(missing)
    shop.garage.bucket.upload(short, b"short")
    checked = run("files", "check")
    assert checked.code == ERROR
    assert [name in checked.out for name in (missing, short, intact)] == [True, True, False]
    moved = run("files", "move", "--to", "database")
    assert (moved.code, "lacks 2 of 3" in moved.err[0]) == (SUCCESS, True)


def test_check_reads_objects_and_does_not_wait(run, shop):
    shop.move()
    assert "read the beginning of 3 objects" in run("files", "check").out
    name = min(shop.objects())
    with provider_before(shop.garage) as provider:
        shop.configure(provider.files)
        for status, code in ((403, "InvalidObjectState"), (503, "SlowDown")):
            response = s3_error(status, code)
            provider.rule = lambda request, response=response: name in request.path and response
            checked = run("files", "check")
            assert (checked.code, code in checked.err[0]) == (ERROR, True)
    assert sum(name in path for _, path in provider.requests) == 4


@pytest.mark.usefixtures("shop")
def test_a_missing_extra_is_reported_before_a_restart(run, monkeypatch):
    assert run("config", "check").code == SUCCESS
    monkeypatch.setitem(sys.modules, "obstore.store", None)
    checked = run("config", "check")
    assert (checked.code, "zmqchat[s3]" in checked.err[0]) == (USAGE, True)
    assert run("config", "check", "--skip-secrets").code == SUCCESS
    (finding,) = check_store_client(load_config(None))
    assert "zmqchat[s3]" in finding.text


def test_prune_warns_first_and_deletes_only_its_own_old_objects(run, shop, tmp_path, monkeypatch):
    monkeypatch.setattr(pruning, "SHARED_DAYS", -1)  # as if the unknown object were old
    shop.move()
    old = shop.delete(1, days_ago=31)
    shop.delete(2, days_ago=29)
    shop.garage.bucket.upload("f" * 32, b"of a lost database")
    before = shop.objects()
    (outdated := tmp_path / "2020-01-01-030000-daily.backup").touch()
    os.utime(outdated, (0, 0))
    assert "every verified backup" in run(*PRUNE, "--dry-run").out
    (recent := tmp_path / "2020-03-01-030000-daily.backup").touch()
    unconfirmed = run(*PRUNE)
    assert (unconfirmed.code, shop.objects()) == (USAGE, before)
    assert all(text in unconfirmed.out for text in (outdated.name, "staging copies"))
    assert not any(text in unconfirmed.out for text in (recent.name, "warning"))
    assert run(*PRUNE, "--yes").code == SUCCESS
    assert shop.objects() == before - {old}


def test_prune_refuses_a_clone_of_the_live_database(run, shop, tmp_path):
    shop.place.run("UPDATE file SET message = NULL WHERE id = 3")
    shop.move()
    shop.place.run(f"VACUUM INTO '{tmp_path}/live.db'")
    with open_database(live := f"sqlite:///{tmp_path}/live.db") as opened, opened.write():
        FileTable.update(message=3).where(FileTable.id == 3).execute(opened.database)
    asyncio.run(shop.garage.move(live))
    still_used = shop.delete(1, days_ago=31)
    for flag in ("--dry-run", "--yes"):
        refused = run(*PRUNE, flag)
        assert (refused.code, "not by this database" in refused.err[0]) == (ERROR, True)
    assert still_used in shop.objects()


def test_failed_prune_can_be_repeated(run, shop, monkeypatch):
    shop.move()
    name = shop.delete(1, days_ago=31)
    with monkeypatch.context() as patch:
        patch.setenv(STORE_VARIABLES[1], "a-wrong-secret")
        # As with a key that may list, but not delete.
        patch.setattr(Bucket, "list_objects", lambda *_: ())
        failed = run(*PRUNE, "--yes")
    assert (failed.code, "deleted 0 of 1" in failed.out) == (ERROR, True)
    assert "to delete: 0 objects" in run("files", "prune", "--unused-for", "90d").out
    assert "deleted 1 of 1" in run(*PRUNE, "--yes").out
    assert name not in shop.objects()


def test_prune_refuses_another_bucket_and_a_restored_copy(run, shop):
    shop.move()
    name = shop.delete(1, days_ago=31)
    shop.configure(shop.garage.another().files)
    assert "but files were moved to" in run(*PRUNE, "--yes").err[0]
    shop.configure(shop.garage.files)
    with open_database(shop.place.url) as opened:
        restore_hold.begin(opened)
    assert "restore is unconfirmed" in run(*PRUNE, "--yes").err[0]
    assert name in shop.objects()
    shop.configure(shop.garage.another().files)
    (problem,) = shop.status()["problems"]
    assert "zmqchat confirm-restore" in problem
