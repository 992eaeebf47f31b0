"""Imports the archives that releases have written."""

import pytest

from tests.compat.write_stores import extract
from tests.features.importing.sources.archive.archives import (
    TEAMS,
    export_archive,
    import_archive,
    read_datasets,
)
from tests.support.releases import RELEASES
from zmqchat.features.importing.format.report import ImportCounts

pytestmark = pytest.mark.long
DATASETS = ("conversations", "messages", "earlier-texts", "entries", "waits", "topics", "labels")
# Snoozes and scheduled answers are not imported, so their customers wait.
POSTPONED = """
    SELECT customer FROM conversation WHERE snoozed_at IS NOT NULL
    UNION SELECT receiver FROM scheduled_message WHERE agent IS NOT NULL AND NOT is_held
"""


@pytest.fixture(scope="module", params=RELEASES[2:])
def exported(request, tmp_path_factory):
    return extract(f"{request.param}.archive", tmp_path_factory.mktemp("exported"))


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
