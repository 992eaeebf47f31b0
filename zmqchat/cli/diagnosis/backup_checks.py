"""Checks that a server's daily backups are being made."""

from __future__ import annotations

import os
import time
from collections.abc import Iterator
from pathlib import Path

from zmqchat.cli.counts import format_count
from zmqchat.cli.diagnosis.checks import Finding, ok_finding, warning_finding
from zmqchat.cli.server.layout import BACKUP_TIMER

_MAX_AGE_HOURS = 26  # a day, plus the timer's random delay and a change of daylight saving time
_ADVICE = (
    "make one now: zmqchat server backup; check the nightly ones:"
    f" systemctl status {BACKUP_TIMER} zmqchat-backup"
)


def check_backups(folder: Path) -> Iterator[Finding]:
    """Report the age of the newest backup, unless the folder is missing or needs root."""
    if not os.access(folder, os.R_OK | os.X_OK):
        return
    times = [file.stat().st_mtime for file in folder.glob("*.backup") if file.is_file()]
    if not times:
        yield warning_finding("backups", f"{folder} has no backup yet", _ADVICE)
        return
    hours = int((time.time() - max(times)) / 3600)
    text = f"the newest in {folder} is {format_count(hours, 'hour')} old"
    if hours < _MAX_AGE_HOURS:
        yield ok_finding("backups", text)
    else:
        yield warning_finding("backups", text, _ADVICE)
