"""Reports the moved files that the bucket has lost: every night, and before a restore."""

import contextlib
import itertools
from pathlib import Path

from zmqchat.cli.counts import format_count
from zmqchat.cli.server.layout import read_file, write_file
from zmqchat.cli.server.restic.repository import CHECK_DAYS
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.errors import StartError, ZmqchatError
from zmqchat.store.objects.comparison import MovedFiles, require_bucket

MAX_LISTED_FILES = 10
PART_FILE = "next-bucket-part"
_ADVICE = 'see "Recover a lost bucket" in docs/operators/backup.md'


def check_bucket(config: Config, moved: MovedFiles, folder: Path) -> None:
    """Look for every object, and read a part. A damaged part is read again the next time."""
    bucket = require_bucket(config)
    moved.compare_bucket(bucket)
    text = read_file(folder / PART_FILE)
    part = int(text) % CHECK_DAYS if text.isdecimal() else 0
    if moved.read_objects(bucket, part, CHECK_DAYS):
        write_file(folder / PART_FILE, str(part + 1))
    require_complete(moved, bucket.address, _ADVICE)


def warn_of_missing_objects(config: Config, backup: Path, *, will_fill_bucket: bool) -> None:
    """Only warn: the chat must be able to return before its bucket does."""
    from zmqchat.features.backup.moved_files import read_pointers

    with contextlib.closing(MovedFiles()) as moved:
        try:
            moved.add(read_pointers(backup))
            if not moved:
                return
            bucket = require_bucket(config, is_patient=False)
            moved.compare_bucket(bucket)
            if not will_fill_bucket:
                require_complete(moved, bucket.address, _ADVICE)
            elif count := moved.count_missing(bucket.address):
                files = format_count(count, "moved file")
                echo(f"{files} will be copied from off-site to {bucket.address}")
        except ZmqchatError as error:
            echo(f"warning: the backup needs its bucket: {error}", err=True)


def require_complete(moved: MovedFiles, place: str, advice: str) -> None:
    """Print the first missing files. The error names no customer, since alerts quote it."""
    if count := moved.count_missing(place):
        for file in itertools.islice(moved.list_missing(place), MAX_LISTED_FILES):
            echo(f"missing or damaged: {file}", err=True)
        total = format_count(len(moved), "moved file")
        raise StartError(f"{place} lacks {count:,} of {total}; {advice}")
