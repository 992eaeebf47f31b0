"""The scenario ``refill``: small moved files go off-site and back, with distant providers."""

import os
import re
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

import yaml

from tests.support.backups.cheap_keys import create_cheap_repository
from tests.support.backups.files import add_moved_files
from tests.support.backups.nights import copy_objects
from tests.support.backups.targets import GARAGE, s3_server
from tests.support.buckets import Garage
from tests.tools.bench.builds import Build
from tests.tools.bench.load import Figures
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from tests.tools.faults.links import Network, RequestFault, Way
from zmqchat.cli.server.restic.settings import new_recovery_key
from zmqchat.cli.server.restic.targets import BackupTarget
from zmqchat.config.sections.data import STORE_VARIABLES

DELAY_S = 0.05  # of each request
GROWTH = 10  # of the nights
FEW_NIGHTS = 2
FILE_BYTES = 1000
MAX_S = 3600
_REQUEST = re.compile(rb"(GET|HEAD|PUT|POST|DELETE) /")


class _Shop:
    """Only the measured commands reach the bucket and the target through the slow link."""

    def __init__(self, folder: Path, store: Garage, network: Network, build: Build) -> None:
        self._folder = folder
        self._store = store
        self._build = build
        self._url = f"sqlite:///{folder}/chat.db"
        self._key = new_recovery_key()
        self._host = store.bucket.address.split("/")[2]
        self._link = network.link(self._host)
        self._link.choose_fault = self._delay
        self._requests: list[bytes] = []
        create_cheap_repository(shutil.which("restic"), folder / "empty", self._key)
        shutil.copytree(folder / "empty", folder / "backups/restic")

    def _delay(self, data: bytes) -> RequestFault | None:
        if not _REQUEST.match(data):
            return None
        self._requests.append(data.partition(b"\r")[0])
        return RequestFault(Way.OUT, DELAY_S)

    def create_target(self) -> BackupTarget:
        bucket, empty = self._store.another().bucket, self._folder / "empty"
        for file in filter(Path.is_file, empty.rglob("*")):
            bucket.upload(str(file.relative_to(empty)), file)
        return BackupTarget(bucket.address, *self._store.variables.values())

    def pass_nights(self, nights: int, files: int, target: BackupTarget) -> None:
        for _ in range(nights):
            add_moved_files(self._url, self._store.bucket, [FILE_BYTES] * files)
            copy_objects(self._url, self._store, self._folder / "backups", self._key, target)

    def measure(self, command: str, store: Garage, target: BackupTarget) -> Figures:
        config = {
            "database": self._url,
            "nodes": [{"name": "n1", "http": "127.0.0.1:0"}],
            "daily_backup_folder": "backups",
            "files": {"store": store.bucket.address.replace(self._host, self._link.address)},
        }
        (self._folder / "nodes.yaml").write_text(yaml.safe_dump(config))
        variables = store.variables | {
            "PATH": os.environ["PATH"],
            "AWS_ACCESS_KEY_ID": target.access_key_id,
            "AWS_SECRET_ACCESS_KEY": target.secret_access_key,
            "ZMQCHAT_RECOVERY_KEY": self._key,
            "ZMQCHAT_OFFSITE_TARGET": target.address.replace(self._host, self._link.address),
        }
        argv = self._build.command(("-m", "zmqchat", "daily-backup", command))
        self._requests.clear()
        began = time.monotonic()
        done = subprocess.run(
            argv, cwd=self._folder, env=variables, capture_output=True, text=True, timeout=MAX_S
        )
        if done.returncode:
            raise BenchError(f"daily-backup {command} failed: {done.stderr}")
        prefix = target.address.rpartition("/")[2].encode()
        return {
            "duration_s": time.monotonic() - began,
            "requests": len(self._requests),
            "offsite_requests": sum(prefix in line for line in self._requests),
        }


def refill(settings: Settings, folder: Path) -> dict[str, Figures]:
    if not (GARAGE and shutil.which("restic")):
        raise BenchError("restic or Garage is missing; scripts/test --long installs them")
    with (
        tempfile.TemporaryDirectory(dir=folder) as own,
        s3_server(Path(own, "garage")) as (server, address, credentials),
        Network() as network,
    ):
        variables = dict(zip(STORE_VARIABLES, credentials.values(), strict=True))
        store = Garage(server.pid, address, variables)
        shop = _Shop(Path(own), store, network, settings.build)
        target = shop.create_target()
        shop.pass_nights(FEW_NIGHTS, settings.nightly_files, target)
        few = shop.measure("restore-files", store.another(), target)
        shop.pass_nights(FEW_NIGHTS * (GROWTH - 1), settings.nightly_files, target)
        many = shop.measure("restore-files", store.another(), target)
        return {
            "refill_few_nights": few,
            "refill_many_nights": many,
            "refill_growth": {name: many[name] / few[name] for name in few},
            "first_offsite_copy": shop.measure("--once", store, shop.create_target()),
        }
