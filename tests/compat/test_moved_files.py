"""Release 0.6 would take a moved file for an empty one, so it never gets to see one."""

import asyncio
import subprocess
import zipfile

import pytest

from tests.features.file_store.moving import find_pointer, opened_with, send_file
from tests.support.cluster_processes import ClusterProcesses
from tests.support.releases import V0_6, by_release, run, unpack
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.store.db.migrate import MOVED_FILES
from zmqchat.store.objects.pointers import Direction

pytestmark = [pytest.mark.cluster, pytest.mark.long]


async def send(db):
    async with opened_with(db, None) as store:
        return await send_file(store, "ann")


def test_it_refuses_the_data_until_the_files_are_back(db, garage, tmp_path):
    unpack(V0_6, source := tmp_path / V0_6)

    def old(*argv):
        return run(source, "-m", "zmqchat", *map(str, argv))

    def refusal(*argv):
        with pytest.raises(subprocess.CalledProcessError) as failed:
            old(*argv)
        return failed.value.stdout + failed.value.stderr

    file, content = asyncio.run(send(db))
    own_argv = by_release(source, [])
    with ClusterProcesses(tmp_path, nodes=1, own_argv=own_argv, database=db.url) as cluster:
        asyncio.run(garage.move(db.url))
        assert find_pointer(db, file) is None
    config, saved = f"--config={cluster.config_file}", tmp_path / "backup.db"
    export = ("export", "--all", "--output", tmp_path / "all.zip", config)

    asyncio.run(garage.move(db.url))
    backup.save(db.url, saved)
    assert backup.verify(saved)[1] == []
    assert MOVED_FILES in refusal("node", config)
    assert MOVED_FILES in refusal("verify", saved)
    assert "schema is newer" in refusal(*export)

    asyncio.run(garage.move(db.url, Direction.DATABASE))
    assert MOVED_FILES in refusal("restore", saved, "--yes", config)
    old(*export)
    with zipfile.ZipFile(tmp_path / "all.zip") as archive:
        assert content in map(archive.read, archive.namelist())

    backup.restore(db.url, DATA, saved, desk="super_admin")
    assert "schema is newer" in refusal("backup", tmp_path / "empty.db", config)
