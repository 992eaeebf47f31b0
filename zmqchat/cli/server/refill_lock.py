"""A refill has its own folder and lock, so backups go on beside it. They only must not prune."""

import contextlib
import fcntl
import os
import shutil
import threading
from collections.abc import Iterator
from pathlib import Path

from zmqchat.cli.common import open_database
from zmqchat.cli.server import backups
from zmqchat.cli.server.restic import contents
from zmqchat.cli.terminal import echo
from zmqchat.config import Config
from zmqchat.errors import ZmqchatError
from zmqchat.store.objects import refill_state

REFILL_FOLDER = "refill"
RENEW_S = 60.0


@contextlib.contextmanager
def refilling(config: Config, backups_folder: Path) -> Iterator[Path]:
    """Yield an empty folder. The refill is finished if the block ends without an error."""
    backups_folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    folder = backups_folder / REFILL_FOLDER
    with backups.locked(folder, "refill"), contents.staging_folder(folder) as staging:
        staging.mkdir(mode=0o700)
        with _announcing(config):
            with backups.locked(backups_folder):
                pass  # a backup that began earlier may be pruning
            yield staging
        with open_database(config) as transactions:
            refill_state.clear(transactions)


def announce(config: Config) -> None:
    with open_database(config) as transactions:
        refill_state.renew(transactions)


@contextlib.contextmanager
def _announcing(config: Config) -> Iterator[None]:
    ended = threading.Event()

    def repeat() -> None:
        while not ended.wait(RENEW_S):
            try:
                announce(config)
            except ZmqchatError as error:
                echo(f"warning: cannot record that the refill is running: {error}", err=True)

    announce(config)
    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield
    except KeyboardInterrupt:
        echo("\nthe refill is unfinished; run restore-files to continue it", err=True)
        raise
    finally:
        ended.set()
        thread.join()


def make_way_for_pruning(config: Config, backups_folder: Path) -> bool:
    """Return False while a refill runs on any machine. Delete what a killed one has left here."""
    if not _clean_up(backups_folder / REFILL_FOLDER):
        return False
    try:
        with open_database(config) as transactions:
            return not refill_state.is_running(transactions)
    except ZmqchatError:  # backups expire even while the database is down
        return True


def _clean_up(folder: Path) -> bool:
    """Return False if the folder is in use. It may have a copy of the database."""
    if not folder.exists():
        return True
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        shutil.rmtree(folder / contents.STAGING_FOLDER, ignore_errors=True)
    except BlockingIOError:
        return False
    finally:
        os.close(descriptor)
    return True
