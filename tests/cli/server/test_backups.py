"""`zmqchat server backup`."""

from __future__ import annotations

import os
import time

from click.testing import CliRunner

from tests.cli.runner import NODES
from zmqchat.cli.server.commands import server_backup
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.errors import StartError
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import migrate

EXPIRED = {
    "2020-01-01-030000.backup": 15,
    "2020-01-01-040000.backup.part": 15,
    "2020-01-01-050000-before-upgrade.backup": 15,
}
AGES_IN_DAYS = {**EXPIRED, "2020-01-03-030000.backup": 13, "mine.backup": 400}


def test_backups_expire_only_after_a_verified_one(layout: ServerLayout) -> None:
    def list_deleted() -> set[str]:
        return {name for name in AGES_IN_DAYS if not (layout.backups / name).exists()}

    layout.config.write_text(NODES)
    layout.backups.mkdir(parents=True)
    for name, days in AGES_IN_DAYS.items():
        (layout.backups / name).touch()
        os.utime(layout.backups / name, (0, time.time() - days * 24 * 3600))

    without_database = CliRunner().invoke(server_backup, obj=layout)
    assert isinstance(without_database.exception, StartError)
    assert not list_deleted()

    migrate(dialect_from_url(layout.load_config().database))
    assert "complete and intact" in CliRunner().invoke(server_backup, obj=layout).output
    assert list_deleted() == set(EXPIRED)
    assert len(list(layout.backups.iterdir())) == 3
