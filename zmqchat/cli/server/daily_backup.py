"""One run of `zmqchat server backup`, which stores its copy in restic repositories."""

import os
from pathlib import Path

from zmqchat.cli.common import load_config
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.restic import contents
from zmqchat.cli.server.restic.repository import ResticRepository
from zmqchat.cli.server.restic.settings import ResticSettings
from zmqchat.cli.server.restic.snapshot_run import SnapshotRun
from zmqchat.errors import StartError
from zmqchat.store.db import backup_identity
from zmqchat.store.db.backup_health import LOCAL, OFFSITE


class DailyBackup(SnapshotRun):
    """A server that has not switched to restic gets a backup file."""

    def __init__(self, layout: ServerLayout) -> None:
        super().__init__(load_config(layout.config), layout.backups, LOCAL)
        self._layout = layout

    def _remember(self, database_id: str) -> None:
        super()._remember(database_id)
        backup_identity.write_id_file(self._layout.data, database_id)  # for the nodes

    def _back_up(self, staging: Path) -> None:
        if settings := ResticSettings.read(self._layout):
            self._make_snapshots(settings, staging)
        else:
            super()._back_up(staging)

    def _make_snapshots(self, settings: ResticSettings, staging: Path) -> None:
        if "ZMQCHAT_DATABASE" in os.environ and (
            self._config.database != self._layout.load_config().database
        ):
            raise StartError("ZMQCHAT_DATABASE names another database than the server's; unset it")
        local = ResticRepository(self._layout, settings.recovery_key)
        is_staged = self._store_locally(local, staging)
        if settings.offsite:
            offsite = ResticRepository(
                self._layout, settings.recovery_key, settings.offsite, is_unattended=True
            )
            self._store_offsite(offsite, staging, OFFSITE, is_staged=is_staged)

    def _add_files(self, staging: Path) -> None:
        contents.copy_config(self._layout, self._config, staging)
