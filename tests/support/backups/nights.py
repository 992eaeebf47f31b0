"""What remains of a night's backup once its database has expired: a batch of objects."""

import contextlib
import io
import os
from pathlib import Path
from unittest import mock

from tests.support.buckets import Garage
from zmqchat.cli.daily_snapshots import FolderLayout
from zmqchat.cli.server.restic import contents
from zmqchat.cli.server.restic.objects import ObjectTransfer
from zmqchat.cli.server.restic.repository import ResticRepository
from zmqchat.cli.server.restic.targets import BackupTarget
from zmqchat.store.db.transactions import open_database
from zmqchat.store.objects.comparison import MovedFiles


def copy_objects(url: str, store: Garage, folder: Path, key: str, target: BackupTarget) -> None:
    offsite = ResticRepository(FolderLayout(store.config, folder), key, target)
    with (
        contextlib.closing(MovedFiles()) as moved,
        contents.staging_folder(folder) as staging,
        contextlib.redirect_stdout(io.StringIO()),
        mock.patch.dict(os.environ, store.variables),
    ):
        with open_database(url) as transactions:
            moved.load_database(transactions.database)
        ObjectTransfer(store.config, moved, staging).fill_repository(offsite)
