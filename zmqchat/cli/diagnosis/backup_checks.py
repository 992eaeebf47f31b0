"""Checks that a server's daily backups are being made."""

import os
import time
from collections.abc import Iterator
from pathlib import Path

from zmqchat.cli.common import open_database
from zmqchat.cli.counts import format_count
from zmqchat.cli.diagnosis.checks import Finding, Verdict, ok_finding, warning_finding
from zmqchat.cli.server.backups import LOCAL_STAMP, OFFSITE_STAMP, TARGET_FILE
from zmqchat.cli.server.layout import ServerLayout, read_file
from zmqchat.cli.server.restic import shared_bucket
from zmqchat.cli.server.restic.settings import ResticSettings
from zmqchat.config import Config
from zmqchat.config.environment import OFFSITE_VARIABLE
from zmqchat.errors import ZmqchatError
from zmqchat.web.monitoring import advice as remedies
from zmqchat.web.monitoring import problem_entries

_ADVICE = problem_entries.SERVICES["backup"]


def check_backups(folder: Path) -> Iterator[Finding]:
    """Report the age of the newest verified backups, unless the folder is missing or needs root."""
    if not os.access(folder, os.R_OK | os.X_OK):
        return
    files = [file for file in (*folder.glob("*.backup"), folder / LOCAL_STAMP) if file.is_file()]
    if not files:
        yield warning_finding("backups", f"{folder} has no verified backup yet", _ADVICE)
        return
    yield _check_age(f"the newest in {folder}", files)
    if (folder / OFFSITE_STAMP).exists():
        yield _check_age("the newest off-site copy", [folder / OFFSITE_STAMP])
    else:
        switch = "" if folder / LOCAL_STAMP in files else "zmqchat server backup switch, then "
        advice = f"run {switch}zmqchat server backup offsite TARGET"
        yield warning_finding("backups", "zmqchat has copied none off this machine", advice)


def check_moved_files(config: Config) -> Iterator[Finding]:
    """Warn if the bucket has the only copy. Other checks report a server's failing target."""
    from peewee import fn

    from zmqchat.store.db import backup_health, health
    from zmqchat.store.models import FileTable, fetch_rows
    from zmqchat.store.objects.pointers import IS_MOVED

    if not config.files.store or _has_recent_offsite_copy(config.daily_backup_folder):
        return
    query = FileTable.select(fn.COUNT(FileTable.id), fn.SUM(FileTable.bytes)).where(IS_MOVED)
    try:
        with open_database(config) as transactions:
            if any(one == backup_health.OFFSITE for one, _ in health.read(transactions.database)):
                return
            ((count, size),) = fetch_rows(transactions.database, query)
    except ZmqchatError:
        return  # the check of the database reports it
    yield warning_finding(
        "backups",
        "moved files are not being copied off-site, and local backups leave them out; losing the"
        f" bucket can lose {format_count(count, 'file')} ({int(size or 0) / 1e6:,.1f} MB) so far",
        remedies.ADD_OFFSITE_TARGET.format(),
    )


def check_offsite_bucket(config: Config, server: ServerLayout | None) -> Iterator[Finding]:
    """Warn if the moved files and their backups share a bucket."""
    if not config.files.store:
        return
    try:
        target = _find_target(config, server)
    except (OSError, ZmqchatError) as error:
        text = f"cannot compare the off-site target with files.store: {error}"
        yield warning_finding("backups", text, remedies.READ_OFFSITE_TARGET.format())
        return
    if shared_bucket.is_same_bucket(target, config.files.store):
        yield warning_finding("backups", shared_bucket.WARNING, shared_bucket.ADVICE)


def _find_target(config: Config, server: ServerLayout | None) -> str:
    if server and (settings := ResticSettings.read(server)) and settings.offsite:
        return settings.offsite.address
    if address := os.environ.get(OFFSITE_VARIABLE):
        return address
    folder = config.daily_backup_folder
    if folder and _has_recent_offsite_copy(folder):  # a node's container lacks the variable
        return read_file(Path(folder, TARGET_FILE))
    return ""


def _has_recent_offsite_copy(folder: str | None) -> bool:
    if folder is None or not os.access(stamp := Path(folder, OFFSITE_STAMP), os.F_OK):
        return False
    return _check_age("", [stamp]).verdict is Verdict.OK


def _check_age(name: str, files: list[Path]) -> Finding:
    from zmqchat.store.db.backup_health import MAX_AGE_HOURS

    hours = int((time.time() - max(file.stat().st_mtime for file in files)) / 3600)
    text = f"{name} is {format_count(hours, 'hour')} old"
    if hours < MAX_AGE_HOURS:
        return ok_finding("backups", text)
    return warning_finding("backups", text, _ADVICE)
