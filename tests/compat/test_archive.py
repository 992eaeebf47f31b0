"""Imports the archives that releases have written."""

import pytest

from tests.compat.write_stores import restore
from tests.features.importing.sources.archive.archives import (
    TEAMS,
    export_archive,
    import_archive,
    read_datasets,
)
from tests.store.stores import TempSqlite
from tests.support.releases import RELEASES, run, unpack
from zmqchat.features.importing.format.report import ImportCounts

pytestmark = pytest.mark.long
DATASETS = ("conversations", "messages", "earlier-texts", "entries", "waits", "topics", "labels")
NODE = {"name": "n1", "http": "127.0.0.1:1", "mesh": "tcp://127.0.0.1:2"}  # never started
# Snoozes and scheduled answers are not imported, so their customers wait.
POSTPONED = """
    SELECT customer FROM conversation WHERE snoozed_at IS NOT NULL
    UNION SELECT receiver FROM scheduled_message WHERE agent IS NOT NULL AND NOT is_held
"""


@pytest.fixture(scope="module", params=RELEASES[2:])
def exported(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp("exported")
    old, config, path = TempSqlite(folder), folder / "nodes.yaml", folder / "old.zip"
    unpack(request.param, source := folder / "source")
    restore(old, request.param)
    # Its picture would not pass the checks of an upload, so make it a text of the same size.
    old.run("UPDATE file_chunk SET data = CAST(SUBSTR(HEX(data), 1, LENGTH(data)) AS BLOB)")
    old.run("UPDATE file SET name = REPLACE(name, 'png', 'txt'), type = 'text/plain'")
    old.run("UPDATE message SET file = REPLACE(file, 'image/png', 'text/plain')")
    old.run("UPDATE message SET file = REPLACE(file, 'png', 'txt')")
    files = request.getfixturevalue("stored_files") if request.param in RELEASES[6:] else {}
    config.write_text(f"database: {old.url}\nnodes: [{NODE}]\nfiles: {files}\n")
    run(source, "-m", "zmqchat", "export", "--all", f"--config={config}", f"--output={path}")
    return old, path


async def test_archive_of_a_release(exported, db, tmp_path):
    stored, path = exported
    postponed = {name for (name,) in stored.run(POSTPONED)}
    assert {"wim", "yan"} <= postponed
    import_archive(db, path, teams=TEAMS)
    before, after = read_datasets(path), read_datasets(await export_archive(db, tmp_path / "a.zip"))
    for old, new in zip(before["conversations"], after["conversations"], strict=True):
        if old["conversation"] in postponed:
            assert new["waitingSince"]
            old.update(done=False, waitingSince=new["waitingSince"])
    for wait in before["waits"]:  # an import stores the measured start
        wait["since"] = wait.pop("countedSince", wait["since"])
    for name in DATASETS:
        for old, new in zip(before[name], after[name], strict=True):
            assert {key: new[key] for key in old} == old


def test_upgraded_installation_gains_nothing_from_it(exported):
    old, path = exported
    assert import_archive(old, path, teams=TEAMS).added == ImportCounts()
